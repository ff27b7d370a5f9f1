package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// A machine boots and takes a task also while its provider cannot say so. This file keeps that task whole.

// awaitsStartReport reports whether the instance's machine may run, and its provider has yet to confirm that. On a host,
// it must have been seen to start: a host that does not answer is judged as a whole.
func awaitsStartReport(i *autoscaling.Instance) bool {
	isStarting := IsFirstLaunch(i) && i.Step == autoscaling.StepStart && !i.MachineRunning && !i.Stopped
	isUnanswered := i.Attempts > 0 && i.Host == ""
	mayRun := i.RunningSince != 0 || isUnanswered
	return isStarting && mayRun && !i.ID.IsJob()
}

// presumeStart lets such an instance finish if it has a busy check. Its ordinary stop could reach the machine before a
// listing does. i is the caller's own copy, and is about to leave.
func presumeStart(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance) {
	if i.RunningSince != 0 || !awaitsStartReport(i) {
		return
	}
	started := *i
	started.RunningSince = tx.Now()
	if disruption.MayBeBusy(g, &started) {
		*i = started
	}
}

// outlastsLaunchTimeout reports whether such an instance is held, since it could not finish its task after a failed launch.
func outlastsLaunchTimeout(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) bool {
	if awaitsContact(i) { // without that wait it would be in service, where each protection counts
		return !disruption.Decide(r, g, i, disruption.UnseenStart, now).MayGo()
	}
	return awaitsStartReport(i) && !disruption.Decide(r, g, i, disruption.UnconfirmedStart, now).MayGo()
}
