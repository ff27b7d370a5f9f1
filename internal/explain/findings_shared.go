package explain

import (
	"fmt"
	"iter"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/ownership"
	"github.com/asctl/as/internal/fsm"
)

// Kinds of findings about pools, access lists and volumes.
const (
	KindRequestsShared      = "REQUESTS_SHARED"
	KindVolumeShared        = "VOLUME_SHARED"
	KindAccessListShared    = "ACCESS_LIST_SHARED"
	KindHostnameClaimed     = "HOSTNAME_CLAIMED"
	KindPublicWildcard      = "PUBLIC_WILDCARD"
	KindNamespaceNotAllowed = "NAMESPACE_NOT_ALLOWED"
)

// sharing finds what groups with different editors have in common.
type sharing struct {
	finder
	policy ownership.Policy
	sees   func(resource string) bool
	tokens map[*autoscaling.Group]string // the ids of the groups' tokens that edit each
	users  map[any][]*autoscaling.Group  // by ownership.Route, ownership.Volume or autoscaling.AccessListRef
	claims map[ownership.Name][]claim    // by pool
	said   map[string]bool               // the problems of the present group
}

// claim is a host name of a group.
type claim struct {
	group *autoscaling.Group
	route ownership.Route
}

// SharingFindings returns warnings about what the groups share with those of other editors. It names another group,
// and its host names, only if the reader sees it.
func SharingFindings(r fsm.Reader, groups iter.Seq[*autoscaling.Group], p ownership.Policy, now autoscaling.Time,
	sees func(resource string) bool) []Finding {
	s := &sharing{finder: finder{Reader: r, now: now}, policy: p, sees: sees, said: map[string]bool{}}
	asked := slices.Collect(groups)
	for _, g := range asked {
		mounts := p.Mounts(r, g)
		if len(g.Balancers)+len(g.AccessLists)+len(mounts) == 0 {
			continue
		}
		if s.users == nil {
			s.index(asked)
		}
		clear(s.said)
		s.routes(g)
		s.lists(g)
		for _, m := range mounts {
			if other := s.volumeRival(g, m.Volume); other != nil {
				s.warn(g, KindVolumeShared, "shares volume %s with %s", m.Name, s.name(other))
			}
		}
	}
	return s.found
}

func (s *sharing) index(asked []*autoscaling.Group) {
	s.tokens, s.users = map[*autoscaling.Group]string{}, map[any][]*autoscaling.Group{}
	s.claims = map[ownership.Name][]claim{}
	for _, e := range groupEditors(s.Reader, s.now) {
		for _, id := range e.groups {
			s.tokens[s.GroupByID(e.namespace, id)] += e.token.ID
		}
	}
	namespace := asked[0].Namespace
	isElsewhere := func(g *autoscaling.Group) bool { return g.Namespace != namespace }
	haveSameEditors := len(s.tokens) == 0 && !slices.ContainsFunc(asked, isElsewhere)
	for g := range s.Groups("") {
		for route := range ownership.Routes(g) {
			s.use(g, route)
			if route.Hostname != "" {
				s.claims[route.Pool] = append(s.claims[route.Pool], claim{g, route})
			}
		}
		for _, l := range g.AccessLists {
			s.use(g, l)
		}
		if haveSameEditors && !isElsewhere(g) {
			continue // it is no rival for a volume, and its mounts take long to read
		}
		for _, m := range s.policy.Mounts(s.Reader, g) {
			s.use(g, m.Volume)
		}
	}
}

// use records one of each run of groups with the same editors, which keeps searches short.
func (s *sharing) use(g *autoscaling.Group, thing any) {
	if users := s.users[thing]; len(users) == 0 || s.editorsDiffer(g, users[len(users)-1]) {
		s.users[thing] = append(users, g)
	}
}

func (s *sharing) editorsDiffer(a, b *autoscaling.Group) bool {
	return a.Namespace != b.Namespace || s.tokens[a] != s.tokens[b]
}

// rival returns a user of the thing with other editors than g, or nil.
func (s *sharing) rival(g *autoscaling.Group, thing any) *autoscaling.Group {
	return firstGroup(slices.Values(s.users[thing]), func(o *autoscaling.Group) bool { return s.editorsDiffer(g, o) })
}

// volumeRival is rival without the groups that share the volume with g on purpose.
func (s *sharing) volumeRival(g *autoscaling.Group, v ownership.Volume) *autoscaling.Group {
	return firstGroup(slices.Values(s.users[v]), func(o *autoscaling.Group) bool {
		isIntended := o.Namespace == g.Namespace && o.Shares(v.ID) && g.Shares(v.ID)
		return s.editorsDiffer(g, o) && !isIntended
	})
}

// foreigner returns a user of the thing in another namespace than g, or nil.
func (s *sharing) foreigner(g *autoscaling.Group, thing any) *autoscaling.Group {
	return firstGroup(slices.Values(s.users[thing]), func(o *autoscaling.Group) bool { return o.Namespace != g.Namespace })
}

func firstGroup(groups iter.Seq[*autoscaling.Group], matches func(*autoscaling.Group) bool) *autoscaling.Group {
	for g := range groups {
		if matches(g) {
			return g
		}
	}
	return nil
}

func (s *sharing) routes(g *autoscaling.Group) {
	for route := range ownership.Routes(g) {
		if !ownership.Admits(s.policy.Pools[route.Pool], g.Namespace) {
			s.warn(g, KindNamespaceNotAllowed, "is in pool %s, which is not for its namespace", route.Pool)
		}
		if ownership.IsPublicWildcard(route.Hostname) {
			s.warn(g, KindPublicWildcard, "has %s, a wildcard over a public suffix", route.Hostname)
		}
		if other := s.rival(g, route); other != nil {
			s.warn(g, KindRequestsShared, "shares %s with %s", route, s.name(other))
		}
		if route.Hostname == "" {
			s.lostNames(g, route.Pool)
		} else if other := s.foreigner(g, ownership.Route{Pool: route.Pool}); other != nil {
			s.warn(g, KindHostnameClaimed, "takes %s from %s", route, s.name(other))
		}
	}
}

// lostNames adds the first names that other namespaces have claimed in a pool where g serves all other names.
func (s *sharing) lostNames(g *autoscaling.Group, pool ownership.Name) {
	listed := 0
	for _, c := range s.claims[pool] {
		switch {
		case c.group.Namespace == g.Namespace:
			continue
		case s.seesGroup(c.group):
			s.warn(g, KindHostnameClaimed, "loses %s to %s", c.route, s.name(c.group))
		default:
			s.warn(g, KindHostnameClaimed, "loses the requests for some host names in pool %s to another namespace", pool)
		}
		if listed++; listed == maxListed {
			return
		}
	}
}

func (s *sharing) lists(g *autoscaling.Group) {
	for _, l := range g.AccessLists {
		name := ownership.Name{Provider: l.Provider, ID: l.List}
		namespaces := s.policy.Lists[name]
		if !ownership.Admits(namespaces, g.Namespace) {
			s.warn(g, KindNamespaceNotAllowed, "is in access list %s, which is not for its namespace", name)
		}
		if other := s.foreigner(g, l); other != nil && len(namespaces) == 0 {
			s.warn(g, KindAccessListShared, "shares access list %s with %s", name, s.name(other))
		}
	}
}

func (s *sharing) seesGroup(g *autoscaling.Group) bool {
	return s.sees(autoscaling.GroupResource(g.Namespace, g.ID))
}

func (s *sharing) name(g *autoscaling.Group) string {
	if !s.seesGroup(g) {
		return "a group that you may not see"
	}
	return "group " + g.ID + " of namespace " + g.Namespace
}

var sharingAdvice = map[string]string{
	KindRequestsShared:      "their editors differ; unless that is intended, give one of them another pool or host name",
	KindVolumeShared:        "their editors differ; give one of them another volume, or share it within a namespace by `sharedVolumes`",
	KindAccessListShared:    "if that is intended, name both namespaces in the list's setting namespaces",
	KindPublicWildcard:      "other namespaces can have no name below it; replace it by domains of your own",
	KindNamespaceNotAllowed: "it keeps working; take the group out, or add its namespace to the setting namespaces",
	KindHostnameClaimed: "a group without host names owns none; " +
		"an administrator can give the name to that group, and then take it from the other",
}

func (s *sharing) warn(g *autoscaling.Group, kind, format string, args ...any) {
	problem := "group " + g.ID + " " + fmt.Sprintf(format, args...)
	if s.said[problem] { // for another port or host
		return
	}
	s.said[problem] = true
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	s.add(Finding{Kind: kind, Severity: Warning, Resource: name, Group: name, Problem: problem, Next: sharingAdvice[kind]})
}
