package plan_test

import (
	"flag"
	"iter"
	"slices"
	"time"

	"github.com/asctl/as/test/tier"
)

var (
	newPercent = flag.Uint64("sim.new", 0, "the percentage of its new seeds that each simulation runs, in place of its fixed ones")
	searchTime = flag.Duration("sim.time", 0, "for how long each simulation goes on with further new seeds")
)

// seedCounts says how many seeds a simulation runs.
type seedCounts struct {
	fixed uint64 // in CI
	new   uint64 // in soak; they take about 25 s
}

// seedsOf returns the seeds of a simulation: the fixed ones from 1, and those that have failed once. With -sim.seed it
// returns that seed, and with -sim.new or -sim.time new seeds.
func seedsOf(counts seedCounts, failed ...uint64) iter.Seq[uint64] {
	if *seedFlag != 0 {
		return slices.Values([]uint64{*seedFlag})
	}
	if !hasFixedSeeds() {
		return newSeeds(counts.new * *newPercent / 100)
	}
	seeds := slices.Clone(failed)
	for n := range counts.fixed {
		seeds = append(seeds, n+1)
	}
	slices.Sort(seeds)
	return slices.Values(slices.Compact(seeds))
}

// newSeeds yields count seeds however long they take, so that the run after a failure reaches the seed that failed. It
// yields at least two, since odd and even ones differ in most simulations.
func newSeeds(count uint64) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		first := tier.FirstNewSeed()
		end := time.Now().Add(*searchTime)
		for seed := first; seed < first+max(count, 2) || time.Now().Before(end); seed++ {
			if !yield(seed) {
				return
			}
		}
	}
}

// hasFixedSeeds reports whether the seeds are those that are known to reach each kind of event.
func hasFixedSeeds() bool { return *seedFlag == 0 && *newPercent == 0 && *searchTime == 0 }
