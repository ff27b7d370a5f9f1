package heap

import (
	"testing"
	"time"
)

func TestHeapGrowsWithTheRateOfAllocation(t *testing.T) {
	const mega, giga = 1 << 20, 1 << 30
	for name, c := range map[string]struct {
		before, live, allocated uint64
		since                   time.Duration
		growth                  uint64
	}{
		"small state":          {10 * mega, 10 * mega, 500 * mega, time.Second, minGrowth},
		"large state, busy":    {giga, giga, giga, time.Second, giga},
		"large state, calmer":  {giga, giga, 200 * mega, 10 * time.Second, 400 * mega},
		"large state, at rest": {giga, giga, 10 * mega, 2 * time.Minute, minGrowth},
		"no time has passed":   {giga, giga, mega, 0, giga},
		"restore":              {100 * mega, 200 * mega, 130 * mega, time.Second, 600 * mega},
		"at rest, measuring":   {giga, giga + 100*mega, 130 * mega, time.Minute, minGrowth},
		"removal":              {giga, 500 * mega, 500 * mega, time.Second, 500 * mega},
	} {
		last := &collection{time: time.Now(), live: c.before}
		now := &collection{time: last.time.Add(c.since), live: c.live, allocated: c.allocated}
		if growth := now.growthSince(last); growth != c.growth {
			t.Errorf("%s: the heap may grow by %d MiB, want %d", name, growth/mega, c.growth/mega)
		}
	}
}

func TestTheHeapGrowsLessNearTheLimitOfMemory(t *testing.T) {
	for live, want := range map[uint64]uint64{12: 500, 300: 212, 480: 120, 800: 200} {
		if got := (&collection{live: live, memory: 768}).headroom(); got != want {
			t.Errorf("%d may grow by %d, want %d", live, got, want)
		}
	}
}
