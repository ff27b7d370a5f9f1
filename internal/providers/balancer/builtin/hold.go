package builtin

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asctl/as/internal/providers"
)

// maxHeld bounds the requests that one node holds for one group in one pool.
const maxHeld = 1000

// Group has the settings of one of the groups that name a pool, whether or not it has instances.
type Group struct {
	UID       string
	Namespace string `json:",omitempty"`
	// Ports is empty if the group has no host names in the pool.
	Ports     []GroupPort `json:",omitempty"`
	Objective Objective   `json:"-"`
	// HasGaps is set if the group is to run, and stops its instance before it starts the next.
	HasGaps bool `json:"-"`
	// HoldTimeout is how long a request waits for an instance. 0: none is held, and the fields below are zero.
	HoldTimeout time.Duration `json:",omitempty"`
	QuietPaths  []string      `json:",omitempty"`
	Asleep      bool          `json:",omitempty"`
}

// Equal reports whether both have the same settings.
func (g Group) Equal(other Group) bool {
	return g.UID == other.UID && g.HoldTimeout == other.HoldTimeout && g.Asleep == other.Asleep &&
		slices.Equal(g.QuietPaths, other.QuietPaths) && g.Objective == other.Objective && g.HasGaps == other.HasGaps &&
		g.Namespace == other.Namespace && slices.EqualFunc(g.Ports, other.Ports, GroupPort.equal)
}

// holdPolicy combines the settings of the groups that a request is held for. It never changes.
type holdPolicy struct {
	groups  []string
	timeout time.Duration // the longest
	quiet   []string      // the paths of all groups
	asleep  bool          // all are
}

// newHoldPolicy returns nil if none of the groups holds requests.
func newHoldPolicy(groups []Group) *holdPolicy {
	policy := &holdPolicy{asleep: true}
	for _, g := range groups {
		if g.HoldTimeout <= 0 {
			continue
		}
		policy.groups = append(policy.groups, g.UID)
		policy.timeout, policy.asleep = max(policy.timeout, g.HoldTimeout), policy.asleep && g.Asleep
		policy.quiet = append(policy.quiet, g.QuietPaths...)
	}
	if len(policy.groups) == 0 {
		return nil
	}
	return policy
}

func (p *holdPolicy) isQuiet(path string) bool {
	return slices.ContainsFunc(p.quiet, func(quiet string) bool {
		isPattern := strings.HasSuffix(quiet, "/*") && quiet != "/*" // with the latter, nothing would wake the group
		isBelow := isPattern && strings.HasPrefix(path, quiet[:len(quiet)-1])
		return isBelow || path == quiet
	})
}

// holder counts the demand on a pool, and the requests that the pool holds for each group.
type holder struct {
	stopped atomic.Bool // the node checks no more targets, so it admits none
	changed bell        // rings when a held request may continue
	hurry   func()      // has new targets checked immediately

	rest demandCount // of the groups without host names

	mu     sync.Mutex
	places map[string]places // by group; only those with held requests
}

// demandCount leaves out quiet requests. It counts without a policy too, for the streams that are open when one is set.
type demandCount struct {
	requests atomic.Uint64
	open     atomic.Int32
}

func (c *demandCount) add(n int32) {
	if c.open.Add(n); n > 0 {
		c.requests.Add(1)
	}
}

// places counts the held requests of a group.
type places struct {
	taken  int32
	waking int32 // those that are not quiet
}

func (h *holder) stop() {
	h.stopped.Store(true)
	h.changed.ring()
}

// enter takes a place in each of the groups that has one, and returns those. news is set if the leader has to know.
func (h *holder) enter(groups []string, quiet bool) (entered []string, news bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.places == nil {
		h.places = map[string]places{}
	}
	isFull := func(group string) bool { return h.places[group].taken >= maxHeld }
	if slices.ContainsFunc(groups, isFull) {
		groups = slices.DeleteFunc(slices.Clone(groups), isFull)
	}
	return groups, h.count(groups, quiet, 1)
}

func (h *holder) leave(entered []string, quiet bool) (news bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.count(entered, quiet, -1)
}

// count reports whether a group has got its first waking request or lost its last one. The caller holds mu.
func (h *holder) count(groups []string, quiet bool, n int32) (news bool) {
	for _, group := range groups {
		p := h.places[group]
		if p.taken += n; !quiet {
			news = news || p.waking == 0 || p.waking+n == 0
			p.waking += n
		}
		if h.places[group] = p; p.taken == 0 {
			delete(h.places, group)
		}
	}
	return news
}

// holdsFor reports whether a request is held for one of the route's groups.
func (h *holder) holdsFor(r *route) bool {
	policy := r.policy.Load()
	h.mu.Lock()
	defer h.mu.Unlock()
	return policy != nil && slices.ContainsFunc(policy.groups, func(group string) bool { return h.places[group].taken > 0 })
}

// awaitedAmong returns the number of targets of a route that holds requests and has this target, or 0.
func (p *pool) awaitedAmong(key targetKey) int32 {
	if t := p.find(key); t != nil && t.routes.Load() != nil {
		for _, r := range *t.routes.Load() {
			if p.holder.holdsFor(r) {
				return r.size.Load()
			}
		}
	}
	return 0
}

// demand returns the counts of the groups that hold requests. Each request of a route is for all of its groups.
func (h *holder) demand(table *routeTable) (groups map[string]providers.Demand) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, r := range table.all {
		policy := r.policy.Load()
		if policy == nil {
			continue
		}
		if groups == nil {
			groups = make(map[string]providers.Demand, len(policy.groups))
		}
		for _, group := range policy.groups {
			count := &h.rest
			if c := table.tallies[group]; c != nil {
				count = &c.demand
			}
			groups[group] = providers.Demand{Requests: count.requests.Load(), Open: count.open.Load(), Held: h.places[group].waking}
		}
	}
	return groups
}

// SetGroups tells a pool which groups name it. Call it before SetTargets with the targets of the same state. A pool
// that this node does not list is ignored.
func (s *Server) SetGroups(pool string, groups []Group) {
	if p := s.pools[pool]; p != nil {
		p.setGroups(groups)
	}
}

// Demand implements providers.DemandReporter.
func (b *Balancer) Demand(pool string, maxAge time.Duration) (groups map[string]providers.Demand, complete bool) {
	groups = map[string]providers.Demand{}
	current, outdated := 0, 0
	for _, r := range b.reports.Reports(pool) {
		switch {
		case !r.Reachable:
		case r.Age > maxAge:
			outdated++
		default:
			current++
			for group, d := range r.Demand {
				groups[group] = groups[group].Plus(d)
			}
		}
	}
	return groups, current > 0 && outdated == 0
}
