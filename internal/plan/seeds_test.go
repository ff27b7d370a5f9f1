package plan_test

import (
	"flag"
	"iter"
	"slices"
	"time"

	"github.com/asctl/as/test/tier"
)

var searchTime = flag.Duration("sim.time", 0, "for how long each simulation starts new seeds, in place of its fixed ones")

// seedsOf returns the seeds of a simulation: 1 to count, and those that have failed once. With -sim.seed it returns
// that seed, and with -sim.time new seeds until the time is over.
func seedsOf(count uint64, failed ...uint64) iter.Seq[uint64] {
	if *seedFlag != 0 {
		return slices.Values([]uint64{*seedFlag})
	}
	if *searchTime > 0 {
		return newSeeds
	}
	seeds := slices.Clone(failed)
	for n := range count {
		seeds = append(seeds, n+1)
	}
	slices.Sort(seeds)
	return slices.Values(slices.Compact(seeds))
}

// newSeeds yields at least two seeds, since odd and even ones differ in most simulations.
func newSeeds(yield func(uint64) bool) {
	first := tier.FirstNewSeed()
	end := time.Now().Add(*searchTime)
	for seed := first; seed < first+2 || time.Now().Before(end); seed++ {
		if !yield(seed) {
			return
		}
	}
}

// hasFixedSeeds reports whether the seeds are those that are known to reach each kind of event.
func hasFixedSeeds() bool { return *seedFlag == 0 && *searchTime == 0 }
