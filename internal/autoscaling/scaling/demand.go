package scaling

import (
	"math"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

const (
	// demandUtilization is how busy the instances are at the demand size.
	demandUtilization = 0.8
	// One step multiplies the capacity by at most boundFactor, or by boundRise times the rise of the arrivals.
	boundFactor = 2
	boundRise   = 1.25
	// leastGrowth tells growth from noise: in a new size, and in the capacity that serves.
	leastGrowth = 1.2
	// A backlog shrinks if the responses are drainingBy times the arrivals.
	drainingBy = 1.1

	// Growth has paid if the responses rose by paidShare of it. That is judged once the queue has stood for trialFrom.
	// It has failed only after trialUntil, since new instances may have cold caches. Slower requests wait for that
	// long in any case: a dependency often recovers before the instances of another doubling would serve.
	paidShare  = 0.5
	trialFrom  = 10 * time.Second
	trialUntil = time.Minute
	// After growth that has not paid, nothing is added for futileFor, or until the queue has been gone for goneAfter.
	futileFor = 10 * time.Minute
	goneAfter = 30 * time.Second

	// A demand size holds for between shortestHold and longestHold. After that, each minute leaves keptEachMinute of it.
	shortestHold   = 10 * time.Minute
	longestHold    = 8 * time.Hour
	keptEachMinute = 0.9
)

// demand sizes a group from the queue in its balancers. While requests wait because all instances are full, each one is
// busy. So the responses a second, divided by the instances, are what one carries, whatever limits it.
//
//	none ── grant ──▶ on trial ── paid, or the queue is gone ──▶ held ── decayed ──▶ none
//	                     └── not paid ──▶ did not help ── mayRetry, or the queue is gone ──▶ held
type demand struct {
	gauge
	record autoscaling.DemandSize
	// rate is record.Rate, measured again while the instances launch.
	rate float64
	// granted are the arrivals that earlier steps of this overload were for. A further step must not count their
	// rise again.
	granted float64
	// draining is the capacity that the arrivals keep busy while the group works off a backlog. 0: it does not.
	draining float64
	// ignoresSlower is set if requests that have become slower are left to a latency rule's witness.
	ignoresSlower bool
	// awaitsCanary is set while new instances fail. The canary finds the size then, so no trial fails.
	awaitsCanary bool
	usualAtGrant float64
}

// restore continues from the decision of another leader, as if its queue had stood until now. The record's arrivals
// may be long past, so there is no size before the first sample.
func (d *demand) restore(now autoscaling.Time, record autoscaling.DemandSize) {
	d.record = record
	d.rate = record.Rate
	if record.IsOnTrial || record.DidNotHelp() || record.Backlog > 0 {
		d.stoodAt = now
	}
}

// step decides from the newest sample, if there is one, and lets time pass.
func (d *demand) step(now autoscaling.Time, f *Fleet) {
	d.expire(now)
	if !d.isFresh {
		return
	}
	d.isFresh = false
	m := d.measure()
	if !m.isEnough {
		return
	}
	d.draining = 0
	if m.isDraining() {
		d.draining = m.serving * m.arrivals / m.completed
	}
	if d.record.DidNotHelp() && !d.mayRetry(now, m, f) {
		return
	}
	d.forgetFailure()
	if d.hasGrown(m) {
		d.judge(now, m, f)
	} else if d.record.IsOnTrial {
		d.rate = m.completed / m.serving
	}
	mayGrow := !d.hasGrown(m) && !d.record.DidNotHelp()
	if mayGrow && d.hasLongWait() {
		d.grant(now, m, f)
	}
}

// expire ends what the queue or the time no longer supports.
func (d *demand) expire(now autoscaling.Time) {
	r := &d.record
	age := now.Sub(r.Time)
	isGone := !d.stoodWithin(goneAfter, now)
	if r.IsOnTrial && isGone {
		d.endTrial()
	}
	if r.Backlog > 0 && isGone {
		d.endBacklog()
	}
	if isGone {
		d.usual = max(d.usual, min(d.granted, d.recent))
		d.granted = 0
		d.draining = 0
		d.forgetFailure()
	}
	hasDecayed := age > 2*r.Hold && d.ceiling(now) < 1 && !r.DidNotHelp()
	wasForHang := isGone && d.rate == 0 // it says nothing about what an instance carries
	if hasDecayed || wasForHang {
		*r = autoscaling.DemandSize{}
	}
}

// mayRetry reports whether growth that has not paid gets another trial. A group that has kept those instances would
// double again each time, so it needs a sign that the cause has changed.
func (d *demand) mayRetry(now autoscaling.Time, m measurement, f *Fleet) bool {
	r := &d.record
	hasShrunk := m.serving <= max(leastGrowth*r.Size, float64(f.Min))
	completesMore := m.completed > leastGrowth*r.GrownCompleted
	hasChanged := hasShrunk || completesMore
	return now.Sub(r.Time) >= futileFor && hasChanged
}

func (d *demand) forgetFailure() {
	d.record.GrownTo = 0
	d.record.GrownCompleted = 0
}

// hasGrown reports whether instances serve that must prove their use before more are added.
func (d *demand) hasGrown(m measurement) bool {
	return d.record.IsOnTrial && m.serving >= leastGrowth*d.record.Serving
}

// judge ends the trial if the responses have risen with the capacity, or have had time to. It then keeps what helped.
func (d *demand) judge(now autoscaling.Time, m measurement, f *Fleet) {
	r := &d.record
	before := d.rate * r.Serving
	hasPaid := m.completed > before*(1+paidShare*(m.serving/r.Serving-1))
	isComplete := m.serving >= min(r.Size, float64(f.Desired))
	isDue := isComplete && d.stoodFor >= trialFrom && !r.IsSlower
	isOver := d.stoodFor >= trialUntil
	switch {
	case !isDue && !isOver:
	case hasPaid:
		d.endTrial()
	case d.awaitsCanary:
	case isOver && !d.last.Partial: // a silent node may have the missing responses
		d.endTrial()
		helped := r.Serving
		if m.completed > before {
			helped = m.completed / d.rate
		}
		r.Size = min(r.Size, helped)
		r.Backlog = 0
		r.Time = now
		r.GrownTo = m.serving
		r.GrownCompleted = m.completed
	}
}

func (d *demand) endTrial() {
	d.record.IsOnTrial = false
	d.record.Rate = d.rate
	d.granted = d.record.Arrivals
}

// grant sets the size that the measurement asks for, if that is clearly more. It does not wait for launches: the size is
// computed from the capacity that serves, so asking again adds nothing.
func (d *demand) grant(now autoscaling.Time, m measurement, f *Fleet) {
	forArrivals := d.growth(m)
	forBacklog := d.backlogGrowth(m, f)
	size := m.serving * max(forArrivals, forBacklog)
	was := d.record
	isSlower := was.IsSlower
	if d.known >= leastUsual {
		isSlower = d.isSlower(m)
	}
	mayBeSlower := isSlower || d.known < leastUsual
	isIgnored := mayBeSlower && d.ignoresSlower
	if isIgnored || size == 0 || size < leastGrowth*d.size(now) {
		return
	}
	d.record = autoscaling.DemandSize{
		Size: min(size, largestCapacity), Time: now, Hold: nextHold(&was, now),
		Arrivals: m.arrivals, Serving: m.serving, Rate: m.completed / m.serving, IsOnTrial: true,
		RaisedFrom: was.RaisedFrom, RaiseTime: was.RaiseTime, IsSlower: isSlower,
	}
	if forBacklog > forArrivals {
		d.record.Backlog = d.last.Queued
		d.usualAtGrant = d.usual
	}
	if size > float64(f.Desired) && !was.IsYoung(now) {
		d.record.RaisedFrom = f.Desired
		d.record.RaiseTime = now
	}
	d.rate = d.record.Rate
	d.recent = m.arrivals
}

// isSlower reports whether the group completes clearly less than usually arrives.
func (d *demand) isSlower(m measurement) bool { return m.completed < demandUtilization*d.usual }

// growth returns by how much the arrivals multiply the capacity, or 0. More requests are granted in one step. Slower
// requests get a doubling at most, since their cause may be a dependency that more instances would burden.
func (d *demand) growth(m measurement) float64 {
	if !m.isShort {
		return 0
	}
	if m.completed == 0 {
		return boundFactor
	}
	bound := float64(boundFactor)
	if d.known >= leastUsual || d.granted > 0 {
		bound = max(bound, boundRise*m.arrivals/max(d.usual, d.granted)) // infinite after an idle time
	}
	return min(m.arrivals/m.completed/demandUtilization, bound)
}

// nextHold doubles the hold if its end has brought the overload back.
func nextHold(was *autoscaling.DemandSize, now autoscaling.Time) time.Duration {
	switch age := now.Sub(was.Time); {
	case was.Size == 0 || age > 2*was.Hold:
		return shortestHold
	case age > was.Hold:
		return min(2*was.Hold, longestHold)
	}
	return was.Hold
}

// size returns the demand size before rounding; 0: there is none.
func (d *demand) size(now autoscaling.Time) float64 {
	if d.record.Backlog > 0 {
		return d.ceiling(now)
	}
	return min(d.ceiling(now), d.busy()/demandUtilization)
}

// ceiling returns what is left of the size that was granted.
func (d *demand) ceiling(now autoscaling.Time) float64 {
	overdue := now.Sub(d.record.Time) - d.record.Hold
	if d.record.Size == 0 || overdue <= 0 {
		return d.record.Size
	}
	return d.record.Size * math.Pow(keptEachMinute, overdue.Minutes())
}

// busy returns the capacity that the recent arrivals would keep busy all the time.
func (d *demand) busy() float64 {
	if d.recent == 0 {
		return 0
	}
	return d.recent / d.rate // infinite if nothing was completed
}

// explainedLoad returns the capacity that the arrivals keep busy, if the queue tells that better than a saturated metric:
// while its size is on trial, and while the backlog shrinks. Otherwise it is 0, because the recorded rate may be outdated.
func (d *demand) explainedLoad() float64 {
	if d.record.IsOnTrial {
		return d.busy()
	}
	return d.draining
}
