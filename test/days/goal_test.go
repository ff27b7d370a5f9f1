package days

import (
	"slices"
	"time"
)

const (
	// reactionTime is what AS gets to notice something: a sample, a whole period of an alarm or a rule, and a poll.
	reactionTime = 3 * time.Minute
	// silenceTime is how long G7 lets a delay go unreported.
	silenceTime = 5 * time.Minute
)

// goal is something that AS owes now. A check states it at each tick until it is reached.
type goal struct {
	promise promise
	what    string
	// progress restarts the time when it changes.
	progress any
	// takes is the time that the files prescribe, such as that of a canary.
	takes time.Duration
	// awaitsCooldown allows for one cooldown more.
	awaitsCooldown bool
	// exceptions are those that can apply to the goal.
	exceptions []*exception
}

// delay is the time for which a goal has not come closer.
type delay struct {
	progress    any
	stated      time.Time
	unexcused   time.Time // since then, no exception has applied
	causes      []*exception
	causesSince time.Time
	isBroken    bool
	isDiagnosed bool
}

// expect breaks a goal's promise if it is overdue without an exception. Any long delay has to keep G7.
func (d *days) expect(g goal) {
	now := time.Now()
	late := d.delays[g.what]
	if late == nil || late.progress != g.progress || now.Sub(late.stated) > tick*3/2 {
		late = &delay{progress: g.progress, unexcused: now, causesSince: now}
		d.delays[g.what] = late
	}
	late.stated = now
	possible := append([]*exception{refusingProvider}, g.exceptions...)
	causes := slices.DeleteFunc(possible, func(e *exception) bool { return !e.applies(d) })
	if len(causes) > 0 {
		late.unexcused = now
	}
	limit := reactionTime + g.takes
	if g.awaitsCooldown {
		limit += d.files.cooldown
		if cooldown.applies(d) {
			causes = append(causes, cooldown)
		}
	}
	if !late.isBroken && now.Sub(late.unexcused) > limit {
		late.isBroken = true
		d.breakf(g.promise, "%s, for %s", g.what, limit)
	}
	if !slices.Equal(causes, late.causes) {
		late.causes = causes
		late.causesSince = now
		late.isDiagnosed = false
	}
	if !late.isDiagnosed && now.Sub(late.causesSince) > reactionTime+g.takes+silenceTime {
		late.isDiagnosed = true
		d.checkDiagnosis(g.what, causes)
	}
}
