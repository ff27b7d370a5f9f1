package days

import (
	"slices"
	"time"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	// answerLifetime is how long AS may act on an answer. A younger task may have been taken after it.
	answerLifetime = 3 * tick
	// busyFailureTime is how long a check has to fail before a scale-in takes its instance for idle.
	busyFailureTime = 5 * time.Minute
)

// busyHistory is what the promises about busy checks remember of the group.
type busyHistory struct {
	askTime      time.Time // of the last check
	balancedTime time.Time // when the group last had no surplus
	moveTime     time.Time // when a refresh or a drain last ran
}

// seemsBusy reports whether the group has a busy check, and the worker would not answer that it is idle.
func (d *days) seemsBusy(w *worker) bool {
	hasTask := w.isBusy() || !d.answers(w)
	return d.files.hasBusyCheck() && w.runs() && hasTask
}

func (d *days) isOld(w *worker) bool {
	return d.files.has(lifetime) && time.Since(w.machine.CreateTime) > d.files.maxLifetime*9/10-reactionTime
}

// mayHaveToGo reports whether something other than a scale-in may take the worker from service.
func (d *days) mayHaveToGo(w *worker) bool {
	isMoving := d.deploy != nil || d.isDraining || time.Since(d.moveTime) < reactionTime
	return isMoving || w.isRemoved || d.isOld(w) || d.trouble.isRecent()
}

// checkVictim judges G3 when a worker leaves service: a scale-in takes only idle ones, until it has waited too long.
func (d *days) checkVictim(w *worker) {
	if w.state != pb.Instance_IN_SERVICE || !w.runs() {
		return
	}
	w.wasUnhealthy = isAhead(d.trouble.end.Add(time.Minute + d.program.startTime())) // its successor may have started first
	d.checkSingleUseVictim(w)
	hasWaited := time.Since(d.balancedTime) >= d.files.maxBusyTime
	failedFor := min(time.Since(d.busyFailsFrom), d.busyFailsUntil.Sub(d.busyFailsFrom))
	countsAsIdle := failedFor >= busyFailureTime && isAhead(d.busyFailsUntil.Add(answerLifetime))
	switch {
	case !d.files.hasBusyCheck(), d.mayHaveToGo(w), w.wasUnhealthy, hasWaited:
	case countsAsIdle:
		if time.Until(d.busyFailsUntil) > time.Minute {
			d.after(time.Minute, func() { d.expectFinding("BUSY_CHECK_FAILING") })
		}
	case w.taskAge() > answerLifetime:
		d.breakf(tasks, "a scale-in takes %s, which is busy", w.id)
	case isAhead(d.busyFailsUntil) && failedFor > answerLifetime:
		d.breakf(tasks, "a scale-in takes %s, whose check has only just begun to fail", w.id)
	}
}

// checkKill judges G3 when a worker that runs is killed.
func (d *days) checkKill(w *worker) {
	f := &d.files
	hasFailed := w.wasUnhealthy || w.flaw != works || d.trouble.isRecent() || d.trouble.coversStartOf(w)
	isExempt := hasFailed && !w.hasSignalMark
	hasNoWork := !w.isBusy() && !w.hasSignalMark
	switch waited := time.Since(w.signalTime); {
	case !f.hasBusyCheck(), w.isForced, isExempt, hasNoWork:
	case !w.isSignaled, waited < f.stopTimeout:
		d.breakf(tasks, "%s is killed before its stopTimeout", w.id)
	case waited >= f.maxBusyTime:
		if w.isBusy() {
			d.after(time.Minute, func() { d.expectFinding("STOP_TIMED_OUT") })
		}
	case hasFailed && w.gaveNoAnswer:
	case w.isBusy():
		d.breakf(tasks, "%s is busy, and is killed before its maxBusyTime", w.id)
	case w.idleTerm != d.term.Load():
		d.breakf(tasks, "%s is killed, and has not told this leader that it is idle", w.id)
	}
}

// checkPark judges G3 when a worker is parked.
func (d *days) checkPark(w *worker) {
	d.checkVictim(w)
	if d.files.hasBusyCheck() && w.isBusy() {
		d.breakf(tasks, "%s is busy, and is parked", w.id)
	}
}

// mayWatchWorkers reports whether AS has a reason to ask workers that stay: a load rule sees work, or the check fails.
func (d *days) mayWatchWorkers() bool {
	quietTime := min(time.Since(d.workTime), time.Since(d.busyFailsUntil))
	return d.files.has(loadRule) && quietTime < reactionTime
}

// checkBusy judges G2 for the instances that leave a group with a busy check, and that no check is needless.
func (d *days) checkBusy() {
	if d.isRefreshing() || d.isDraining {
		d.moveTime = time.Now()
	}
	hasSurplus := len(d.serving)+len(d.launching) > d.desired
	if !hasSurplus {
		d.balancedTime = time.Now()
	}
	if !d.files.hasBusyCheck() {
		return
	}
	leaving := slices.Concat(d.leaving, d.stoppingWarm)
	for _, w := range leaving {
		d.checkFinishing(w)
	}
	hasDeparture := hasSurplus || len(leaving)+d.withdrawn+count(d.serving, d.mayHaveToGo) > 0
	if !hasDeparture && !d.mayWatchWorkers() && time.Since(d.askTime) < answerLifetime {
		d.expect(goal{promise: tasks, what: "instances are asked although none is to leave, and no work waits", progress: d.desired})
	}
}

func (d *days) checkFinishing(w *worker) {
	switch {
	case w.state != pb.Instance_TERMINATING_PROCEED:
	case !w.runs():
		d.expect(goal{promise: comeback, what: w.id + " has exited, and stays"})
	case !w.isSignaled:
		d.expect(goal{promise: comeback, what: w.id + " gets no signal"})
	case w.isForced, !d.seemsBusy(w):
		d.expect(goal{promise: comeback, what: w.id + " is idle or forced out, and stays", takes: d.files.stopTimeout})
	default:
		d.expect(goal{promise: comeback, what: w.id + " outlasts its maxBusyTime", takes: d.files.maxBusyTime})
	}
}

// checkBusySurplus judges G2 for the limits of a scale-in's wait.
func (d *days) checkBusySurplus(g goal) {
	if !d.files.hasBusyCheck() {
		return
	}
	g.what = "a scale-in waits beyond maxBusyTime"
	g.takes = d.files.maxBusyTime
	d.expect(g)
	if isAhead(d.busyFailsUntil) {
		g.what = "a scale-in waits for a check that fails"
		g.takes = busyFailureTime
		unasked := count(d.serving, (*worker).isProtected) // a check starts to fail when the protection ends
		g.progress = [...]any{g.progress, d.term.Load(), unasked}
		d.expect(g)
	}
}

// checkReboot judges G3 early in a drain for a reboot, before any wait for a task may end.
func (d *days) checkReboot(host string) {
	h := call(d, pb.NewHostServiceClient(d).GetHost, &pb.GetHostRequest{Name: "hosts/" + host})
	if !h.GetDrain().GetReadyForReboot() || d.trouble.isRecent() {
		return
	}
	for _, w := range d.existing {
		if "cloud/"+w.machine.Host == host && w.runs() && w.taskAge() > answerLifetime {
			d.breakf(tasks, "%s is busy, and its host is ready for a reboot", w.id)
		}
	}
}
