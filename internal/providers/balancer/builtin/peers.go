package builtin

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/overload"
	"github.com/asctl/as/internal/providers"
)

// peers are the targets that may take each other's turns: those of one group, port and cohort. Between groups and
// versions the rotation alone decides, so that a canary gets its share however fast it is.
type peers struct {
	member   member
	targets  []*target
	heaviest int32     // the highest weight
	group    []*target // with those of the other cohorts
}

// assignPeers follows a change of the targets. Connections in mode tcp keep to the rotation. p.mu is held.
func (p *pool) assignPeers(serving []providers.Target) {
	if p.config.Mode == ModeTCP {
		return
	}
	type kind struct {
		member
		cohort  string
		version string
		named   bool
	}
	kinds := map[kind]*peers{}
	groups := map[member][]*target{}
	for _, given := range serving {
		t := p.targets[keyOf(given)]
		t.weight.Store(given.Weight)
		t.keepsClients.Store(given.Affinity == autoscaling.AffinityInstance)
		k := kind{member{given.Group, given.GroupPort}, given.Cohort, given.Version.Name, t.named}
		if t.keepsClients.Load() { // or those of a replaced instance would go to the next old one, and move again
			k.cohort = ""
			k.version = ""
		}
		if kinds[k] == nil {
			kinds[k] = &peers{member: k.member}
		}
		kinds[k].targets = append(kinds[k].targets, t)
		kinds[k].heaviest = max(kinds[k].heaviest, given.Weight)
		groups[k.member] = append(groups[k.member], t)
	}
	for _, group := range groups {
		inheritLimits(group)
	}
	for k, all := range kinds {
		all.group = groups[k.member]
		for _, t := range all.targets {
			t.peers.Store(all)
		}
	}
}

// siblings returns the targets of the same group and port.
func (t *target) siblings() []*target {
	if all := t.peers.Load(); all != nil {
		return all.group
	}
	return nil
}

// inheritLimits gives targets without a measured limit the highest one of their siblings, which run the same program. The
// first test of a new instance may wait behind another node's requests, and without a limit it would get the whole queue.
func inheritLimits(targets []*target) {
	var highest int32
	for _, t := range targets {
		highest = max(highest, t.gate.measuredLimit())
	}
	for _, t := range targets {
		t.gate.inherit(highest)
	}
}

// requests returns what counts against the target in a pick. Where clients stay, their streams count, too.
func (t *target) requests() int32 {
	if t.keepsClients.Load() {
		return t.open.Load() + t.gate.failing.Load()
	}
	return t.gate.places.Load() + t.gate.failing.Load()
}

// leastLoaded returns the peer of t with the fewest requests for its weight. t has the turn, and keeps it if it is idle
// or as good as any: so requests that come one after another follow the rotation. from spreads the other ties.
func (t *target) leastLoaded(from uint64, tried []*target, poolLimit int) *target {
	all := t.peers.Load()
	requests := t.requests()
	if all == nil || requests == 0 || t.isWitness() {
		return t
	}
	best := t
	bestLoad := overload.Load(requests, t.weight.Load())
	idleLoad := overload.Load(0, all.heaviest)
	rank := t.rank()
	at := int(from % uint64(len(all.targets)))
	for range all.targets {
		peer := all.targets[at]
		at++
		if at == len(all.targets) {
			at = 0
		}
		load := overload.Load(peer.requests(), peer.weight.Load())
		if load >= bestLoad || !peer.takesOthersTurns(rank) || slices.Contains(tried, peer) || !peer.hasPlace(poolLimit) {
			continue
		}
		best = peer
		bestLoad = load
		if load <= idleLoad {
			break
		}
	}
	return best
}

// takesOthersTurns reports whether the target may stand in for one of this rank. A witness and a target in its slow start
// have few requests on purpose.
func (t *target) takesOthersTurns(of rank) bool {
	return t.rank() <= of && !t.draining.Load() && !t.isWitness() && !t.slow.isUnderWay()
}

// takesOverflowOf reports whether the target may have the turn of one that is full. A target that fails fast is never
// full, and would fail the whole queue. A group with a low weight, such as a trial, would get many times its share
// even at a low load, since a concurrency limit is often reached for a moment.
func (t *target) takesOverflowOf(full *target) bool {
	if t.gate.failsMost() {
		return false
	}
	if t.weight.Load() >= full.weight.Load() || !full.gate.isClosed() {
		return true
	}
	own := t.peers.Load()
	other := full.peers.Load()
	return own != nil && other != nil && own.member == other.member
}
