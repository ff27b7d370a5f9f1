package scheduler

import (
	"cmp"
	"context"
	"maps"
	"net"
	"strconv"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/judge"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/probe"
)

// poolModeTimeout is how long a probe waits for the first reading of a pool, which tells whether that speaks HTTP.
const poolModeTimeout = 5 * time.Second

// ProbeVersion probes the program of an instance at an address, as probe.Version does.
type ProbeVersion func(ctx context.Context, i *autoscaling.Instance, address string, r probe.Request) (autoscaling.ProbeResult, string)

// versionProbes are those of one group's instances. The loop of the term owns them.
type versionProbes struct {
	running map[autoscaling.InstanceID]bool
	last    map[autoscaling.InstanceID]judge.Probe
}

// probesOf returns the last probes of the group's instances; nil: this leader does not probe it.
func (t *term) probesOf(r fsm.Reader, state *groupState, g *autoscaling.Group) map[autoscaling.InstanceID]judge.Probe {
	if t.ProbeVersion == nil || !judge.ProbesVersions(g) || t.outcomes.seesOnlyConnections(g) {
		return nil
	}
	if state.probes == nil {
		state.probes = &versionProbes{running: map[autoscaling.InstanceID]bool{}, last: map[autoscaling.InstanceID]judge.Probe{}}
	}
	maps.DeleteFunc(state.probes.last, func(id autoscaling.InstanceID, _ judge.Probe) bool {
		i := r.Instance(g.UID, id)
		return i == nil || i.State.Final()
	})
	return state.probes.last
}

// startProbe probes the instance, unless that is under way, and then makes a pass over its group. Each probe has a result.
func (t *term) startProbe(r fsm.Reader, state *groupState, i *autoscaling.Instance, now autoscaling.Time) {
	if state.probes.running[i.ID] {
		return
	}
	state.probes.running[i.ID] = true
	g := r.Group(i.Group)
	t.post(func(ctx context.Context) {
		t.calls.Go(func() {
			p := judge.Probe{Path: g.RolloutOrDefault().ProbePath, StartTime: now}
			p.Result, p.Last = t.probeVersion(ctx, g, i)
			p.EndTime = t.Now()
			t.post(func(context.Context) {
				delete(state.probes.running, i.ID)
				state.probes.last[i.ID] = p
				t.mark(state)
			})
		})
	})
}

// probeVersion sends the requests to the port of the instance's first HTTP pool.
func (t *term) probeVersion(ctx context.Context, g *autoscaling.Group, i *autoscaling.Instance) (autoscaling.ProbeResult, string) {
	for _, b := range i.Balancers {
		ip, port, isReached := i.Reach(b.Port)
		if !isReached || !t.speaksHTTP(ctx, poolKey{b.Provider, b.Pool}) {
			continue
		}
		entry := plan.PoolEntryOf(g, i, &b)
		request := probe.Request{Path: cmp.Or(g.RolloutOrDefault().ProbePath, entry.CheckPrefix()+"/"), Host: entry.CheckHost()}
		select {
		case t.probeSlots <- struct{}{}:
		case <-ctx.Done():
			return autoscaling.ProbeUnclear, ""
		}
		result, last := t.ProbeVersion(ctx, i, net.JoinHostPort(ip, strconv.Itoa(int(port))), request)
		<-t.probeSlots
		return result, t.masker().Text(i, last)
	}
	return autoscaling.ProbeUnclear, ""
}

// speaksHTTP reports false for a pool in mode tcp, and for one that cannot be read. A balancer that reports no traffic has no modes.
func (t *term) speaksHTTP(ctx context.Context, pool poolKey) bool {
	if _, hasModes := t.Balancers[pool.balancer].(providers.TrafficReporter); !hasModes {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, poolModeTimeout)
	defer cancel()
	for { // ends with ctx
		if mode, isKnown := t.outcomes.modeOf(pool); isKnown {
			return !mode.isTCP
		}
		if providers.Pause(ctx, t.Limits.WaitInterval) != nil {
			return false
		}
	}
}
