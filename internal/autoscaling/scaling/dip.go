package scaling

import (
	"iter"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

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

// dip tracks a sudden fall of the load, as when a balancer or a dependency fails. The load is likely to return, so the rule holds
// the capacity for the earlier load: for dipHold, or for up to outageHold if the dip is an outage.
type dip struct {
	isLow    bool
	isOutage bool             // it was one at some time
	from     float64          // the load before it
	since    autoscaling.Time // its start
	until    autoscaling.Time // the rule keeps the capacity for that load
}

// see takes the next sample. It starts the hold when the load falls, and prolongs it in an outage if mayProlong is set. It
// reports whether the forecaster should skip the sample, so that it does not learn the dip as normal load.
func (d *dip) see(s sample, f *forecaster, mayProlong bool) (isIgnored bool) {
	if s.end < d.since { // it was restored from before time was set back
		*d = dip{}
	}
	wasLow, average := d.isLow, f.a5
	if f.surge.since != autoscaling.Never { // the end of an incident is no dip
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

// showsOutage takes the usual load from dipHold ahead, so that a fall which comes each day is no outage even if its slot
// began before it.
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
