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
	// A load below dipShare of its average of five minutes is a dip, and below outageShare an outage.
	dipShare    = 0.7
	outageShare = 0.25
	// dipHold covers a dip of three minutes and the samples at its edges.
	dipHold = 3*time.Minute + 30*time.Second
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

// dip is a sudden fall of the load, as when a balancer or a dependency fails for a moment.
type dip struct {
	isLow bool
	from  float64          // the load before it
	until autoscaling.Time // the rule keeps the capacity for that load
}

// see starts the hold when the load falls. It reports whether the sample is of an outage, which teaches nothing.
func (d *dip) see(s sample, f *forecaster) (isOutage bool) {
	wasLow, average := d.isLow, f.a5
	if f.surge.since != autoscaling.Never { // the end of an incident is no dip
		average = f.surge.before.a5
	}
	d.isLow = s.load < dipShare*average && average-s.load > marginCapacity*s.unit
	if d.isLow && !wasLow {
		d.from, d.until = average, s.end.Add(dipHold)
	}
	return s.end < d.until && s.load < outageShare*d.from
}
