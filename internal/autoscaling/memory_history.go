package autoscaling

import "time"

const (
	// needMarginPercent is what a need has on top of the highest use.
	needMarginPercent = 15
	// firstNeedDelay is how long a group is measured before its first need: a program that has just started uses little.
	firstNeedDelay = 5 * time.Second
	// needPeriod is how long a peak counts, and deployPeriod how long that of an earlier version does.
	needPeriod   = 7 * 24 * time.Hour
	deployPeriod = 24 * time.Hour
	// leastObserved is how long instances must have run in a period, or its peak says too little to lower a need.
	leastObserved = time.Hour
	// longestReadingGap is the most that one reading adds to that time.
	longestReadingGap = time.Minute
)

// MemoryReading is one measurement of a group's instances.
type MemoryReading struct {
	Time Time
	// Provider and Digest are those of the version that the group launches.
	Provider string
	Digest   string
	// Bytes is the highest use of any instance, and VersionBytes that of an instance of this version; 0: none runs.
	Bytes        int64
	VersionBytes int64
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

// MemoryHistory is what one leader has measured of a group. It is not stored. A new leader begins with the zero value,
// and so lowers a need only after it has seen a whole period itself.
type MemoryHistory struct {
	all    memoryPeak // of all instances, since the need last changed or was confirmed
	deploy memoryPeak // of the instances of a version that has inherited its need
}

// Next returns the history with the reading, and the need that follows. That is stored itself if nothing is to be
// written. A group without a need has nil.
func (h MemoryHistory) Next(stored *MemoryNeed, r MemoryReading) (MemoryHistory, *MemoryNeed) {
	if r.Bytes == 0 {
		return h, stored
	}
	h.all = h.all.with(r.Bytes, r.Time)
	if stored == nil {
		return h, h.firstNeed(r)
	}
	need := *stored
	h.deploy = followDeploy(h.deploy, &need, r)
	endsFirstDay := h.deploy.covers(deployPeriod)
	endsPeriod := h.all.covers(needPeriod)

	highest := r.needFor(h.all.bytes)
	sinceDeploy := r.needFor(max(h.deploy.bytes, r.Bytes)) // instances of earlier versions may still run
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
		h.all = memoryPeak{}.with(r.Bytes, r.Time)
	}
	if endsFirstDay {
		h.deploy = memoryPeak{}
		need.FirstDayMiB = min(need.FirstDayMiB, need.MiB)
	}
	if need.isInFirstDay(r.Time) {
		need.FirstDayMiB = need.MiB
	}
	if need == *stored {
		return h, stored
	}
	return h, new(need)
}

func (h MemoryHistory) firstNeed(r MemoryReading) *MemoryNeed {
	if h.all.observed < firstNeedDelay {
		return nil
	}
	mib := r.needFor(h.all.bytes)
	return &MemoryNeed{MiB: mib, Time: r.Time, Provider: r.Provider, Digest: r.Digest, DeployTime: r.Time, FirstDayMiB: mib}
}

// followDeploy notes a new version in the need, and returns that version's peak while its first day is measured.
func followDeploy(peak memoryPeak, need *MemoryNeed, r MemoryReading) memoryPeak {
	if r.VersionBytes > 0 && need.Digest != r.Digest {
		need.Digest = r.Digest
		need.DeployTime = r.Time
		peak = memoryPeak{}
	}
	isInherited := need.Time < need.DeployTime && need.isInFirstDay(r.Time)
	if peak.bytes == 0 && !isInherited {
		return peak
	}
	return peak.with(r.VersionBytes, r.Time)
}

func isTenthAbove(mib, need int32) bool { return 10*int64(mib) >= 11*int64(need) }
func isTenthBelow(mib, need int32) bool { return 10*int64(mib) <= 9*int64(need) }
