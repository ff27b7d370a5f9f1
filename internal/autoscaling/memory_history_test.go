package autoscaling

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/fxamacker/cbor/v2"
)

// memoryPhase is a time in which a group's instances use the same. Sizes are MiB.
type memoryPhase struct {
	lasts     time.Duration
	digest    string
	use, old  int64 // of the version's instances, and of those of earlier ones
	ceiling   int64
	newLeader bool
}

// playMemory returns the need of the launched version after each write. It reads each 2 s in a short phase, and otherwise each
// minute. The old instances are those of v1.
func playMemory(phases []memoryPhase) (written []MemoryNeed) {
	history := MemoryHistory{}
	var needs []MemoryNeed
	now := TimeOf(time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC))
	for _, p := range phases {
		if p.newLeader {
			history = MemoryHistory{}
		}
		step := time.Minute
		if p.lasts < step {
			step = 2 * time.Second
		}
		reading := MemoryReading{Provider: "docker", Digest: cmp.Or(p.digest, "v1"), CeilingMiB: p.ceiling}
		reading.Bytes = map[string]int64{"v1": p.old << 20}
		reading.Bytes[reading.Digest] = p.use << 20
		for end := now.Add(p.lasts); now < end; now = now.Add(step) {
			was := needs
			reading.Time = now
			needs = history.Next(needs, reading)
			if !slices.Equal(needs, was) {
				written = append(written, needs[0])
			}
		}
	}
	return written
}

// deploys returns the phase n times, each with a new version.
func deploys(n int, p memoryPhase) (phases []memoryPhase) {
	for version := range n {
		p.digest = fmt.Sprint("v", version+2)
		phases = append(phases, p)
	}
	return phases
}

// Release 0.8.0 stored one need for all versions of a group.
func TestTheOnlyNeedOfAnOlderGroupStaysWhole(t *testing.T) {
	record, err := cbor.Marshal(map[int]any{113: map[int]any{1: 920, 2: 2000, 3: "docker", 4: "v2", 5: 1000, 6: 460}})
	if err != nil {
		t.Fatal(err)
	}
	var g Group
	if err := cbor.Unmarshal(record, &g); err != nil {
		t.Fatal(err)
	}
	want := MemoryNeed{MiB: 920, Time: 2000, Provider: "docker", Digest: "v2", DeployTime: 1000, FirstDayMiB: 460}
	for _, digest := range []string{"v1", "v2"} {
		if got := g.MemoryNeedFor(digest); got == nil || *got != want {
			t.Errorf("%s needs %+v, want %+v", digest, got, want)
		}
	}
	later := want.Time.Add(48 * time.Hour)
	reading := MemoryReading{Time: later, Provider: "docker", Digest: "v2", Bytes: map[string]int64{"v2": 100 << 20}}
	if needs := (MemoryHistory{}).Next(g.MemoryNeeds(), reading); !slices.Equal(needs, []MemoryNeed{want}) {
		t.Errorf("the first reading leaves %+v", needs)
	}
}

// Until a canary is promoted, its group launches the old version.
func TestACanaryThatLeaksRaisesOnlyItsOwnNeed(t *testing.T) {
	stored := []MemoryNeed{{MiB: 115, Digest: "v1", FirstDayMiB: 115}}
	needs := MemoryHistory{}.Next(stored, MemoryReading{Time: 1, Digest: "v1", Bytes: map[string]int64{"v1": 100 << 20, "v2": 800 << 20}})
	if len(needs) != 2 || needs[0] != stored[0] || needs[1].Digest != "v2" || needs[1].MiB != 920 {
		t.Errorf("the needs are %+v", needs)
	}
}

func TestMoreRunningVersionsThanAreKeptWriteOnce(t *testing.T) {
	reading := MemoryReading{Time: 1, Digest: "v1", Bytes: map[string]int64{}}
	for n := range 2 * maxNeeds {
		reading.Bytes[fmt.Sprint("v", n)] = 100 << 20
	}
	history := MemoryHistory{}
	first := history.Next([]MemoryNeed{{MiB: 115, Digest: "v1", FirstDayMiB: 115}}, reading)
	reading.Time++
	if second := history.Next(first, reading); !slices.Equal(first, second) {
		t.Errorf("%+v have become %+v", first, second)
	}
}

func TestEachVersionCountsWithItsOwnNeed(t *testing.T) {
	stored := []MemoryNeed{{MiB: 115, Provider: "docker", Digest: "v1", FirstDayMiB: 115}}
	reading := MemoryReading{Time: 1, Digest: "v2", Bytes: map[string]int64{"v1": 200 << 20, "v2": 800 << 20}}
	needs := MemoryHistory{}.Next(stored, reading)
	var g Group
	g.MemoryNeed = &needs[0]
	g.EarlierNeeds = needs[1:]
	for digest, want := range map[string]int32{"v1": 230, "v2": 920, "v3": 920} {
		if got := g.MemoryNeedFor(digest).MiB; got != want {
			t.Errorf("%s needs %d MiB, want %d", digest, got, want)
		}
	}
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
		"old instances stay": {phases{high, {lasts: 2 * day, digest: "v2", use: 100, old: 1000}}, []int32{1150, 1150, 115}, 115, false},
		"a leak is rolled back": {
			phases{{lasts: hour, use: 100}, {lasts: hour, digest: "v2", use: 800, old: 100}, {lasts: day, use: 100}},
			[]int32{115, 920, 115}, 115, false,
		},
		"a rollback at size 0, and the next version": {
			phases{{lasts: hour, use: 100}, {lasts: hour, digest: "v2", use: 800}, {lasts: hour}, {lasts: hour, digest: "v3", use: 50}},
			[]int32{115, 920, 115, 115}, 115, false,
		},
		"the leak is deployed again": {
			phases{{lasts: hour, use: 100}, {lasts: hour, digest: "v2", use: 800}, {lasts: hour}, {lasts: hour, digest: "v2", use: 50}},
			[]int32{115, 920, 115, 920}, 920, false,
		},
		"a rollback beyond the last five versions inherits": {
			slices.Concat(phases{{lasts: hour, use: 100}}, deploys(5, memoryPhase{lasts: hour, use: 800}), phases{{lasts: hour, use: 100}}),
			append([]int32{115}, slices.Repeat([]int32{920}, 6)...), 920, false,
		},
		"a new leader in a deploy's day": {
			phases{high, {lasts: hour, digest: "v2", use: 100}, {lasts: day + hour, digest: "v2", use: 100, newLeader: true}},
			[]int32{1150, 1150, 115}, 115, false,
		},
		"a new leader after the version's own peak": {
			phases{high, {lasts: 2 * day, use: 100, newLeader: true}}, []int32{1150}, 1150, false,
		},
		"deploys do not postpone the week": {
			append(phases{high, {lasts: hour, use: 100, newLeader: true}}, deploys(8, memoryPhase{lasts: 22 * hour, use: 100})...),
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
