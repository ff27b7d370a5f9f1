package days

import (
	"fmt"
	"slices"
	"strings"
	"time"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// scheduledRun is a run of a task that is due, and has no outcome yet.
type scheduledRun struct {
	task string
	size int
	time time.Time
}

// noteDueRun follows the clock, also while no node leads.
func (d *days) noteDueRun() {
	hour := time.Now().UTC().Truncate(time.Hour)
	if !d.files.hasSchedule() || time.Since(hour) >= tick {
		return
	}
	switch hour.Hour() % d.files.shiftHours {
	case d.files.morningHour():
		d.run = &scheduledRun{"morning", daySize, hour}
	case d.files.eveningHour():
		d.run = &scheduledRun{"evening", nightSize, hour}
	}
}

// checkSchedule judges a run by G1 or G2, and by G7 if it was missed or has expired.
func (d *days) checkSchedule() {
	run := d.run
	if run == nil {
		return
	}
	request := &pb.GetScheduledTaskRequest{Name: groupName + "/scheduledTasks/" + run.task}
	last := call(d, pb.NewScheduledTaskServiceClient(d).GetScheduledTask, request).GetLastRun()
	if last.GetTime().AsTime().Before(run.time) {
		if !d.lacksChange(run) {
			return
		}
		promise := comeback
		if d.desired < run.size {
			promise = growth
		}
		d.expect(goal{
			promise: promise, what: "the task " + run.task + " does not run",
			exceptions: []*exception{scaleOut, blindness, runawayBound, badVersion},
		})
		return
	}
	d.run = nil
	d.logf("the task %s: %s %s", run.task, last.GetOutcome(), last.GetReason())
	switch last.GetOutcome() {
	case pb.ScheduledTask_Run_MISSED, pb.ScheduledTask_Run_EXPIRED:
		d.checkLostRun(run, last.GetOutcome().String())
	default:
		hadSize := strings.HasSuffix(last.GetReason(), fmt.Sprint("stays ", run.size)) // a rule may have lowered it within the tick
		isLoweredSince := last.GetActivity() == "" && d.resizeTime.After(run.time) && d.resizedFrom >= run.size
		size := min(run.size, d.maxSize)
		if d.files.has(minSchedule) && d.override != nil && d.override.minSize >= 0 {
			size = min(size, d.override.minSize) // the task's minimum waits for the end of the override
		}
		if d.desired < size && !hadSize && !isLoweredSince && !d.isUndoneByFinish(last, run.size) {
			d.breakf(growth, "the task %s has not raised the desired capacity", run.task)
		}
		if !d.files.has(minSchedule) {
			d.setSize = run.size
		}
	}
}

// isUndoneByFinish reports whether the run has set the size, and a single-use worker's end may have lowered it within the tick.
func (d *days) isUndoneByFinish(run *pb.ScheduledTask_Run, size int) bool {
	if !d.files.isSingleUse || run.GetActivity() == "" {
		return false
	}
	activity := call(d, pb.NewActivityServiceClient(d).GetActivity, &pb.GetActivityRequest{Name: run.GetActivity()})
	return int(activity.GetToCapacity()) >= size
}

// lacksChange reports whether the run would change the group. No task goes below what the other rules may ask for.
func (d *days) lacksChange(run *scheduledRun) bool {
	switch {
	case d.files.has(minSchedule):
		return int(d.group.GetMinSize()) != run.size
	case d.files.hasMetrics(), d.files.windowSize() > 0:
		return d.desired < min(run.size, d.maxSize)
	default:
		return d.desired != d.bounded(run.size)
	}
}

// checkLostRun expects a warning, unless something else has decided on the size since the run.
func (d *days) checkLostRun(run *scheduledRun, outcome string) {
	task := run.task
	features := d.files.features
	d.after(silenceTime, func() {
		isOutdated := d.resizeTime.After(run.time) && !d.files.has(minSchedule)
		if slices.Equal(features, d.files.features) && d.lacksChange(run) && !isOutdated {
			cause := &exception{name: "the outcome " + outcome, words: task + ".*(missed|expired|not run)|(missed|expired).*" + task}
			d.checkDiagnosis("a scheduled change is lost", []*exception{cause})
		}
	})
}
