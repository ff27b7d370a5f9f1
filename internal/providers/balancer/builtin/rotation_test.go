package builtin

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestRotationKeepsTheWeights(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		weights := rapid.SliceOfN(rapid.Int32Range(-1, 50), 1, 20).Draw(t, "weights")
		targets := make([]*target, len(weights))
		for i := range targets {
			targets[i] = &target{}
			targets[i].admitted.Store(true)
		}
		r := newRotation(targets, weights)
		picks := make(map[*target]int)
		for cursor := range uint64(2 * len(r)) {
			picks[r.from(1+cursor, nil)]++
		}
		for i, a := range targets {
			if picks[a] == 0 {
				t.Fatalf("target %d of weight %d is never picked", i, weights[i])
			}
			for j, b := range targets { // shares stand as weights do
				if picks[a]*int(max(1, weights[j])) != picks[b]*int(max(1, weights[i])) {
					t.Fatalf("weights %d and %d picked %d and %d times", weights[i], weights[j], picks[a], picks[b])
				}
			}
		}
	})
}

func TestRotationIsBounded(t *testing.T) {
	targets := []*target{{}, {}, {}}
	if r := newRotation(targets, []int32{1 << 30, 1<<30 - 1, 1}); len(r) > maxSlots+len(targets) {
		t.Errorf("%d slots", len(r))
	}
	if newRotation(nil, nil).from(1, nil) != nil {
		t.Error("a target out of nothing")
	}
}

func admittedRotation(weights ...int32) (rotation, []*target) {
	targets := make([]*target, len(weights))
	for i := range targets {
		targets[i] = &target{}
		targets[i].admitted.Store(true)
	}
	return newRotation(targets, weights), targets
}

// A client asks for the same paths again and again. Whichever of them fails, each target gets its share of that one.
func TestRotationDoesNotSortACycleOfRequests(t *testing.T) {
	const cycles = 2000
	for _, weights := range [][]int32{{1, 1}, {1, 1, 1}, {1, 1, 1, 1}, {3, 1}, {50, 51}, {255, 256}, slices.Repeat([]int32{1}, 16)} {
		r, targets := admittedRotation(weights...)
		for _, paths := range []uint64{2, 3, 4, 8, 16, uint64(len(r))} {
			picks := map[*target]float64{}
			for cycle := range uint64(cycles) {
				picks[r.from(cycle*paths, nil)]++
			}
			for i, one := range targets {
				want := cycles * float64(weights[i]) / float64(len(r))
				if math.Abs(picks[one]-want) > 4*math.Sqrt(want) {
					t.Errorf("weights %v, %d paths: target %d has %v of the first, want about %.0f", weights, paths, i, picks[one], want)
				}
			}
		}
	}
}

// A round can be as long as a canary's wait, so its own order must not sort either.
func TestALongRoundDoesNotSortACycleOfRequests(t *testing.T) {
	r, targets := admittedRotation(127, 129)
	for round := range uint64(500) {
		picks := 0
		for turn := uint64(1); turn < 256; turn += 2 {
			if r.from(256*round+turn, nil) == targets[0] {
				picks++
			}
		}
		if picks < 40 || picks > 88 {
			t.Errorf("round %d: a target has %d of 128 even turns", round, picks)
		}
	}
}

func TestRotationFindsTheLastTargetFromEachTurn(t *testing.T) {
	r, targets := admittedRotation(1, 2, 3, 1, 1)
	for cursor := range uint64(500) {
		if r.from(cursor, targets[1:]) != targets[0] {
			t.Fatalf("not from turn %d", cursor)
		}
	}
}

func BenchmarkPick(b *testing.B) {
	for _, size := range []int{1, 3, 100} {
		r, targets := admittedRotation(slices.Repeat([]int32{1}, size)...)
		for _, isDown := range []bool{false, true} {
			b.Run(fmt.Sprintf("targets=%d/down=%v", size, isDown), func(b *testing.B) {
				for _, t := range targets {
					t.down.Store(isDown)
				}
				for cursor := uint64(0); b.Loop(); cursor++ {
					r.from(cursor, nil)
				}
			})
		}
	}
}
