package judge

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

func (j *judgment) judgeInstances() *Verdict {
	if cause := j.describeFailed(j.f.Failures); cause != "" {
		return fail(cause)
	}
	for _, h := range admission.FailingHosts(j.r, j.g, j.now) {
		i, goal := j.r.Instance(j.g.UID, autoscaling.InstanceID(h.ID)), versions.MatchRefreshGoal(j.r, j.f)
		if i != nil && i.CreateTime >= j.f.StartTime && goal.Matches(i) {
			return fail(note.HostDegraded(h.ID, h.LaunchFailures, h.LaunchError))
		}
	}
	return nil
}

// describeFailed returns "" unless that many are more than a tenth of the new instances.
func (j *judgment) describeFailed(failed int32) note.Note {
	all := j.f.Failures + j.f.Finished + j.failing + j.sound
	switch {
	case failed*10 <= all:
		return ""
	case all == 1:
		return j.lastFailure()
	}
	return note.RefreshInstancesFailed(failed, all, j.lastFailure())
}

func (j *judgment) lastFailure() note.Note {
	switch i := j.lastFailing; {
	case i == nil:
		return j.f.LastFailure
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

// ComparesChecks reports whether the refresh is in one of the phases. No instance is replaced for a failed check then.
func ComparesChecks(f *autoscaling.RefreshStatus) bool {
	return f.Advances() && slices.Contains([]note.Note{phaseSuspect, phaseOutage, phaseRecovery}, f.Progress)
}

// oldOnesFail reports whether at least half of the old instances fail a check, or none of them gets into service.
func (j *judgment) oldOnesFail() bool { return len(j.Old) > 0 && j.oldFailing >= j.oldSound }

// judgeChecks tells a bad version from an outage that both versions have.
func (j *judgment) judgeChecks() *Verdict {
	phase, cause := j.f.Progress, j.describeFailed(j.f.Failures+j.failing)
	hold := func(next note.Note) *Verdict {
		j.keep.LastFailure = j.lastFailure()
		return &Verdict{Scope: StopsAll, Why: next}
	}
	timeout := checkSpread
	if assess.Probes(j.g) {
		timeout += j.g.HealthCheck.Probe.Interval
	}
	switch {
	case phase == phaseSuspect && j.oldOnesFail():
		return hold(phaseOutage)
	case phase == phaseSuspect && cause == "":
		cause = j.f.LastFailure // a version that fails under load recovers while it gets no requests
	case cause == "":
		return nil
	case len(j.Old) == 0:
		return fail(cause)
	case !ComparesChecks(j.f):
		return hold(phaseSuspect)
	case phase == phaseOutage && !j.oldOnesFail():
		return hold(phaseRecovery)
	case phase == phaseOutage:
		timeout = outageTimeout
	}
	if limit := j.f.ProgressTime.Add(timeout); j.now < limit {
		j.wakeAt(limit)
		return hold(phase)
	}
	return fail(cause)
}

// WithCircumstances adds to the cause of a failed refresh what else may have led to it.
func WithCircumstances(cause note.Note, e Evidence, now autoscaling.Time) note.Note {
	g := e.Group
	if shortage := g.LowConnections(); shortage != "" && mayFollowFromConnections(cause) {
		cause = note.RefreshLackedConnections(shortage, cause)
	}
	if c := takeCensus(e, now); c.oldFailing > 0 && c.oldFailing >= c.oldSound {
		cause = note.RefreshFailedInOutage(cause)
	} else if g.Refresh.State == autoscaling.RefreshBaking {
		cause = note.RefreshFailedAlone(cause)
	}
	if id := versions.ChangedSecret(e.State, g, now); id != "" {
		cause = note.RefreshKeepsSecret(cause, id)
	}
	return cause
}

// connectionSymptoms are the notes of a program that has run, and has exited, failed a check or responded badly.
var connectionSymptoms = []note.Note{
	note.MachineEnded(""), note.MachineFinished(""), note.MachineNotUp("", ""), note.MachineCheckFails(""),
	note.ProbesFailed("", ""), note.RefreshFailsPool("", ""), note.RefreshAlarmed("", ""),
	note.RefreshErrors("", "", "", ""), note.RefreshClientErrors("", "", ""), note.RefreshUnanswered("", "", ""),
	note.RefreshLatency("", ""), note.WatchErrors("", "", "", "", ""), note.RefreshTasksFailed("", "", "", ""),
	note.RefreshTaskErrors("", "", "", ""), note.ProbeFailed("", "", ""),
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
