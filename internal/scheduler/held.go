package scheduler

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/text"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// heldListingTimeout bounds a listing that a request waits for. Two of them and the pause between fit into asctl's timeout.
const heldListingTimeout = 5 * time.Second

// ListHeld lists the cluster's machines for the comparison with a held state. It works on any node. As in a term, a machine
// counts as gone only if two listings lack it.
func (s *Scheduler) ListHeld(ctx context.Context, held fsm.View) upkeep.Listed {
	first := s.listAll(ctx, held)
	if !slices.ContainsFunc(first.Compare(held.Reader), func(c upkeep.Comparison) bool { return len(c.Gone) > 0 }) {
		return first
	}
	_ = providers.Pause(ctx, s.Limits.VisibilityLag) // the second listing fails with the same error
	second := s.listAll(ctx, held)
	maps.Copy(first.Machines, second.Machines)
	first.Joined = append(first.Joined, second.Joined...)
	maps.DeleteFunc(first.Complete, func(h upkeep.ListedHost, _ bool) bool { return !second.Complete[h] })
	first.Problems = slices.Compact(slices.Sorted(slices.Values(append(first.Problems, second.Problems...))))
	s.confirmGone(ctx, held, &first)
	return first
}

// confirmGone takes a listing as incomplete if a machine that it lacks may exist.
func (s *Scheduler) confirmGone(ctx context.Context, held fsm.View, l *upkeep.Listed) {
	ctx, cancel := context.WithTimeout(ctx, heldListingTimeout/2)
	defer cancel()
	for _, c := range l.Compare(held.Reader) {
		for _, id := range c.Gone {
			i := held.FindInstance(id)
			at := upkeep.ListedHost{Provider: i.Provider, Host: i.Host}
			if l.Machines[id].ID == "" && l.Complete[at] && mayExist(ctx, s.Compute[i.Provider], i.Host, i.MachineID, id) {
				delete(l.Complete, at)
			} else if hosts := c.Group.HostGroup; hosts != nil && l.Complete[at] { // all that ran on it is gone, too
				l.Complete[upkeep.ListedHost{Provider: hosts.Provider, Host: string(id)}] = true
			}
		}
	}
}

func (s *Scheduler) listAll(ctx context.Context, held fsm.View) upkeep.Listed {
	ctx, cancel := context.WithTimeout(ctx, heldListingTimeout)
	defer cancel()
	all := upkeep.Listed{
		Incarnation: held.Cluster().Incarnation,
		Machines:    map[autoscaling.InstanceID]assess.ListedMachine{}, Complete: map[upkeep.ListedHost]bool{},
	}
	var mu sync.Mutex
	add := func(at upkeep.ListedHost, machines []providers.Machine, err error) {
		mu.Lock()
		defer mu.Unlock()
		if err != nil {
			where := "provider " + at.Provider
			if at.Host != "" {
				where = "host " + at.Host + " of " + where
			}
			all.Problems = append(all.Problems, text.Line(fmt.Sprintf("the machines of %s cannot be listed: %v", where, err)))
			return
		}
		all.Complete[at] = true
		for _, m := range machines {
			listed := plan.ListedMachine(at.Provider, m)
			if !all.Machines[listed.Instance].Running { // two hosts may have a machine of one instance
				all.Machines[listed.Instance] = listed
			}
		}
	}
	join := func(g *autoscaling.Group, m providers.Machine) {
		h, machines, err := s.tryJoin(ctx, g, m)
		if add(upkeep.ListedHost{Provider: h.Provider, Host: m.Instance}, machines, err); err == nil {
			mu.Lock()
			defer mu.Unlock()
			all.Joined = append(all.Joined, h)
		}
	}
	var listing sync.WaitGroup
	for name, compute := range s.Compute {
		listing.Go(func() {
			hosts, err := providers.HostsOf(ctx, compute)
			if err != nil {
				add(upkeep.ListedHost{Provider: name}, nil, err)
				return
			}
			for _, h := range hosts {
				at := upkeep.ListedHost{Provider: name, Host: text.Line(h.ID)}
				listing.Go(func() {
					machines, err := listHost(ctx, compute, held, at)
					add(at, machines, err)
					for _, m := range machines {
						if g := groupOfUnknownHost(held, m); g != nil {
							listing.Go(func() { join(g, m.Clean()) })
						}
					}
				})
			}
		})
	}
	listing.Wait()
	slices.Sort(all.Problems)
	return all
}

// groupOfUnknownHost returns the machine's host group if the state has no host for the machine, or else nil.
func groupOfUnknownHost(held fsm.View, m providers.Machine) *autoscaling.Group {
	for provider := range held.Cluster().HostGroups {
		g := held.HostGroup(provider)
		if g != nil && autoscaling.GroupResource(g.Namespace, g.ID) == m.Group && held.Host(provider, m.Instance) == nil {
			return g
		}
	}
	return nil
}

func listHost(ctx context.Context, compute providers.Compute, held fsm.View, at upkeep.ListedHost) (_ []providers.Machine, err error) {
	defer recovered(&err)
	listing, err := compute.List(ctx, at.Host, string(held.Cluster().ID))
	if known, _ := knownStore(held, at.Provider, at.Host); err == nil && known != "" && known != text.Line(listing.Store) {
		err = fmt.Errorf("it answers from %w", errOtherStore)
	}
	return listing.Machines, err
}

func withStandIns(v fsm.View) (groups []autoscaling.UID) {
	for g := range v.Groups("") {
		if len(g.StandIns) > 0 {
			groups = append(groups, g.UID)
		}
	}
	return groups
}

// dropStandIns takes stand-ins out of pools and access lists when their machines end.
func (o *observer) dropStandIns(ctx context.Context, listing *plan.Listing) {
	o.standIns = slices.DeleteFunc(o.standIns, func(group autoscaling.UID) bool {
		g := listing.Now.Group(group)
		return g == nil || len(g.StandIns) == 0
	})
	for _, group := range o.standIns {
		for _, s := range listing.EndedStandIns(o.provider, listing.Now.Group(group)) {
			if !o.inventory.Has(s.Instance) && mayExist(ctx, o.compute, s.Host, s.MachineID, s.Instance) {
				break
			}
			o.t.reporter.report(fact{apply: func(tx *fsm.Tx) { upkeep.DropStandIn(tx, group, s.Instance) }})
		}
	}
}
