package days

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/providers"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// useHistory is what the promises about single use remember of the group.
type useHistory struct {
	launchTimes []time.Time
	// sampled is the metric at the last query, less the tasks that were done since.
	sampled    int
	workTime   time.Time // of the last query with a metric above 0
	finishTime time.Time
	earlyTime  time.Time // of the last failed launch, rollback, unpin or standby, which is replaced whatever the queue has
	finished   []*worker // in service, since the last tick
}

// launchesWithin counts the launches of the last period.
func (h *useHistory) launchesWithin(period time.Duration) int {
	first, _ := slices.BinarySearchFunc(h.launchTimes, time.Now().Add(-period), time.Time.Compare)
	return len(h.launchTimes) - first
}

// checkLaunch judges G8 before a machine is created.
func (d *days) checkLaunch(isWarm bool) {
	f := &d.files
	d.launchTimes = append(d.launchTimes, time.Now())
	if f.maxLaunches > 0 && d.launchesWithin(time.Hour-tick) > f.maxLaunches {
		d.breakf(singleUse, "more than %d launches in an hour", f.maxLaunches)
	}
	followsLoad := f.isSingleUse && f.has(loadRule) && !f.hasSchedule() && !f.has(windowRule)
	if !followsLoad || isWarm || d.deploy != nil || count(d.existing, d.mayHaveToGo) > 0 {
		return
	}
	hasFinish := time.Since(d.finishTime) < time.Minute && time.Since(d.earlyTime) > time.Minute
	usable := count(d.existing, func(w *worker) bool {
		return w.machine.State != providers.MachineStopped && !w.isWarm && w.flaw != hangs && w.state <= pb.Instance_IN_SERVICE
	})
	if hasFinish && usable >= max(f.minSize, d.minSize, d.sampled) {
		d.breakf(singleUse, "a launch beside %d instances, for %d tasks", usable, d.sampled)
	}
}

// noteFinish remembers a worker that exits after its task.
func (d *days) noteFinish(w *worker) {
	if w.state < pb.Instance_IN_SERVICE {
		d.earlyTime = time.Now()
	}
	if w.state == pb.Instance_STANDBY { // it is no capacity, so its task leaves the desired capacity only after a scale-in window
		d.earlyTime = time.Now().Add(time.Minute)
	}
	if d.files.isSingleUse && w.state == pb.Instance_IN_SERVICE {
		d.finished = append(d.finished, w)
		d.finishTime = time.Now()
		if !d.readsFormerQueue(w) {
			d.sampled--
		}
	}
}

// checkFinished judges G8 for the workers that have ended after their task.
func (d *days) checkFinished() {
	for _, w := range d.finished {
		if d.removalTrigger(w) == pb.Activity_Trigger_HEALTH_CHECK && !d.trouble.isRecent() {
			d.breakf(singleUse, "%s has finished, and is replaced as unhealthy", w.id)
		}
	}
	d.finished = nil
}

// checkSingleUseVictim judges G3 when a worker leaves service, and nothing can tell AS whether it has a task.
func (d *days) checkSingleUseVictim(w *worker) {
	isIdle := d.files.has(loadRule) && time.Since(d.workTime) >= idleAfter-time.Minute // a rule sees whole periods
	isJustOver := time.Since(d.workTime) < tick && w.taskAge() < time.Minute
	mustGo := w.isRemoved || w.wasUnhealthy || d.isOld(w)
	isUncounted := w.isBusy() && d.readsFormerQueue(w)
	mayHaveTask := isUncounted || !isIdle && !isJustOver
	if d.files.hidesTasks() && mayHaveTask && !mustGo {
		d.breakf(tasks, "%s may have its only task, and is taken from service", w.id)
	}
}
