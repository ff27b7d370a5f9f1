package apply

import (
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// checkRedirects refuses a host that the service would serve while another group still redirects it, or the reverse.
// A handover needs both groups to have the name for a while, which the server does not allow here.
func (p *planner) checkRedirects(t *Turn) {
	served, redirected := hostsOf(t.Group)
	for _, g := range p.groups() {
		if idOf(g) == t.ID {
			continue
		}
		const advice = "a name is either served or redirected, so take it from that group first, in an apply of its own"
		theyServe, theyRedirect := hostsOf(g)
		if both := common(served, theyRedirect); len(both) > 0 {
			p.refuse("service %s would serve %s, which group %s redirects: %s", t.Name, hostnamesOf(both), idOf(g), advice)
		}
		if both := common(redirected, theyServe); len(both) > 0 {
			p.refuse("service %s would redirect %s, which group %s serves: %s", t.Name, hostnamesOf(both), idOf(g), advice)
		}
	}
}

// hostsOf returns the routes of a group without their prefixes.
func hostsOf(g *pb.Group) (served, redirected []route) {
	for _, b := range g.Balancers {
		for _, name := range b.Hostnames {
			served = Union(served, []route{routeOf(b, name).host()})
		}
		for _, name := range b.RedirectHostnames {
			redirected = append(redirected, routeOf(b, name))
		}
	}
	return served, redirected
}

// canRedirect reports whether the entry has a name to which its redirects can lead.
func canRedirect(b *pb.Group_Balancer) bool {
	return autoscaling.BalancerRef{Hostnames: b.Hostnames}.MainHost() != ""
}
