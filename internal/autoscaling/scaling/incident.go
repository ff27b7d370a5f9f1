package scaling

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

const (
	// A load of spikeFactor times what the group carries may be a wrong sample.
	spikeFactor = 3
	// Saturation is lasting once it has outlasted a launch by lastingAfter.
	lastingAfter = 2 * time.Minute
	// A surge is real if its load is still there after surgeProbation of sound samples.
	surgeProbation = 5 * time.Minute
	// An incident recurs if there was one a day before, give or take recurrenceSlack.
	recurrenceSlack = 10 * time.Minute
)

// surge is a time in which the load exceeds what the group carried. The rule follows it and learns from it, but stores
// nothing until it knows whether the surge was an incident.
type surge struct {
	since, until  autoscaling.Time // Never: there is no surge
	carried, peak float64
	isSuspect     bool
	before        model // to return to, with the profile up to newestSlot
	newestSlot    int64
}

// screen follows surges, and takes back what was learned in an incident: a spike or lasting saturation whose load
// vanishes. It reports whether the forecaster may learn from the sample.
func (f *forecaster) screen(s sample, carried float64, isSaturated bool, fleet *Fleet) (isSound bool) {
	u := &f.surge
	isAbsurd := s.load > min(absurdExcess*max(s.unit*float64(fleet.Max), carried), largestLoad)
	if u.since == autoscaling.Never {
		if !isSaturated && !isAbsurd && s.load <= spikeFactor*carried {
			return true
		}
		*u = surge{since: s.end, until: s.end.Add(surgeProbation), carried: carried}
		u.before, u.newestSlot = f.model, f.days.newest
	}
	isLasting := isSaturated && s.end.Sub(u.since) > fleet.LaunchTime+lastingAfter
	u.peak = max(u.peak, s.load)
	u.isSuspect = u.isSuspect || isLasting || s.load > spikeFactor*u.carried
	switch {
	case isSaturated || isAbsurd:
		u.until = s.end.Add(surgeProbation)
	case s.load <= u.carried:
		f.endSurge(u.isSuspect)
	case s.end >= u.until:
		f.endSurge(u.isSuspect && s.load < u.peak/spikeFactor)
	}
	return !isLasting && !isAbsurd
}

// endSurge forgets an incident, unless it recurs: what comes at the same time each day is load.
func (f *forecaster) endSurge(wasIncident bool) {
	if wasIncident {
		yesterday := startOf(f.days.daysBefore(slotOf(f.surge.since), 1))
		from, to := yesterday.Add(-recurrenceSlack), yesterday.Add(autoscaling.Slot+recurrenceSlack)
		expired, _ := slices.BinarySearch(f.incidents, from)
		f.incidents = append(f.incidents[expired:], f.surge.since)
		if recurs := f.incidents[0] < to; !recurs {
			f.model, f.pending, f.oldest = f.surge.before, f.pending[:0], 0
			f.days.moveTo(f.surge.newestSlot)
		}
	}
	f.surge.since = autoscaling.Never
}
