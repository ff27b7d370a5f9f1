package days

import (
	"slices"
	"time"
)

// steps are what people do and what happens to them. A step that is listed twice is twice as likely.
var steps = []func(*days, dice){
	(*days).editFiles, (*days).editFiles, (*days).editFiles,
	(*days).deployGood, (*days).deployGood, (*days).deployBad, (*days).deployTwice, (*days).deployAndRegret,
	(*days).standBy, (*days).drain,
	(*days).killLeader, (*days).loseMajority, (*days).blindSource, (*days).hangLaunch, (*days).failDependency,
	(*days).failDependency,
}

// appointment is something that happens at a time, or once the cluster has a leader after it.
type appointment struct {
	time time.Time
	do   func()
}

func (d *days) after(pause time.Duration, do func()) {
	d.agenda = append(d.agenda, appointment{time.Now().Add(pause - tick/2), do})
}

// planSteps draws the steps of all days. Some are just before a full hour, when schedules run and windows change.
func (d *days) planSteps(r dice) {
	for at := time.Hour; at < runTime-2*time.Hour; at += r.minutes(7, 25, 50, 90, 150) {
		if r.oneIn(3) {
			at = at.Truncate(time.Hour) + 59*time.Minute
		}
		step := pick(r, steps...)
		own := newDice(d.seed, r.Uint64())
		d.after(at, func() { step(d, own) })
	}
}

// keepAppointment takes at most one step, so that each starts from an observation.
func (d *days) keepAppointment() {
	n := slices.IndexFunc(d.agenda, func(a appointment) bool { return !isAhead(a.time) })
	if n < 0 {
		return
	}
	due := d.agenda[n]
	d.agenda = slices.Delete(d.agenda, n, n+1)
	due.do()
}
