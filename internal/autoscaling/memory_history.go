package autoscaling

import (
	"maps"
	"slices"
	"time"
)

const (
	// needMarginPercent is what a need has on top of the highest use.
	needMarginPercent = 15
	// MeasurementTime is how long an instance is measured before that says anything: a program that has just started, or has
	// just got work, uses little.
	MeasurementTime = 5 * time.Second
	// needPeriod is how long a peak counts, and deployPeriod how long an inherited one does.
	needPeriod   = 7 * 24 * time.Hour
	deployPeriod = 24 * time.Hour
	// leastObserved is how long instances must have run in a period, or its peak says too little to lower a need.
	leastObserved = time.Hour
	// longestReadingGap is the most that one reading adds to that time.
	longestReadingGap = time.Minute
	// maxNeeds is the number of versions whose needs a group keeps, unless more run.
	maxNeeds = 5
)

// MemoryReading is one measurement of a group's instances.
type MemoryReading struct {
	Time Time
	// Provider and Digest are those of the version that the group launches.
	Provider string
	Digest   string
	// Bytes has the highest use of an instance, by the digest of its version.
	Bytes map[string]int64
	// CeilingMiB is what the largest host has; 0: unlimited.
	CeilingMiB int64
}

// needFor returns the need for a use.
func (r MemoryReading) needFor(bytes int64) int32 {
	const perMiB = 100 << 20
	mib := min((bytes*(100+needMarginPercent)+perMiB-1)/perMiB, 1<<30)
	if r.CeilingMiB > 0 {
		mib = min(mib, r.CeilingMiB)
	}
	return int32(mib)
}

// memoryPeak is the highest use in a period. Its zero value is a period that has not begun.
type memoryPeak struct {
	bytes       int64
	first, last Time
	observed    time.Duration // without the times in which no instance ran
}

func (p memoryPeak) with(bytes int64, now Time) memoryPeak {
	switch {
	case bytes == 0:
		return p
	case p.bytes == 0:
		return memoryPeak{bytes: bytes, first: now, last: now}
	}
	p.bytes = max(p.bytes, bytes)
	p.observed += min(max(now.Sub(p.last), 0), longestReadingGap)
	p.last = now
	return p
}

func (p memoryPeak) covers(period time.Duration) bool {
	return p.last.Sub(p.first) >= period && p.observed >= leastObserved
}

// MemoryHistory is what one leader has measured of the versions of a group, by digest. It is not stored. A new leader begins
// with an empty one, and so lowers a need only after it has seen a whole period itself.
type MemoryHistory map[string]versionHistory

type versionHistory struct {
	all    memoryPeak // since the need last changed or was confirmed, also under the versions that it was inherited from
	deploy memoryPeak // of the version's own instances, while its need is inherited
}

// Next adds the reading, and returns the needs that follow from the stored ones, in the order of Group.MemoryNeeds.
func (h MemoryHistory) Next(stored []MemoryNeed, r MemoryReading) []MemoryNeed {
	if len(stored) == 0 {
		return h.firstNeed(r)
	}
	needs := h.followDeploy(slices.Clone(stored), r)
	for n, need := range needs {
		if bytes := r.Bytes[need.Digest]; bytes > 0 {
			h[need.Digest], needs[n] = h[need.Digest].next(need, bytes, r)
		}
	}
	maps.DeleteFunc(h, func(digest string, _ versionHistory) bool { return indexOfNeed(needs, digest) < 0 })
	return needs
}

func (h MemoryHistory) firstNeed(r MemoryReading) []MemoryNeed {
	all := h[r.Digest].all
	for _, used := range r.Bytes {
		all = all.with(used, r.Time)
	}
	h[r.Digest] = versionHistory{all: all}
	if all.observed < MeasurementTime {
		return nil
	}
	mib := r.needFor(all.bytes)
	return []MemoryNeed{{MiB: mib, Time: r.Time, Provider: r.Provider, Digest: r.Digest, DeployTime: r.Time, FirstDayMiB: mib}}
}

// followDeploy gives each version that is measured for the first time, also as a canary, a copy of its predecessor's need. It
// puts that of the version that the group launches first, and drops the oldest of those that do not run.
func (h MemoryHistory) followDeploy(needs []MemoryNeed, r MemoryReading) []MemoryNeed {
	for _, digest := range slices.Sorted(maps.Keys(r.Bytes)) {
		if r.Bytes[digest] > 0 && indexOfNeed(needs, digest) < 0 {
			inherited := needs[0]
			h[digest] = versionHistory{all: h[inherited.Digest].all}
			inherited.Digest = digest
			inherited.DeployTime = r.Time
			needs = slices.Insert(needs, 1, inherited)
		}
	}
	if at := indexOfNeed(needs, r.Digest); at > 0 {
		needs = slices.Concat(needs[at:at+1], needs[:at], needs[at+1:])
	}
	return slices.DeleteFunc(slices.Clone(needs), func(n MemoryNeed) bool {
		return indexOfNeed(needs, n.Digest) >= maxNeeds && r.Bytes[n.Digest] == 0
	})
}

// next returns the history and the need of a version of which an instance uses the bytes.
func (h versionHistory) next(stored MemoryNeed, bytes int64, r MemoryReading) (versionHistory, MemoryNeed) {
	need := stored
	h.all = h.all.with(bytes, r.Time)
	isInherited := need.Time < need.DeployTime && need.isInFirstDay(r.Time)
	if isInherited || h.deploy.bytes > 0 {
		h.deploy = h.deploy.with(bytes, r.Time)
	}
	endsFirstDay := h.deploy.covers(deployPeriod)
	endsPeriod := h.all.covers(needPeriod)

	highest := r.needFor(h.all.bytes)
	sinceDeploy := r.needFor(h.deploy.bytes)
	switch {
	case isTenthAbove(highest, need.MiB):
		need.MiB = highest
	case endsFirstDay && isTenthBelow(sinceDeploy, need.MiB):
		need.MiB = sinceDeploy
	case endsPeriod && isTenthBelow(highest, need.MiB):
		need.MiB = highest
	case r.CeilingMiB > 0 && int64(need.MiB) > r.CeilingMiB:
		need.MiB = int32(r.CeilingMiB)
	}

	hasMoved := need.MiB != stored.MiB
	if hasMoved {
		need.Time = r.Time
	}
	if hasMoved || endsPeriod {
		h.all = memoryPeak{}.with(bytes, r.Time)
	}
	if endsFirstDay {
		h.deploy = memoryPeak{}
		need.FirstDayMiB = min(need.FirstDayMiB, need.MiB)
	}
	if need.isInFirstDay(r.Time) {
		need.FirstDayMiB = need.MiB
	}
	return h, need
}

func isTenthAbove(mib, need int32) bool { return 10*int64(mib) >= 11*int64(need) }
func isTenthBelow(mib, need int32) bool { return 10*int64(mib) <= 9*int64(need) }
