package apply

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/compose/data"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// What is served before an apply stays served after each of its operations, whichever deploy fails. Groups with the
// same route share it, and only healthy instances get requests. So every change of routes becomes a handover:
//
//  1. The service that serves the requests of a new route gets that route first. That changes nothing for visitors.
//  2. At its turn, each service gets its new routes, and keeps its old ones. takeover.go keeps them from its old version.
//  3. It gives up a route when the heir is ready. One without an heir goes last.

// lostRoutes returns those of a group that the files give to no service.
func (p *planner) lostRoutes(g *pb.Group) []route {
	return slices.DeleteFunc(routesOf(g), func(r route) bool { return p.heirOf(r) != nil })
}

// receiverOf returns the service that the files give the requests of a route to, be it by a wider one, or nil.
func (p *planner) receiverOf(r route) (receiver *Turn) {
	if heir := p.heirOf(r); heir != nil {
		return heir
	}
	var best route
	for _, t := range p.Turns {
		for _, wanted := range servedBy(t.Group) {
			if wanted.covers(r) && wanted.precedes(best) {
				best = wanted
				receiver = t
			}
		}
	}
	return receiver
}

// serverOf returns the group of the project and its entry that get the requests of a route today, or nil.
func (p *planner) serverOf(r route) (server *pb.Group, entry *pb.Group_Balancer) {
	var best route
	for _, g := range p.groups() {
		if !p.isOwn(g) || p.IsNew(idOf(g)) || g.State == pb.Group_DELETING {
			continue
		}
		for _, b := range g.Balancers {
			for _, name := range b.Hostnames {
				if had := routeOf(b, name); had.covers(r) && had.precedes(best) {
					best = had
					server = g
					entry = b
				}
			}
		}
	}
	return server, entry
}

// shareNewRoutes gives each new route to the service that has its requests through a shorter prefix or a wildcard.
func (p *planner) shareNewRoutes() {
	p.prepared = map[string]*pb.Group{}
	for _, t := range p.Turns {
		for _, r := range servedBy(t.Group) {
			server, entry := p.serverOf(r)
			if server == nil || server == t.had || slices.Contains(routesOf(server), r) {
				continue
			}
			g := proto.CloneOf(p.beforeTurns(server))
			b := g.Balancers[slices.Index(server.Balancers, entry)]
			b.Hostnames = Union(b.Hostnames, []string{r.hostname})
			p.prepared[idOf(g)] = g
		}
	}
}

// beforeTurns returns a group of the cluster as it is before the first turn.
func (p *planner) beforeTurns(g *pb.Group) *pb.Group {
	if prepared := p.prepared[idOf(g)]; prepared != nil {
		return prepared
	}
	return g
}

func balancersPatch(g *pb.Group, balancers []*pb.Group_Balancer) Patch {
	patch := Patch{&pb.Group{Name: g.Name, Balancers: balancers}, []string{"balancers"}}
	if len(balancers) == 0 {
		patch.Paths = append(patch.Paths, "scale_to_zero") // which needs a pool
	}
	return patch
}

// addHandover leaves the group with the balancers, when the heirs of the moving routes are ready.
func (p *planner) addHandover(g *pb.Group, moving []route, balancers []*pb.Group_Balancer, awaits ...string) {
	for _, r := range moving {
		heir := p.receiverOf(r)
		heir.wake(p.groupName(heir.ID))
		awaits = Union(awaits, []string{heir.ID})
		if heir.runsNothing() {
			p.warn("%s goes to service %s, which runs no container", r.hostname, heir.Name)
		}
		p.note("%s goes from service %s to %s once that is ready", r.hostname, idOf(g), heir.Name)
	}
	p.addPatch(Reroute, balancersPatch(g, balancers), awaits...)
}

// wake makes an heir that scales to zero start a container at its turn. Asleep, it is ready even if none can start.
func (t *Turn) wake(group string) {
	scalesToZero := t.ScalesToZero() && t.Group.GetMaxSize() > 0
	size := max(t.had.GetDesiredCapacity(), t.Group.GetDesiredCapacity(), t.Group.GetMinSize())
	isWoken := slices.ContainsFunc(t.Afterwards, func(patch Patch) bool { return patch.Group.DesiredCapacity != nil })
	if scalesToZero && size == 0 && !isWoken {
		t.Afterwards = append(t.Afterwards, Patch{&pb.Group{Name: group, DesiredCapacity: new(int32(1))}, []string{"desired_capacity"}})
	}
}

// handOverFromBystander is for a service that has no turn. It keeps its other routes, except those that it has never
// taken over: the release that added it has failed, and these files are those from before.
func (p *planner) handOverFromBystander(g *pb.Group, isOrphan bool) {
	rest := proto.CloneOf(p.beforeTurns(g))
	moving := without(p.borrowedRoutes(rest), p.lostRoutes(g))
	if isOrphan {
		unearned := slices.DeleteFunc(p.lostRoutes(g), func(r route) bool {
			keeps := func(other *pb.Group) bool {
				if t := p.Turn(idOf(other)); t != nil {
					return t.stillServes(r)
				}
				return other != g && slices.Contains(p.borrowedRoutes(other), r)
			}
			return !p.IsNew(idOf(g)) && !slices.ContainsFunc(p.groups(), keeps)
		})
		if len(unearned) > 0 {
			rest.Balancers = balancersWithout(rest, unearned)
			p.prepared[idOf(g)] = rest
			p.note("service %s gives up %s, which it has never taken over", idOf(g), hostnamesOf(unearned))
		}
		moving = without(routesOf(rest), p.lostRoutes(g))
	}
	if len(moving) > 0 {
		following := slices.DeleteFunc(p.borrowedRoutes(rest), func(r route) bool {
			return !slices.ContainsFunc(moving, func(wider route) bool { return wider.covers(r) })
		})
		p.addHandover(g, moving, balancersWithout(rest, Union(moving, following)))
	}
}

// borrowedRoutes returns those of a service of the project that another name of the same entry covers. Only a handover
// has a use for them, be it that of an apply that has failed.
func (p *planner) borrowedRoutes(g *pb.Group) (routes []route) {
	if !p.owner().Owns(g.Labels) {
		return nil
	}
	for _, b := range g.Balancers {
		for _, name := range b.Hostnames {
			covers := func(other string) bool { return other != name && routeOf(b, other).covers(routeOf(b, name)) }
			if slices.ContainsFunc(b.Hostnames, covers) {
				routes = append(routes, routeOf(b, name))
			}
		}
	}
	return routes
}

// stillServes reports whether the service has the route, and keeps its requests without it.
func (t *Turn) stillServes(r route) bool {
	covers := func(wanted route) bool { return wanted.covers(r) }
	return slices.Contains(servedBy(t.had), r) && slices.ContainsFunc(servedBy(t.Group), covers)
}

// groupUntilHandover returns the group for a service's turn, and plans the way from there to that of the files.
func (p *planner) groupUntilHandover(t *Turn) *pb.Group {
	if t.IsNew() {
		return t.Group
	}
	before := p.beforeTurns(t.had)
	lost := slices.DeleteFunc(p.lostRoutes(before), func(r route) bool {
		receiver := p.receiverOf(r)
		return receiver != nil && receiver != t && p.mayFail(receiver) && p.canDelayLosses()
	})
	moving := without(routesOf(before), slices.Concat(routesOf(t.Group), lost))
	if !p.canDelayLosses() {
		lost = nil
	}
	lingering := p.keepRoutes(t, t.Group, lost, !p.Deploys(t.Service))
	early := proto.CloneOf(lingering)
	unproven := p.routesToNewPorts(t)
	early.Balancers = balancersWithout(early, unproven)
	early = p.keepRoutes(t, early, slices.Concat(moving, unproven), true)
	if t.runsNothing() {
		p.delayStop(t, servedBy(before))
	} else {
		for _, r := range without(moving, routesOf(early)) {
			p.delayTurn(t, p.receiverOf(r), r)
		}
	}
	if !proto.Equal(early, lingering) {
		p.addHandover(t.had, common(moving, routesOf(early)), lingering.Balancers, t.ID)
	}
	if !proto.Equal(lingering, t.Group) {
		last := Operation{Action: Reroute, Service: t.ID, Patch: balancersPatch(t.had, t.Group.Balancers), IsLast: true}
		p.Operations = append(p.Operations, last)
	}
	return p.delayTakeover(t, early)
}

// runsNothing reports whether the files leave the service without a container for visitors.
func (t *Turn) runsNothing() bool {
	return t.Once || t.Overlap == translate.NoContainer || t.Group.GetMaxSize() == 0
}

// delayStop keeps a service that the files stop until the others that get its requests are ready.
func (p *planner) delayStop(t *Turn, routes []route) {
	isStopped := t.had.GetDesiredCapacity() == 0 && t.had.ScaleToZero == nil
	if isStopped || t.had.GetMaxSize() == 0 {
		return
	}
	for _, heir := range p.Turns {
		merged := slices.DeleteFunc(slices.Clone(routes), func(r route) bool { return p.receiverOf(r) != heir || !p.mayFail(heir) })
		if taken := Union(common(routes, servedBy(heir.Group)), merged); len(taken) > 0 && !heir.runsNothing() {
			p.delayTurn(t, heir, taken[0])
		}
	}
}

// delayTurn is for a route that the next version of the service cannot serve. Its turn awaits the heir, unless that may
// need the turn: by depends_on, for a new port, or for a volume.
func (p *planner) delayTurn(t, heir *Turn, r route) {
	gainsPort := len(without(t.Configuration.Ports, t.ran.GetPorts())) > 0
	yieldsVolume := t.runsNothing() && len(common(data.Written(t.ran), data.Written(heir.Configuration))) > 0
	if gainsPort || yieldsVolume || p.needs(heir, t, map[*Turn]bool{}) {
		p.warn("service %s gives up %s, which is unserved until its new service is ready", t.Name, r.hostname)
		return
	}
	heir.wake(p.groupName(heir.ID))
	t.Awaits = Union(t.Awaits, []string{heir.ID})
	p.note("service %s changes once %s is ready to serve %s", t.Name, heir.Name, r.hostname)
}

// needs reports whether a service cannot be ready before the other has had its turn.
func (p *planner) needs(t, other *Turn, seen map[*Turn]bool) bool {
	if seen[t] {
		return false
	}
	seen[t] = true
	awaited := slices.Clone(t.Awaits)
	for _, d := range t.DependsOn {
		awaited = append(awaited, d.ID)
	}
	takesVolume := len(common(t.gainedVolumes(), data.Written(other.ran))) > 0
	return t == other || takesVolume || slices.ContainsFunc(awaited, func(id string) bool { return p.needs(p.Turn(id), other, seen) })
}

// mayFail reports whether the service has a deploy ahead or under way.
func (p *planner) mayFail(t *Turn) bool { return p.Deploys(t.Service) || p.Unsettled[t.ID] }

// canDelayLosses reports whether a deploy may fail the apply, and the quota allows the old names beside the new ones.
func (p *planner) canDelayLosses() bool {
	hosts := int(p.Namespace.GetUsage()["hostnames"])
	for _, t := range p.Turns {
		hosts += len(without(routesOf(t.Group), routesOf(t.had)))
	}
	quota, isLimited := p.Namespace.GetQuotas()["hostnames"]
	exceedsQuota := isLimited && hosts > int(quota)
	return slices.ContainsFunc(p.Turns, p.mayFail) && !exceedsQuota
}

// routesToNewPorts returns those whose requests go from a port of the service to a further one. Its old version may lack
// that port, and a group cannot share a route with itself.
func (p *planner) routesToNewPorts(t *Turn) (routes []route) {
	for _, b := range t.Group.Balancers {
		if slices.ContainsFunc(t.had.Balancers, sameTarget(b)) {
			continue
		}
		for _, name := range b.Hostnames {
			server, entry := p.serverOf(routeOf(b, name))
			if server == t.had && slices.ContainsFunc(t.Group.Balancers, sameTarget(entry)) {
				routes = append(routes, routeOf(b, name))
			}
		}
	}
	return routes
}

func sameTarget(b *pb.Group_Balancer) func(*pb.Group_Balancer) bool {
	return func(other *pb.Group_Balancer) bool { return poolOf(other) == poolOf(b) && other.Port == b.Port }
}

// keepRoutes returns the wanted group with some of the service's old routes, each in the entry that continues its own.
// An entry that the files drop stays only if the next version is expected to pass its checks.
func (p *planner) keepRoutes(t *Turn, wanted *pb.Group, routes []route, keepsListening bool) *pb.Group {
	g := proto.CloneOf(wanted)
	served, redirected := hostsOf(wanted)
	for _, old := range p.beforeTurns(t.had).Balancers {
		keptOf := func(names []string, taken []route) []string {
			return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
				r := routeOf(old, name)
				return !slices.Contains(routes, r) || slices.Contains(taken, r.host())
			})
		}
		names := keptOf(old.Hostnames, redirected)
		next := t.successorOf(old, g)
		canStay := keepsListening && slices.Contains(t.Configuration.Ports, old.Port)
		switch {
		case len(next.GetHostnames()) > 0:
			next.Hostnames = Union(next.Hostnames, names)
		case next == nil && canStay && len(names) > 0:
			next = proto.CloneOf(old)
			next.Hostnames = names
			next.RedirectHostnames = nil
			g.Balancers = append(g.Balancers, next)
		default:
			continue
		}
		if canRedirect(next) {
			next.RedirectHostnames = Union(next.RedirectHostnames, keptOf(old.RedirectHostnames, served))
		}
	}
	return g
}

// successorOf returns the entry of g with the same port, or else one of the pool with a new port, or nil. In that, the
// server keeps the old port for the old version.
func (t *Turn) successorOf(old *pb.Group_Balancer, g *pb.Group) (next *pb.Group_Balancer) {
	for _, b := range slices.Backward(g.Balancers) {
		if sameTarget(old)(b) {
			return b
		}
		if poolOf(b) == poolOf(old) && !slices.ContainsFunc(t.had.Balancers, sameTarget(b)) {
			next = b
		}
	}
	return next
}
