package scheduler

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// This file detects hosts that cannot connect to a service on other hosts. A site is the relays of one namespace on one
// host, a relay forwards the connections for a service name, and a path leads from a relay to one target. The leader reads
// the relays' counters of attempts. A path is broken if the relay fails to reach a target that the leader can reach.

// The pauses between two readings of a site's counters. A reading costs an exec for each name that leads to another host.
const (
	pathsPause        = 15 * time.Second
	pathsPauseInDoubt = 5 * time.Second
)

// pathWatch follows the connections from the relays of a site to other hosts.
type pathWatch struct {
	paths  map[pathKey]plan.Path
	next   time.Time
	isBusy bool
}

type pathKey struct {
	name   string
	target providers.NameTarget
}

// watchPaths starts the next reading of the site's counters if it is due.
func (k *nameKeeper) watchPaths(ctx context.Context, ns *namespaceNames, s *nameSite) {
	if s.watch.isBusy || !s.isAwaited || s.version != ns.version || !ns.isDue(s.watch.next) {
		return
	}
	s.watch.isBusy = true
	names := s.names
	last := s.watch.paths
	k.t.calls.Go(func() {
		next := pathWatch{paths: map[pathKey]plan.Path{}}
		for _, name := range names {
			k.readPaths(ctx, relayKey{s.at, ns.id}, name, last, next.paths)
		}
		pause := pathsPause
		for _, p := range next.paths {
			if p.HasFailed(k.t.Now()) {
				pause = pathsPauseInDoubt
			}
		}
		next.next = time.Now().Add(pause)
		k.after(ns, func() { s.watch = next })
	})
}

// readPaths puts the paths of one relay into next. They stay as they were if it does not respond.
func (k *nameKeeper) readPaths(ctx context.Context, relay relayKey, name providers.ServiceName, last, next map[pathKey]plan.Path) {
	isLocal := func(t providers.NameTarget) bool { return t.Host == relay.at.Host }
	name.Targets = slices.DeleteFunc(slices.Clone(name.Targets), isLocal)
	if len(name.Targets) == 0 {
		return
	}
	calling, cancel := context.WithTimeout(ctx, k.t.Limits.CallTimeout)
	defer cancel()
	readings, err := k.keepers[relay.at.Provider].NameAttempts(calling, relay.at.Host, k.t.fence.Cluster, relay.namespace, name)
	if err != nil {
		k.t.log.Debug("attempts not counted", "namespace", relay.namespace, "host", relay.at.Host, "error", err)
	}
	for n, target := range name.Targets {
		key := pathKey{name.Name, target}
		if err != nil {
			next[key] = last[key]
			continue
		}
		path, needsProbe := last[key].After(readings[n], k.t.Now())
		if needsProbe {
			path = path.Probed(k.t.Accepts(ctx, target.Address.String(), portTimeout) == nil)
		}
		next[key] = path
	}
}

// pathProblem returns the condition for the first host that reaches none of the group's targets for a port. It has no
// message if there is none.
func (ns *namespaceNames) pathProblem(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) autoscaling.Condition {
	for _, name := range ns.names {
		if !g.HasServiceName(name.Name) {
			continue
		}
		for _, s := range ns.sortedSites() {
			if target, isCutOff := s.watch.cutOffPort(name, now); isCutOff && s.isAwaited {
				message := describeBrokenPath(r, s.at, name.Name, target)
				return autoscaling.Condition{Reason: autoscaling.ReasonNoConnection, Message: message}
			}
		}
	}
	return autoscaling.Condition{}
}

// cutOffPort returns a target of the first port whose paths are all broken.
func (w pathWatch) cutOffPort(name providers.ServiceName, now autoscaling.Time) (providers.NameTarget, bool) {
	isReached := map[int32]bool{}
	for _, t := range name.Targets {
		if !w.paths[pathKey{name.Name, t}].IsBroken(now) {
			isReached[t.Port] = true
		}
	}
	for _, t := range name.Targets {
		if !isReached[t.Port] {
			return t, true
		}
	}
	return providers.NameTarget{}, false
}

func describeBrokenPath(r fsm.Reader, from plan.NameHost, name string, to providers.NameTarget) note.Note {
	remedy := fmt.Sprintf("if the firewall of %[1]s was reloaded, restart Docker there; if %[1]s sends from an address "+
		"that it does not have, as behind NAT, add that to `--allow-from` of `asctl cluster up`, or to `private-ports.allow`; "+
		"otherwise check the firewalls between the hosts", from.Host)
	if h := r.Host(from.Provider, to.Host); h != nil && h.IsSilent() {
		remedy = fmt.Sprintf("the engine of %s does not respond, so its private ports cannot admit a new host or address: "+
			"start that engine, or drain %s", to.Host, from.Host)
	}
	return note.Text(fmt.Sprintf("connections from host %s to %s:%d fail, although the leader reaches it at %s on host %s; %s",
		from.Host, name, to.Port, to.Address, to.Host, remedy))
}
