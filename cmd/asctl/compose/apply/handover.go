package apply

import (
	"slices"

	"google.golang.org/protobuf/proto"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// A handover takes host names from a service once those that get them are ready, so that no name is ever unserved.

// lostRoutes returns those of a group that the files give to no service.
func (p *planner) lostRoutes(g *pb.Group) []route {
	return slices.DeleteFunc(routesOf(g), func(r route) bool { return p.heirOf(r) != nil })
}

// addHandover leaves the group with the balancers, when the heirs of the moving routes are ready.
func (p *planner) addHandover(g *pb.Group, moving []route, balancers []*pb.Group_Balancer, awaits ...string) {
	for _, r := range moving {
		heir := p.heirOf(r)
		awaits = Union(awaits, []string{heir.ID})
		p.note("%s goes from service %s to %s once that is ready", r.hostname, idOf(g), heir.Name)
	}
	patch := Patch{&pb.Group{Name: g.Name, Balancers: balancers}, []string{"balancers"}}
	if len(balancers) == 0 {
		patch.Paths = append(patch.Paths, "scale_to_zero") // which needs a pool
	}
	p.addPatch(Reroute, patch, awaits...)
}

func (p *planner) handOverFromOrphan(g *pb.Group) {
	if moving := without(routesOf(g), p.lostRoutes(g)); len(moving) > 0 {
		p.addHandover(g, moving, balancersWithout(g, moving))
	}
}

// groupUntilHandover returns the group for a service's turn. If it gives host names to others, it keeps its balancers
// for now, unless it gets new hosts or no longer has their port. It gets a prefix of such a name immediately, so that
// the heir never gets those requests.
func (p *planner) groupUntilHandover(t *Turn) *pb.Group {
	lost := p.lostRoutes(t.had)
	moving := without(routesOf(t.had), slices.Concat(routesOf(t.Group), lost))
	if len(moving) == 0 {
		return t.Group
	}
	gained := without(routesOf(t.Group), routesOf(t.had))
	prefixes := slices.DeleteFunc(slices.Clone(gained), func(r route) bool { return !slices.Contains(moving, r.host()) })
	gains := len(gained) > len(prefixes)
	losesPort := func(b *pb.Group_Balancer) bool { return !slices.Contains(t.Configuration.Ports, b.Port) }
	if gains || slices.ContainsFunc(t.had.Balancers, losesPort) {
		p.warn("service %s gives up %s, which is unserved until its new service is ready", t.Name, hostnamesOf(moving))
		return t.Group
	}
	p.addHandover(t.had, moving, t.Group.Balancers, t.ID)
	g := proto.CloneOf(t.Group)
	g.Balancers = balancersWithout(t.had, lost)
	for _, r := range prefixes {
		addPrefix(g, r)
	}
	return g
}

// addPrefix gives the route to the entry that serves its host.
func addPrefix(g *pb.Group, r route) {
	for _, b := range g.Balancers {
		if slices.ContainsFunc(b.Hostnames, func(name string) bool { return routeOf(b, name) == r.host() }) {
			b.Hostnames = append(b.Hostnames, r.hostname)
		}
	}
}
