package apply

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type pool struct{ balancer, name string }

// route is a host name in a pool, with its prefix. One service serves or redirects it.
type route struct {
	pool
	hostname string
}

// routesOf returns those of a group, which may be nil.
func routesOf(g *pb.Group) (routes []route) {
	for _, b := range g.GetBalancers() {
		for _, name := range slices.Concat(b.Hostnames, b.RedirectHostnames) {
			routes = append(routes, routeOf(b, name))
		}
	}
	return routes
}

// servedBy returns the routes of a group without its redirects.
func servedBy(g *pb.Group) (routes []route) {
	for _, b := range g.GetBalancers() {
		for _, name := range b.Hostnames {
			routes = append(routes, routeOf(b, name))
		}
	}
	return routes
}

func poolOf(b *pb.Group_Balancer) pool { return pool{b.Provider, b.Pool} }

func routeOf(b *pb.Group_Balancer, hostname string) route {
	return route{poolOf(b), autoscaling.NormalHostname(hostname)}
}

// host returns the route without its prefix.
func (r route) host() route { return route{r.pool, autoscaling.HostOf(r.hostname)} }

// covers reports whether all requests of the other route match this one.
func (r route) covers(other route) bool {
	host, prefix := autoscaling.SplitHostname(r.hostname)
	otherHost, otherPrefix := autoscaling.SplitHostname(other.hostname)
	domain, isWildcard := strings.CutPrefix(host, "*")
	isBelow := isWildcard && strings.HasSuffix(otherHost, domain)
	hasHost := host == otherHost || isBelow
	return r.pool == other.pool && hasHost && strings.HasPrefix(otherPrefix+"/", prefix+"/")
}

// precedes reports whether the route gets a request that both match. The closer host wins, and then the longer prefix.
func (r route) precedes(other route) bool {
	closeness := func(r route) int { return len(strings.TrimPrefix(r.host().hostname, "*")) }
	return cmp.Or(closeness(r)-closeness(other), len(r.hostname)-len(other.hostname)) > 0
}

// onHostsOf returns the routes whose hosts the others have too, with any prefix.
func onHostsOf(routes, others []route) []route {
	return slices.DeleteFunc(slices.Clone(routes), func(r route) bool {
		return !slices.ContainsFunc(others, func(other route) bool { return other.host() == r.host() })
	})
}

// isIn reports whether one of the values of --hostname has the route's name.
func (r route) isIn(values []string) bool {
	return slices.ContainsFunc(values, func(value string) bool {
		address, prefix := autoscaling.SplitHostname(value)
		host, _, _ := strings.Cut(address, ":")
		return autoscaling.NormalHostname(host+prefix) == r.hostname
	})
}

func hostnamesOf(routes []route) string {
	var names []string
	for _, r := range routes {
		names = append(names, r.hostname)
	}
	return strings.Join(names, ", ")
}

// balancersWithout returns the group's balancers less the routes. One that loses all its names goes, since it would
// otherwise get the requests for every unknown name.
func balancersWithout(g *pb.Group, routes []route) (balancers []*pb.Group_Balancer) {
	for _, b := range g.Balancers {
		rest := proto.CloneOf(b)
		goes := func(name string) bool { return slices.Contains(routes, routeOf(b, name)) }
		rest.Hostnames = slices.DeleteFunc(rest.Hostnames, goes)
		rest.RedirectHostnames = slices.DeleteFunc(rest.RedirectHostnames, goes)
		if !canRedirect(rest) {
			rest.RedirectHostnames = nil
		}
		if len(rest.Hostnames) > 0 || len(b.Hostnames) == 0 {
			balancers = append(balancers, rest)
		}
	}
	return balancers
}

// isServed reports whether the project has the route already.
func (p *planner) isServed(r route) bool {
	for _, g := range p.Groups {
		if slices.Contains(routesOf(g), r) && p.isOwn(g) {
			return true
		}
	}
	return false
}

// heirOf returns the service that the files give the route to, or nil.
func (p *planner) heirOf(r route) *Turn {
	for _, t := range p.Turns {
		if slices.Contains(routesOf(t.Group), r) {
			return t
		}
	}
	return nil
}

// separateCopy leaves the host names of the files to the original, if the service is of a copy such as staging.
func (p *planner) separateCopy(t *Turn) {
	written := slices.DeleteFunc(routesOf(t.Group), func(r route) bool { return r.isIn(t.next.hostnames) })
	hasOtherName := p.HasProjectName && p.project.Name != p.project.WrittenName
	hasOwnNames := len(valuesFor(t.Service, "=", p.Flags.Hostnames)) > 0
	if t.IsNew() && hasOtherName && hasOwnNames && !slices.ContainsFunc(written, p.isServed) {
		t.next.isCopy = true
	}
	if t.next.isCopy && len(written) > 0 {
		t.Group.Balancers = balancersWithout(t.Group, written)
		p.note("service %s is of a copy, so it gets only the names of --hostname, and not %s", t.Name, hostnamesOf(written))
	}
}

// checkHostnames refuses to take visitors from another project, which has all paths of its hosts. Names that are
// shared already stay so.
func (p *planner) checkHostnames(t *Turn) {
	routes := routesOf(t.Group)
	if len(routes) == 0 {
		return
	}
	for _, g := range slices.Concat(p.groups(), p.Elsewhere) {
		namespace := resource.NamespaceIn(g.Name)
		isOtherProject := g.Labels[translate.ProjectLabel] != "" && !p.isOwn(g)
		isForeign := isOtherProject || namespace != p.project.Namespace
		shared := without(common(routes, routesOf(g)), p.borrowedRoutes(g))
		if isForeign {
			shared = onHostsOf(routes, routesOf(g))
		}
		handsOver := p.isOwn(g) && !slices.Contains(p.project.Inactive, idOf(g))
		if len(shared) == 0 || handsOver || g.State == pb.Group_DELETING {
			continue
		}
		gained := slices.DeleteFunc(slices.Clone(shared), p.isServed)
		if isForeign && len(gained) > 0 {
			p.refuse("service %s would take visitors of %s from group %s in namespace %s: remove the name there first, or "+
				"make this a copy with -p NAME --hostname %[1]s=OTHER-NAME", t.Name, hostnamesOf(gained), idOf(g), namespace)
			continue
		}
		p.warn("service %s shares the visitors of %s with group %s in namespace %s: leave the name to one of them",
			t.Name, hostnamesOf(shared), idOf(g), namespace)
	}
}
