package upkeep

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/versions"
)

const (
	// checkSpread is how far apart the checks of two instances may show the start or the end of one outage.
	checkSpread = 10 * time.Second
	// outageTimeout bounds the wait for an outage, since the new version may be its cause.
	outageTimeout = 10 * time.Minute
)

// failure returns which instances or alarm show that the new version is bad; "": none.
func (t *RefreshTally) failure() note.Note {
	if cause := t.describeFailed(t.f.Failures); cause != "" {
		return cause
	}
	for _, h := range admission.FailingHosts(t.r, t.g, t.now) {
		i, goal := t.r.Instance(t.g.UID, autoscaling.InstanceID(h.ID)), versions.MatchRefreshGoal(t.r, t.f)
		if i != nil && i.CreateTime >= t.f.StartTime && goal.Matches(i) {
			return note.HostDegraded(h.ID, h.LaunchFailures, h.LaunchError)
		}
	}
	return t.alarmFailure()
}

// describeFailed returns "" unless that many are more than a tenth of the new instances.
func (t *RefreshTally) describeFailed(failed int32) note.Note {
	all := t.f.Failures + t.f.Finished + t.failing + t.sound
	switch {
	case failed*10 <= all:
		return ""
	case all == 1:
		return t.lastFailure()
	}
	return note.RefreshInstancesFailed(failed, all, t.lastFailure())
}

func (t *RefreshTally) lastFailure() note.Note {
	switch i := t.lastFailing; {
	case i == nil:
		return t.f.LastFailure
	case i.FailingPool() == nil:
		return note.RefreshInstanceFailed(i.ID, i.UnhealthyReason())
	default:
		return note.RefreshInstanceFailed(i.ID, note.RefreshFailsPool(i.FailingPool().Pool, i.HealthMessage()))
	}
}

// A refresh whose new instances fail their checks goes through these phases. Its Progress has the phase, and its
// ProgressTime the start. It fails if a phase times out, and continues from the last two when the checks pass.
//
//	suspect ─► outage (old instances fail, too) ─► recovery (they pass again)
var (
	phaseSuspect  = note.RefreshComparesChecks()
	phaseOutage   = note.RefreshWaitsForOutage()
	phaseRecovery = note.RefreshWaitsForRecovery()
)

// comparesChecks reports whether the refresh is in one of the phases. No instance is replaced for a failed check then.
func comparesChecks(f *autoscaling.RefreshStatus) bool {
	return f.Advances() && slices.Contains([]note.Note{phaseSuspect, phaseOutage, phaseRecovery}, f.Progress)
}

// oldOnesFail reports whether at least half of the old instances fail a check, or none of them gets into service.
func (t *RefreshTally) oldOnesFail() bool { return t.remaining > 0 && t.oldFailing >= t.oldSound }

// judgeChecks tells a bad version from an outage that both versions have. It reports false if the refresh may continue.
func (d *refreshDecision) judgeChecks() (*RefreshStep, bool) {
	phase, cause := d.f.Progress, d.describeFailed(d.f.Failures+d.failing)
	hold := func(next note.Note) (*RefreshStep, bool) {
		return &RefreshStep{kind: stepHold, message: next, failure: d.lastFailure()}, true
	}
	timeout := checkSpread
	if assess.Probes(d.g) {
		timeout += d.g.HealthCheck.Probe.Interval
	}
	switch {
	case phase == phaseSuspect && d.oldOnesFail():
		return hold(phaseOutage)
	case phase == phaseSuspect && cause == "":
		cause = d.f.LastFailure // a version that fails under load recovers while it gets no requests
	case cause == "":
		return nil, false
	case d.remaining == 0:
		return d.fail(cause), true
	case !comparesChecks(d.f):
		return hold(phaseSuspect)
	case phase == phaseOutage && !d.oldOnesFail():
		return hold(phaseRecovery)
	case phase == phaseOutage:
		timeout = outageTimeout
	}
	if limit := d.f.ProgressTime.Add(timeout); d.now < limit {
		d.wakeAt(limit)
		return nil, true
	}
	return d.fail(cause), true
}

// connectionSymptoms are the notes of a program that has run, and has exited, failed a check or responded badly.
var connectionSymptoms = []note.Note{
	note.MachineEnded(""), note.MachineFinished(""), note.MachineNotUp("", ""), note.MachineCheckFails(""),
	note.ProbesFailed("", ""), note.RefreshFailsPool("", ""), note.RefreshAlarmed("", ""),
	note.RefreshErrors("", "", "", ""), note.RefreshClientErrors("", "", ""), note.RefreshUnanswered("", "", ""),
	note.RefreshLatency("", ""), note.WatchErrors("", "", "", "", ""), note.RefreshTasksFailed("", "", "", ""),
	note.RefreshTaskErrors("", "", "", ""),
}

// mayFollowFromConnections reports whether refused connections can lead to this cause of a failed refresh. They cannot
// lead to a missing image, for example.
func mayFollowFromConnections(cause note.Note) bool {
	if values, _ := cause.Find(note.StepTimedOut("", "", "")); len(values) > 0 {
		return values[0].String() == autoscaling.StepCheck.String()
	}
	return slices.ContainsFunc(connectionSymptoms, func(symptom note.Note) bool {
		_, found := cause.Find(symptom)
		return found
	})
}
