package builtin

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

var errNoRoute = errors.New("no group has this host name")

// GroupPort is one of the ports with which a group names a pool.
type GroupPort struct {
	Port      int32    `json:",omitempty"` // see providers.Target.GroupPort; 0 only if it is the group's only one
	Hostnames []string `json:",omitempty"` // normalized; none: the names that no group has

	RedirectHostnames []string `json:",omitempty"`
	RedirectTo        string   `json:",omitempty"` // a host; empty without RedirectHostnames
}

func (p GroupPort) equal(other GroupPort) bool {
	hasSameRedirects := p.RedirectTo == other.RedirectTo && slices.Equal(p.RedirectHostnames, other.RedirectHostnames)
	return p.Port == other.Port && slices.Equal(p.Hostnames, other.Hostnames) && hasSameRedirects
}

// member is the targets of a group on one port.
type member struct {
	group string
	port  int32
}

// routeTable finds the routes of requests and of targets. It never changes.
type routeTable struct {
	byName  map[string]*virtualHost // by host, a wildcard without its star; empty: the pool has no host names
	rest    *route                  // of all other names; nil: no group takes them
	all     []*route                // the first is pool.rest
	byKey   map[string]*route       // by the list of members, so that a route outlives a change of its names
	members map[member][]*route
	groups  map[string]Group  // by uid; nil if no group has had host names
	tallies map[string]*tally // see providers.Traffic.Groups

	redirects map[string]string // from host to host
}

// find returns the route of a request, or nil. The path is that of routingPath.
func (t *routeTable) find(host, path string) *route {
	if len(t.byName) == 0 {
		return t.rest
	}
	host = normalHost(host)
	if v := t.byName[host]; v != nil && host[0] != '.' {
		return v.find(path)
	}
	if v := t.findWildcard(host); v != nil {
		return v.find(path)
	}
	return t.rest
}

// findWildcard returns the virtual host of the longest wildcard that covers the host, or nil.
func (t *routeTable) findWildcard(host string) *virtualHost {
	for at := max(1, len(host)-autoscaling.MaxHostnameLength); at < len(host); at++ {
		if host[at] != '.' {
			continue
		}
		if v := t.byName[host[at:]]; v != nil {
			return v
		}
	}
	return nil
}

// normalHost returns the name in a request's Host.
func normalHost(host string) string {
	host, _, _ = strings.Cut(host, ":") // what remains of an IPv6 address is no name
	return autoscaling.NormalHost(host)
}

func (p *pool) setGroups(groups []Group) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.followPrefixes(groups)
	p.groups = groups
	p.routeGroups()
}

// routeGroups routes by the host names of the groups. Routes get their targets before requests can find them. p.mu is held.
func (p *pool) routeGroups() {
	defer p.holder.changed.ring()
	defer p.wakeQueues()
	p.collectCounts()
	p.assignScores()
	groups := p.groupsWithGaps()
	old := p.table.Load()
	if old.groups == nil && !slices.ContainsFunc(groups, func(g Group) bool { return len(g.Ports) > 0 }) {
		p.rest.setGroups(groups)
		return
	}
	table := p.newTable(old, groups)
	p.distribute(table)
	p.table.Store(table)
	for key, r := range old.byKey {
		if table.byKey[key] == nil { // its requests find their new route
			r.live.Store(&rotation{})
			r.affinities.Store(nil)
			r.policy.Store(nil)
			r.wakeQueue()
		}
	}
}

// newTable returns the table of these groups, with the routes and tallies of the old one that remain. It tells the routes
// their groups.
func (p *pool) newTable(old *routeTable, groups []Group) *routeTable {
	t := &routeTable{
		byName: map[string]*virtualHost{}, all: []*route{p.rest}, byKey: map[string]*route{},
		members: map[member][]*route{}, groups: make(map[string]Group, len(groups)), tallies: map[string]*tally{},
		redirects: map[string]string{},
	}
	var others []member
	named := map[string][]member{}
	for _, g := range groups {
		if t.groups[g.UID] = g; len(g.Ports) == 0 {
			others = append(others, member{group: g.UID})
		}
		for _, port := range g.Ports {
			m := member{g.UID, port.Port}
			if len(port.Hostnames) == 0 {
				others = append(others, m)
			}
			for _, name := range port.Hostnames {
				named[name] = append(named[name], m)
			}
			t.addRedirects(port)
		}
	}
	for name, members := range named {
		key := fmt.Sprint(members)
		if t.byKey[key] == nil {
			r := old.byKey[key]
			if r == nil {
				r = newRoute(p.config.MaxRequestsPerTarget)
			}
			t.byKey[key], t.all = r, append(t.all, r)
			t.join(old, r, members)
		}
		t.addName(name, t.byKey[key])
	}
	t.join(old, p.rest, others)
	if len(others) > 0 || len(named) == 0 {
		t.rest = p.rest
	}
	t.linkFallbacks()
	return t
}

// join makes the route that of these members, which are in the order of their groups.
func (t *routeTable) join(old *routeTable, r *route, members []member) {
	var groups []Group
	var tallies []*tally
	for n, m := range members {
		t.members[m] = append(t.members[m], r)
		if n > 0 && members[n-1].group == m.group {
			continue
		}
		g, scope := t.groups[m.group], m.group
		groups = append(groups, g)
		if len(g.Ports) == 0 {
			scope = ""
		}
		if t.tallies[scope] == nil && len(t.byName)+len(g.Ports) > 0 {
			if t.tallies[scope] = old.tallies[scope]; t.tallies[scope] == nil {
				t.tallies[scope] = &tally{}
			}
		}
		if c := t.tallies[scope]; c != nil && !slices.Contains(tallies, c) {
			tallies = append(tallies, c)
		}
	}
	r.setGroups(groups)
	r.tallies.Store(&tallies)
}

// routesOf returns the routes that a target serves. Instances follow a change of their group a little later, so a target
// may have a port or a group that no longer names the pool. served has the members that have a target.
func (t *routeTable) routesOf(given providers.Target, at *target, served map[member]bool) []*route {
	g, listed := t.groups[given.Group]
	if listed {
		at.named = len(g.Ports) > 0
	}
	switch {
	case !at.named:
		return t.all[:1]
	case len(g.Ports) == 1 && !served[member{g.UID, g.Ports[0].Port}]:
		return t.members[member{g.UID, g.Ports[0].Port}]
	}
	return t.members[member{given.Group, given.GroupPort}]
}

// distribute gives the routes of the table their targets. p.mu is held.
func (p *pool) distribute(table *routeTable) {
	served := map[member]bool{}
	for _, g := range p.given {
		if !g.Drain && len(table.byName) > 0 {
			served[member{g.Group, g.GroupPort}] = true
		}
	}
	targets, weights := map[*route][]*target{}, map[*route][]int32{}
	seen := make(map[*target]bool, len(p.given))
	var serving []providers.Target
	for _, g := range p.given {
		t := p.targets[keyOf(g)]
		if g.Drain || seen[t] {
			continue
		}
		seen[t] = true
		serving = append(serving, g)
		routes := table.routesOf(g, t, served)
		if was := t.routes.Load(); was == nil || !slices.Equal(*was, routes) {
			t.routes.Store(new(routes))
		}
		for _, r := range routes {
			targets[r], weights[r] = append(targets[r], t), append(weights[r], g.Weight)
		}
	}
	p.assignConcurrency(table, serving)
	p.assignPeers(serving)
	p.assignAffinities(table, served)
	for _, r := range table.all {
		if len(targets[r]) == 0 {
			r.queue.sendOn() // to the last targets, whose drain waits for these requests
		}
		r.counts.shares = groupShares(targets[r], weights[r])
		r.live.Store(new(newRotation(targets[r], weights[r])))
		r.size.Store(int32(len(targets[r])))
	}
}
