package server

import (
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/balancer/builtin"
)

// poolGroups has the settings of the groups that name each built-in pool, also of those without instances.
type poolGroups struct {
	node    string // the id of this one
	byPool  map[plan.SetKey]map[autoscaling.UID]builtin.Group
	changed map[plan.SetKey]bool // since the pools were told
}

func newPoolGroups() poolGroups {
	return poolGroups{byPool: map[plan.SetKey]map[autoscaling.UID]builtin.Group{}, changed: map[plan.SetKey]bool{}}
}

// reset forgets all groups, and has the pools told even if no group names them.
func (p poolGroups) reset(pools iter.Seq[plan.SetKey]) {
	for key := range pools {
		p.byPool[key], p.changed[key] = map[autoscaling.UID]builtin.Group{}, true
	}
}

// drainIfLeft returns a group's targets, as draining if it has left a pool that other groups name. Instances follow
// only once they are in service, and without their host names they would get those groups' requests.
func (p poolGroups) drainIfLeft(key plan.SetKey, group autoscaling.UID, targets []providers.Target) []providers.Target {
	if _, names := p.byPool[key][group]; names || len(p.byPool[key]) == 0 {
		return targets
	}
	targets = slices.Clone(targets)
	for n := range targets {
		targets[n].Drain = true
	}
	return targets
}

// read follows a change of a group. g is nil if it is gone.
func (p poolGroups) read(uid autoscaling.UID, g *autoscaling.Group) {
	if g != nil && g.State == autoscaling.GroupDeleting {
		g = withoutPrefixes(g)
	}
	for key, groups := range p.byPool {
		namesPool := func(b autoscaling.BalancerRef) bool { return b.Provider == key.Provider && b.Pool == key.Name }
		was, had := groups[uid]
		if g == nil || g.State == autoscaling.GroupDeleted || !slices.ContainsFunc(g.Balancers, namesPool) {
			if had {
				delete(groups, uid)
				p.changed[key] = true
			}
		} else if is := p.settings(g, namesPool); !was.Equal(is) {
			groups[uid], p.changed[key] = is, true
		}
	}
}

// withoutPrefixes returns a copy whose paths go to the groups that serve the rest of their hosts. An entry that loses
// all its names is left out, or it would get the requests for all other names.
func withoutPrefixes(g *autoscaling.Group) *autoscaling.Group {
	c := *g
	c.Balancers = nil
	for _, b := range g.Balancers {
		hadNames := len(b.Hostnames) > 0
		b.Hostnames = slices.DeleteFunc(slices.Clone(b.Hostnames), autoscaling.HasPathPrefix)
		if !hadNames || len(b.Hostnames) > 0 {
			c.Balancers = append(c.Balancers, b)
		}
	}
	return &c
}

func (p poolGroups) settings(g *autoscaling.Group, namesPool func(autoscaling.BalancerRef) bool) builtin.Group {
	settings := builtin.Group{UID: string(g.UID), Namespace: g.Namespace}
	if slices.ContainsFunc(g.Balancers, func(b autoscaling.BalancerRef) bool { return namesPool(b) && len(b.Hostnames) > 0 }) {
		for _, b := range g.Balancers {
			if namesPool(b) {
				settings.Ports = append(settings.Ports, groupPort(b))
			}
		}
	}
	if l := g.Latency; l != nil {
		settings.Objective = builtin.Objective{
			Latency: l.Objective.Objective, Witness: string(l.Witness), SendsToWitness: l.WitnessNode == p.node,
			IsSwamped: l.Belief.Episode.IsSwamped,
		}
	}
	settings.HasGaps = g.Exclusive && g.State == autoscaling.GroupActive && g.Desired > 0
	if g.HoldsRequests() {
		settings.HoldTimeout, settings.QuietPaths, settings.Asleep = g.ScaleToZero.HoldTimeout, g.ScaleToZero.QuietPaths, g.IsAsleep()
		if assess.Suspends(g, autoscaling.ProcessLaunch) || assess.Suspends(g, autoscaling.ProcessLoadBalancer) {
			settings.Asleep = false // no request can wake it, so quiet ones fail like the others
		}
	}
	return settings
}

func groupPort(b autoscaling.BalancerRef) builtin.GroupPort {
	port := builtin.GroupPort{Port: b.Port, Hostnames: b.Hostnames, RedirectHostnames: b.RedirectHostnames}
	if len(b.RedirectHostnames) > 0 {
		port.RedirectTo = b.MainHost()
	}
	return port
}

// setGroups tells the pools whose groups have changed, and reports whether they differ from the saved ones.
func (t *traffic) setGroups() (unsaved bool) {
	for key := range t.groups.changed {
		groups := slices.SortedFunc(maps.Values(t.groups.byPool[key]), func(a, b builtin.Group) int { return strings.Compare(a.UID, b.UID) })
		t.edges[key.Provider].Server.SetGroups(key.Name, groups)
		if !slices.EqualFunc(t.saved.Groups[savedName(key)], groups, builtin.Group.Equal) {
			all := map[string][]builtin.Group{} // the file's writer may still read the old map
			maps.Copy(all, t.saved.Groups)
			all[savedName(key)] = groups
			t.saved.Groups, unsaved = all, true
		}
	}
	clear(t.groups.changed)
	return unsaved
}
