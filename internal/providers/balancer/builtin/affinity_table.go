package builtin

import (
	"cmp"
	"slices"
	"sync/atomic"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

// lingerTime is how long a draining target that clients still need waits for their next request.
const lingerTime = 10 * time.Second

// otherGroups is the lane of the targets whose groups keep no visitors with a version.
const otherGroups tag = 1

// affinities has the lanes of a route. It is nil while none of the route's groups keeps its clients, and is replaced
// when the targets change.
type affinities struct {
	groups  map[string]*groupAffinity // by uid
	lanes   map[tag]lane
	members map[*target]membership
	only    *groupAffinity // nil: the route has several groups
	cursor  atomic.Uint64  // chooses among those
}

// groupAffinity keeps the clients of one group with their instance or their version.
type groupAffinity struct {
	cookie     string // its name
	byInstance bool
	versions   []*version // the goal first, and then the newer before the older; none outside a refresh
	oldest     *version   // of those that serve; nil: none does
	rollsBack  bool
	serves     bool // a target does not drain
	draining   []*target
}

// membership is a target's place in the affinities. It is zero if its group keeps no clients.
type membership struct {
	group    *groupAffinity
	instance tag      // 0: clients do not stay with it
	version  *version // nil outside a refresh
}

func (a *affinities) lane(home tag) lane {
	if a == nil {
		return lane{}
	}
	return a.lanes[home]
}

func (a *affinities) membershipOf(t *target) membership {
	if a == nil {
		return membership{}
	}
	return a.members[t]
}

func hasAffinity(given providers.Target) bool {
	isInRefresh := given.Version.Name != "" && given.Affinity != autoscaling.AffinityNone
	return isInRefresh || given.Affinity == autoscaling.AffinityInstance
}

// assignAffinities gives the routes their lanes. served is as in routesOf. p.mu is held.
func (p *pool) assignAffinities(table *routeTable, served map[member]bool) {
	given := map[*route][]providers.Target{}
	if p.config.Mode != ModeTCP && slices.ContainsFunc(p.given, hasAffinity) {
		for _, g := range p.given {
			for _, r := range table.routesOf(g, p.targets[keyOf(g)], served) {
				given[r] = append(given[r], g)
			}
		}
	}
	for _, t := range p.targets {
		t.lingers = false
	}
	for _, r := range table.all {
		r.affinities.Store(p.newAffinities(r, given[r]))
	}
}

func (p *pool) newAffinities(r *route, given []providers.Target) *affinities {
	if !slices.ContainsFunc(given, hasAffinity) {
		return nil
	}
	a := &affinities{groups: map[string]*groupAffinity{}, lanes: map[tag]lane{}, members: map[*target]membership{}}
	start := uint64(time.Now().UnixMicro())
	a.cursor.Store(start)
	var others []*target
	isOneGroup := true
	for _, g := range given {
		t := p.targets[keyOf(g)]
		isOneGroup = isOneGroup && g.Group == given[0].Group
		if hasAffinity(g) {
			a.add(g, t)
		}
		own := a.members[t]
		keepsVersion := own.group != nil && !own.group.byInstance
		if !keepsVersion && !g.Drain {
			others = append(others, t)
		}
	}
	if isOneGroup {
		a.only = a.groups[given[0].Group]
	} else {
		a.lanes[otherGroups] = newLane(others, start)
	}
	for uid, k := range a.groups {
		a.addVersionLanes(k, start)
		a.markLingering(k)
		if was := r.affinities.Load(); was != nil && was.groups[uid] != nil {
			k.inheritExcess(was.groups[uid])
		}
	}
	return a
}

func (a *affinities) add(given providers.Target, t *target) {
	k := a.groups[given.Group]
	if k == nil {
		byInstance := given.Affinity == autoscaling.AffinityInstance
		k = &groupAffinity{cookie: cookieName(given.Group, byInstance), byInstance: byInstance}
		a.groups[given.Group] = k
	}
	k.serves = k.serves || !given.Drain
	own := membership{group: k}
	if given.Drain {
		k.draining = append(k.draining, t)
	}
	if k.byInstance {
		own.instance = tagOf(given.Group, "instance", given.Instance)
		targets := append(a.lanes[own.instance].targets, t)
		a.lanes[own.instance] = lane{targets: targets, cursor: new(atomic.Uint64), isExact: true}
	}
	if given.Version.Name != "" {
		own.version = k.addToVersion(given, t)
	}
	a.members[t] = own
}

func (k *groupAffinity) addToVersion(given providers.Target, t *target) *version {
	name := tagOf(given.Group, "version", given.Version.Name)
	v := k.version(name)
	if v == nil {
		v = &version{tag: name, isGoal: given.Version.IsGoal, since: given.Version.Created}
		k.versions = append(k.versions, v)
	}
	k.rollsBack = given.Version.RollsBack
	v.since = min(v.since, given.Version.Created)
	if given.Drain {
		v.draining = append(v.draining, t)
	} else {
		v.serving = append(v.serving, t)
	}
	return v
}

// addVersionLanes orders the versions, and gives each a lane. That of a version that only drains is for second tries.
func (a *affinities) addVersionLanes(k *groupAffinity, start uint64) {
	slices.SortFunc(k.versions, func(v, w *version) int {
		return cmp.Or(cmp.Compare(w.order(), v.order()), cmp.Compare(v.tag, w.tag))
	})
	for _, v := range k.versions {
		isOlder := k.oldest == nil || v.since <= k.oldest.since
		if len(v.serving) > 0 && isOlder {
			k.oldest = v
		}
	}
	for _, v := range k.versions {
		if len(v.serving) > 0 {
			serving := newLane(v.serving, start)
			serving.isExact = k.byInstance // the peers of such targets are of all versions
			a.lanes[v.tag] = serving
			continue
		}
		last := newLane(v.draining, start)
		last.isExact = true
		a.lanes[v.tag] = last
	}
}

// markLingering lets instances drain a while longer for their clients, and the last ones of a version for the assets of
// the pages that they have just served. None does while the group waits for it to end, as an exclusive one does.
func (a *affinities) markLingering(k *groupAffinity) {
	if !k.serves {
		return
	}
	for _, t := range k.draining {
		v := a.members[t].version
		isLastOfVersion := v != nil && len(v.serving) == 0
		t.lingers = t.lingers || k.byInstance || isLastOfVersion
	}
}

// reportedOpen returns the target's open requests. A target that waits for its clients' next request has one, so that
// its drain goes on. p.mu is held.
func (t *target) reportedOpen() int32 {
	open := t.open.Load()
	if open == 0 && t.lingers && time.Since(time.Unix(0, t.neededAt.Load())) < lingerTime {
		return 1
	}
	return open
}
