package scaling

import (
	"iter"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// When a balancer or a dependency fails, a group's load falls suddenly, and is likely to return as suddenly. A target tracking
// rule that scaled in meanwhile would then be short of instances. So a cautious rule (see isCautious) holds the capacity for
// the earlier load during dipHold after such a fall, which is called a dip. A dip that is also far below the usual load, the
// mean at that time of day in the last week, is an outage, and is held for up to outageHold.

const (
	// A load below dipShare of its five-minute average is a dip. The forecaster skips samples below deepShare of the earlier
	// load.
	dipShare  = 0.7
	deepShare = 0.25
	// dipHold covers a dip of three minutes and the samples at its edges.
	dipHold = 3*time.Minute + 30*time.Second
	// A dip is an outage while its load is below outageShare of both the load before it and the usual one.
	outageShare = 0.5
	// outageHold is how long after its start an outage becomes the new load.
	outageHold = time.Hour
)

// dip is the state of one rule's latest dip.
type dip struct {
	isLow    bool
	isOutage bool             // the dip has been an outage at some sample
	from     float64          // the load before it
	since    autoscaling.Time // its start
	until    autoscaling.Time // the end of the hold
}

// see takes the next sample. It starts the hold when the load falls, and prolongs it in an outage if mayProlong is set. It
// reports whether the forecaster should skip the sample, so that it does not learn the dip as normal load.
func (d *dip) see(s sample, f *forecaster, mayProlong bool) (isIgnored bool) {
	if s.end < d.since { // it was restored from before time was set back
		*d = dip{}
	}
	wasLow, average := d.isLow, f.a5
	if f.surge.since != autoscaling.Never { // compare with the load before the spike, whose end is no dip
		average = f.surge.before.a5
	}
	d.isLow = s.load < dipShare*average && average-s.load > marginCapacity*s.unit
	isHeldOutage := d.isOutage && s.end < d.until // another fall does not start its hour again
	if d.isLow && !wasLow && !isHeldOutage {
		*d = dip{isLow: true, from: average, since: s.end, until: s.end.Add(dipHold)}
	}
	switch {
	case s.end >= d.until:
		d.isOutage = d.isOutage && d.isLow
		return false
	case mayProlong && d.showsOutage(s, &f.days):
		d.isOutage = true
		d.until = d.since.Add(outageHold)
		return true
	}
	d.until = min(d.until, s.end.Add(dipHold)) // the load may return in waves
	return s.load < deepShare*d.from
}

// showsOutage reports whether the sample is low enough for an outage. The profile has one mean for every five minutes, which
// may still include the load before a fall. So the usual load is read dipHold ahead, and a daily fall is no outage.
func (d *dip) showsOutage(s sample, days *Profile) bool {
	usual, isKnown := days.meanLoad(slotOf(s.end.Add(dipHold)))
	return isKnown && s.load < outageShare*min(d.from, usual)
}

// outage returns what another Scaler, as on a new leader, needs to continue the hold. It is still returned after the hold, until
// the averages have followed the load. Otherwise that Scaler would take the same fall for a new dip.
func (d *dip) outage() autoscaling.Outage {
	if !d.isOutage {
		return autoscaling.Outage{}
	}
	return autoscaling.Outage{Since: d.since, Load: d.from}
}

// restore continues from the outage of another Scaler, which may be zero.
func (d *dip) restore(o autoscaling.Outage) {
	if o.Since != autoscaling.Never {
		*d = dip{isLow: true, isOutage: true, from: o.Load, since: o.Since, until: o.Since.Add(outageHold)}
	}
}

// Outages returns the rules that held capacity for an outage at the last Step, or will at the first.
func (s *Scaler) Outages() iter.Seq2[*autoscaling.Rule, autoscaling.Outage] {
	return func(yield func(*autoscaling.Rule, autoscaling.Outage) bool) {
		for _, r := range s.rules {
			d := &r.tracking.dip
			if d.isOutage && s.now < d.until && !yield(r.rule, d.outage()) {
				return
			}
		}
	}
}

// EndOutage ends the rule's hold, because a person has chosen a size.
func (s *Scaler) EndOutage(rule *autoscaling.Rule) {
	t := &s.stateOf(rule).tracking
	t.dip.until = autoscaling.Never
	t.forDip = 0
}
