package autoscaling

import (
	"cmp"
	"slices"
	"testing"
	"time"
)

// memoryPhase is a time in which a group's instances use the same. Sizes are MiB.
type memoryPhase struct {
	lasts     time.Duration
	digest    string
	use, old  int64 // of the version's instances, and of those of earlier ones
	ceiling   int64
	newLeader bool
}

// playMemory returns each need that is written. It reads each 2 s in a short phase, and otherwise each minute.
func playMemory(phases []memoryPhase) (written []MemoryNeed) {
	var history MemoryHistory
	var need *MemoryNeed
	now := TimeOf(time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC))
	for _, p := range phases {
		if p.newLeader {
			history = MemoryHistory{}
		}
		step := time.Minute
		if p.lasts < step {
			step = 2 * time.Second
		}
		for end := now.Add(p.lasts); now < end; now = now.Add(step) {
			was := need
			history, need = history.Next(need, MemoryReading{
				Time: now, Provider: "docker", Digest: cmp.Or(p.digest, "v1"),
				Bytes: max(p.use, p.old) << 20, VersionBytes: p.use << 20, CeilingMiB: p.ceiling,
			})
			if need != was {
				written = append(written, *need)
			}
		}
	}
	return written
}

func TestTheNeedFollowsTheHighestUse(t *testing.T) {
	const hour, day = time.Hour, 24 * time.Hour
	type phases = []memoryPhase
	high := memoryPhase{lasts: hour, use: 1000}
	for name, c := range map[string]struct {
		phases   phases
		written  []int32
		firstDay int32
		grows    bool
	}{
		"no instance":      {phases: phases{{lasts: day}}},
		"just started":     {phases: phases{{lasts: 4 * time.Second, use: 2}}},
		"after the start":  {phases{{lasts: 4 * time.Second, use: 2}, {lasts: 4 * time.Second, use: 100}}, []int32{115}, 115, false},
		"steady":           {phases{{lasts: 20 * day, use: 100}}, []int32{115}, 115, false},
		"within a tenth":   {phases{high, {lasts: day, use: 1099}, {lasts: 20 * day, use: 901}}, []int32{1150}, 1150, false},
		"one peak":         {phases{high, {lasts: 2 * time.Second, use: 1100}, high}, []int32{1150, 1265}, 1265, false},
		"less for 6 days":  {phases{high, {lasts: 6 * day, use: 100}}, []int32{1150}, 1150, false},
		"less for a week":  {phases{high, {lasts: 8 * day, use: 100}, {lasts: 7 * day, use: 200}}, []int32{1150, 230}, 1150, false},
		"a weekly peak":    {slices.Repeat(phases{high, {lasts: 7*day - hour, use: 100}}, 4), []int32{1150}, 1150, false},
		"at size 0":        {phases{high, {lasts: 30 * day}, {lasts: 10 * time.Minute, use: 5}}, []int32{1150}, 1150, false},
		"seldom awake":     {phases{high, {lasts: time.Minute, use: 5, newLeader: true}, {lasts: 9 * day}, {lasts: time.Minute, use: 5}}, []int32{1150}, 1150, false},
		"a new leader":     {phases{high, {lasts: 6 * day, use: 100}, {lasts: 6 * day, use: 100, newLeader: true}}, []int32{1150}, 1150, false},
		"a leader's week":  {phases{high, {lasts: 7*day + hour, use: 100, newLeader: true}}, []int32{1150, 115}, 1150, false},
		"not yet deployed": {phases{high, {lasts: 2 * day, digest: "v2", old: 100}}, []int32{1150}, 1150, false},
		"inherited":        {phases{high, {lasts: 23 * hour, digest: "v2", use: 100}}, []int32{1150, 1150}, 1150, false},
		"a deploy's day": {
			phases{high, {lasts: hour, digest: "v2", use: 200, old: 1000}, {lasts: day, digest: "v2", use: 100}},
			[]int32{1150, 1150, 230}, 230, false,
		},
		"the same after a deploy": {
			phases{high, {lasts: 2 * day, digest: "v2", use: 1000}, {lasts: 3 * day, digest: "v2", use: 100}},
			[]int32{1150, 1150}, 1150, false,
		},
		"old instances stay": {phases{high, {lasts: 2 * day, digest: "v2", use: 100, old: 1000}}, []int32{1150, 1150}, 1150, false},
		"a new leader in a deploy's day": {
			phases{high, {lasts: hour, digest: "v2", use: 100}, {lasts: day + hour, digest: "v2", use: 100, newLeader: true}},
			[]int32{1150, 1150, 115}, 115, false,
		},
		"a new leader after the version's own peak": {
			phases{high, {lasts: 2 * day, use: 100, newLeader: true}}, []int32{1150}, 1150, false,
		},
		"deploys do not postpone the week": {
			append(phases{high, {lasts: hour, use: 100, newLeader: true}},
				slices.Repeat(phases{{lasts: 22 * hour, digest: "v2", use: 100}, {lasts: 22 * hour, use: 100}}, 4)...),
			append(slices.Repeat([]int32{1150}, 9), 115), 115, false,
		},
		"the largest host":  {phases{{lasts: day, use: 1000, ceiling: 1024}}, []int32{1024}, 1024, false},
		"a smaller host":    {phases{high, {lasts: hour, use: 1000, ceiling: 1100}}, []int32{1150, 1100}, 1100, false},
		"more on day one":   {phases{{lasts: hour, use: 100}, {lasts: 2 * day, use: 1000}}, []int32{115, 1150}, 1150, false},
		"a leak":            {phases{{lasts: 2 * day, use: 100}, {lasts: hour, use: 200}}, []int32{115, 230}, 115, true},
		"less than twice":   {phases{{lasts: 2 * day, use: 100}, {lasts: hour, use: 190}}, []int32{115, 219}, 115, false},
		"twice of a little": {phases{{lasts: 2 * day, use: 2}, {lasts: hour, use: 6}}, []int32{3, 7}, 3, false},
		"a leak and a deploy": {
			phases{{lasts: 2 * day, use: 100}, {lasts: hour, use: 200}, {lasts: hour, digest: "v2", use: 100}},
			[]int32{115, 230, 230}, 230, false,
		},
	} {
		t.Run(name, func(t *testing.T) {
			var written []int32
			var last MemoryNeed
			for _, last = range playMemory(c.phases) {
				written = append(written, last.MiB)
			}
			if !slices.Equal(written, c.written) || last.FirstDayMiB != c.firstDay || last.Grows() != c.grows {
				t.Errorf("written %v, want %v; the last is %+v, and grows: %t", written, c.written, last, last.Grows())
			}
		})
	}
}

func TestAMemoryReservationIsChecked(t *testing.T) {
	for _, c := range []struct {
		spec    GroupSpec
		isValid bool
	}{
		{GroupSpec{MemoryReservationMiB: 256}, true},
		{GroupSpec{MemoryReservationMiB: -1}, false},
		{GroupSpec{MemoryReservationMiB: 256, HostGroup: &HostGroup{}}, false},
	} {
		if err := checkMemoryReservation(&c.spec); (err == nil) != c.isValid {
			t.Errorf("%d MiB: %v", c.spec.MemoryReservationMiB, err)
		}
	}
}
