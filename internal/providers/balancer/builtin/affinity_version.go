package builtin

import (
	"math"
	"sync/atomic"
)

// A visitor stays with a version, and changes it between two pages. This file chooses that version. Visitors who never
// load a page would leave the canary idle and overload the last old instance, so a version that gets too many requests
// gives some of its visitors up.

const (
	// mostOfShare is how many times its share of the traffic a version keeps, and leastOfShare what it leaves the
	// others.
	mostOfShare  = 1.5
	leastOfShare = 0.5

	// Requests beyond that are the version's excess. It gives up the first visitors at firstExcess, and all at
	// lastExcess. Requests below it are a credit against later bursts.
	firstExcess = 5
	lastExcess  = 20
	mostCredit  = 50
	// excessUnit is one request in version.excess.
	excessUnit = 1 << 16
)

// version is the targets of a group that run the same program in a refresh.
type version struct {
	tag               tag
	isGoal            bool
	since             int64 // when its oldest instance was created, in Unix seconds
	serving, draining []*target
	excess            atomic.Int64
}

// order is highest for the version that visitors move to.
func (v *version) order() int64 {
	if v.isGoal {
		return math.MaxInt64
	}
	return v.since
}

func (k *groupAffinity) version(name tag) *version {
	for _, v := range k.versions {
		if v.tag == name {
			return v
		}
	}
	return nil
}

// inheritExcess drops the credit, which was for other shares.
func (k *groupAffinity) inheritExcess(earlier *groupAffinity) {
	for _, v := range k.versions {
		if was := earlier.version(v.tag); was != nil {
			v.excess.Store(max(was.excess.Load(), 0))
		}
	}
}

// versionOf returns the serving version that the cookie names, or nil. A cookie from before the version's instances is
// left from an earlier deploy, and its visitor may have loaded pages of another version since.
func (k *groupAffinity) versionOf(c cookie) *version {
	v := k.version(c.home)
	if v == nil || len(v.serving) == 0 || int64(c.issued) < v.since {
		return nil
	}
	return v
}

// versionShares has a part of the healthy instances for each of a group's versions. They add up to 1, or are all 0.
type versionShares []float64

func (k *groupAffinity) shares(buffer versionShares) versionShares {
	var sum float64
	for _, v := range k.versions {
		var size int64
		for _, t := range v.serving {
			if t.rank() == rankHealthy {
				size += t.slow.share()
			}
		}
		buffer = append(buffer, float64(size))
		sum += float64(size)
	}
	for n := range buffer {
		buffer[n] /= max(sum, 1)
	}
	return buffer
}

// position returns the visitor's place in the line for the goal, from 0 to 1. In a rollback, the last to come go first.
func (k *groupAffinity) position(c cookie) float64 {
	position := (float64(c.number) + 0.5) / (math.MaxUint16 + 1)
	if k.rollsBack {
		return 1 - position
	}
	return position
}

// versionAt lays the shares of all versions but one end to end, and returns the version at the position. It returns nil
// if none of them has a healthy target.
func (k *groupAffinity) versionAt(position float64, all versionShares, without *version) *version {
	var length float64
	for n, v := range k.versions {
		if v != without {
			length += all[n]
		}
	}
	rest := position * length
	for n, v := range k.versions {
		if v == without {
			continue
		}
		if rest < all[n] {
			return v
		}
		rest -= all[n]
	}
	return nil
}

// choose returns the version for a request, or nil if any will do. own is that of the visitor's cookie, or nil.
func (k *groupAffinity) choose(g *clientAffinity, own *version, r *route) *version {
	if g.isStatic {
		return k.chooseForStatic(g, own, r)
	}
	all := k.shares(make(versionShares, 0, 4))
	var chosen *version
	switch {
	case g.isNavigation:
		chosen = k.chooseForPage(k.position(g.cookie), own, all)
	case own != nil:
		chosen = k.keepOrYield(own, k.position(g.cookie), all, r)
	case g.isOfPage && k.oldest != nil: // the page is older than the deploy
		chosen = k.keepOrYield(k.oldest, k.position(g.cookie), all, r)
	}
	k.countExcess(chosen, all, r)
	return chosen
}

// chooseForStatic lets a file without a cookie go anywhere while the old version is full. A cache in front removes the
// cookies of all of them, and the second try finds each.
func (k *groupAffinity) chooseForStatic(g *clientAffinity, own *version, r *route) *version {
	if own != nil || !g.isOfPage {
		return own
	}
	g.isUncounted = true
	if k.oldest == nil || r.hasQueueFor(k.oldest.tag) {
		return nil
	}
	return k.oldest
}

func (k *groupAffinity) chooseForPage(position float64, own *version, all versionShares) *version {
	isAtHealthyGoal := own != nil && own.isGoal && all[0] > 0
	if isAtHealthyGoal {
		return own
	}
	if k.rollsBack { // nobody should wait with a bad version while the good one has room
		position /= mostOfShare
	}
	return k.versionAt(position, all, nil)
}

// keepOrYield returns own, unless its excess has reached the visitor's position. Nobody leaves the goal, or moves into
// a queue.
func (k *groupAffinity) keepOrYield(own *version, position float64, all versionShares, r *route) *version {
	excess := float64(own.excess.Load()) / excessUnit
	if own.isGoal || position >= (excess-firstExcess)/(lastExcess-firstExcess) {
		return own
	}
	other := k.versionAt(position, all, own)
	if other == nil || r.hasQueueFor(other.tag) {
		return own
	}
	return other
}

// countExcess counts a request. Without a chosen version it takes turns, so each version gets its share of it. A
// version with a queue may keep no more than its share.
func (k *groupAffinity) countExcess(chosen *version, all versionShares, r *route) {
	for n, v := range k.versions {
		share := all[n]
		allowed := min(mostOfShare*share, 1-leastOfShare*(1-share))
		if r.hasQueueFor(v.tag) {
			allowed = share
		}
		var got float64
		switch chosen {
		case v:
			got = 1
		case nil:
			got = share
		}
		excess := v.excess.Add(int64((got - allowed) * excessUnit))
		if bounded := min(max(excess, -mostCredit*excessUnit), lastExcess*excessUnit); bounded != excess {
			v.excess.Store(bounded) // it may lose a concurrent request, which changes nothing at a bound
		}
	}
}
