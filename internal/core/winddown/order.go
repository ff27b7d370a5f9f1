package winddown

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// The kinds of groups, in the order in which they end unless one needs another.
const (
	kindWorker = iota
	kindServer
	kindStore
	kindHosts
)

// Next returns those of the groups that end next, together. A group follows all that need it. Since files often leave
// depends_on out, workers come first and exclusive groups last. Within a kind, those with visitors come first, and then
// the newer ones.
func Next(r fsm.Reader, groups []*autoscaling.Group) (next []*autoscaling.Group) {
	groups = slices.SortedFunc(slices.Values(groups), func(a, b *autoscaling.Group) int {
		return cmp.Or(
			cmp.Compare(kindOf(r, a), kindOf(r, b)),
			cmp.Compare(len(b.Balancers), len(a.Balancers)),
			cmp.Compare(b.CreateTime, a.CreateTime),
		)
	})
	firstUserOf := func(g *autoscaling.Group) *autoscaling.Group {
		for _, user := range groups {
			if needs(r, user, g) {
				return user
			}
		}
		return nil
	}
	for _, g := range groups {
		if kindOf(r, g) == kindWorker && firstUserOf(g) == nil {
			next = append(next, g)
		}
	}
	if len(next) > 0 || len(groups) == 0 {
		return next
	}
	first := groups[0]
	for range groups { // a longer chain of users is a cycle
		first = cmp.Or(firstUserOf(first), first)
	}
	return []*autoscaling.Group{first}
}

// kindOf takes a group that accepts no connections for a worker, since no other can need it.
func kindOf(r fsm.Reader, g *autoscaling.Group) int {
	switch {
	case g.HostGroup != nil:
		return kindHosts
	case g.BusyCheck != nil, !acceptsConnections(r, g):
		return kindWorker
	case g.Exclusive:
		return kindStore
	}
	return kindServer
}

func acceptsConnections(r fsm.Reader, g *autoscaling.Group) bool {
	for i := range r.Instances(g.UID) {
		ports := i.OpenPorts()
		if i.Naming == nil { // nothing has tried them
			ports = assess.NamedPorts(r, i)
		}
		if len(ports) > 0 {
			return true
		}
	}
	return len(g.Balancers) > 0 // a request may wake it
}

// needs reports whether the user has to end before the other group. Hooks count for more than depends_on.
func needs(r fsm.Reader, user, other *autoscaling.Group) bool {
	if user.Namespace != other.Namespace || user.UID == other.UID {
		return false
	}
	if runsHookJobsIn(r, user, other) {
		return true
	}
	return user.DependsOn(other.ID) && !runsHookJobsIn(r, other, user)
}

func runsHookJobsIn(r fsm.Reader, user, runner *autoscaling.Group) bool {
	for h := range r.LifecycleHooks(user.UID) {
		if h.JobGroup == runner.ID && h.Transition == autoscaling.TransitionTerminating {
			return true
		}
	}
	return false
}
