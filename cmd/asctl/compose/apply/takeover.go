package apply

import (
	"slices"

	"google.golang.org/protobuf/proto"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// A route belongs to a group, and so to each of its versions. The old version of an heir may not know its new routes,
// so it gets them after its deploy. But an entry that is new needs its names at the turn, or the deploy would end with
// no instance in the pool. Those names are taken back if the deploy fails.

// delayTakeover returns the group for a service's turn without the routes of others that can wait until it is ready.
func (p *planner) delayTakeover(t *Turn, wanted *pb.Group) *pb.Group {
	if !p.mayFail(t) || t.runsNothing() {
		return wanted
	}
	var delayed []route
	for _, b := range wanted.Balancers {
		var taken []route
		for _, name := range b.Hostnames {
			r := routeOf(b, name)
			server, _ := p.serverOf(r)
			if server != nil && server != t.had && !slices.Contains(routesOf(t.had), r) {
				taken = append(taken, r)
			}
		}
		if len(taken) < len(b.Hostnames) {
			delayed = append(delayed, taken...)
		} else {
			t.onTrial = append(t.onTrial, taken...)
		}
	}
	if len(delayed) == 0 {
		return wanted
	}
	takeover := Operation{Action: Reroute, Service: t.ID, Patch: balancersPatch(t.had, wanted.Balancers), Awaits: []string{t.ID}}
	p.Operations = slices.Insert(p.Operations, 0, takeover) // before any service gives the routes up
	g := proto.CloneOf(wanted)
	g.Balancers = balancersWithout(wanted, delayed)
	return g
}

// MayRetreat reports whether the turn gives routes of other services to the old version, too.
func (t *Turn) MayRetreat() bool { return len(t.onTrial) > 0 }

// Retreat returns the operation that follows a failed deploy, or nil. It takes back only what another group serves now.
func (t *Turn) Retreat(groups map[string]*pb.Group) *Operation {
	var shared []route
	for id, other := range groups {
		canServe := other.Counts.GetInService() > 0 || other.ScaleToZero != nil
		if id != t.ID && canServe && other.State != pb.Group_DELETING {
			shared = Union(shared, common(t.onTrial, servedBy(other)))
		}
	}
	g := groups[t.ID]
	if len(common(shared, servedBy(g))) == 0 {
		return nil
	}
	return &Operation{Action: Reroute, Service: t.ID, Patch: balancersPatch(g, balancersWithout(g, shared))}
}
