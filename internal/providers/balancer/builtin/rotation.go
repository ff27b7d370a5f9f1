package builtin

import "slices"

// maxSlots bounds a rotation; weights beyond it are rounded.
const maxSlots = 1 << 16

// rotation is a weighted round robin that is laid out in advance, so that a pick is one atomic step. Each target has as
// many slots as its weight, and each round visits all slots in an order of its own.
type rotation []*target

func newRotation(targets []*target, weights []int32) rotation {
	var r rotation
	for i, count := range slotCounts(weights) {
		r = append(r, slices.Repeat(targets[i:i+1], count)...)
	}
	return r
}

// slotCounts reduces the weights to their smallest integer ratio, within maxSlots. A missing weight counts as 1.
func slotCounts(weights []int32) []int {
	counts := make([]int, len(weights))
	divisor, sum := 0, 0
	for i, w := range weights {
		counts[i] = max(1, int(w))
		divisor = gcd(divisor, counts[i])
	}
	for i := range counts {
		counts[i] /= divisor
		sum += counts[i]
	}
	if sum > maxSlots {
		for i := range counts {
			counts[i] = max(1, int(float64(counts[i])*maxSlots/float64(sum)))
		}
	}
	return counts
}

func gcd(a, b int) int {
	for b != 0 {
		a, b = b, a%b
	}
	return a
}

// noLimits, as the limit of a pick, also ignores the targets' own limits.
const noLimits = -1

// pick returns the first target at or after the cursor that has the best rank of those not tried and is below its limit,
// and the number of turns before it. Unhealthy targets have a rank too, because this node's view of the targets must not
// stop all traffic. busy means that there would be a target without the limits. limit is the pool's; 0: it has none.
func (r rotation) pick(cursor uint64, tried []*target, limit int) (found *target, passed int, busy bool) {
	best := rankUnreachable + 1
	var full *target // the first of the best rank that serves its requests and has no place
	for i, slot := range turnsFrom(cursor, uint64(len(r))) {
		t := r[slot]
		if slices.Contains(tried, t) {
			continue
		}
		rank := t.rank()
		if rank < best {
			best, found = rank, nil
			full = nil
		}
		if rank != best || found != nil {
			continue
		}
		if full != nil && !t.takesOverflowOf(full) {
			continue
		}
		if limit != noLimits && !t.hasPlace(limit) {
			if full == nil && !t.gate.failsMost() {
				full = t
			}
			continue
		}
		if found, passed = t, i; rank == rankHealthy {
			break
		}
	}
	return found, passed, found == nil && best <= rankUnreachable
}

// from is pick without a limit.
func (r rotation) from(cursor uint64, tried []*target) *target {
	t, _, _ := r.pick(cursor, tried, noLimits)
	return t
}
