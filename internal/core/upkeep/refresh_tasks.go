package upkeep

import (
	"cmp"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess/versions"
)

// The counters of a load rule do not tell which worker has ended a task, so a refresh compares its group with the past.
// It stores what it has counted, since a queue may be empty by the time that a new leader reads it.
const (
	minTasks = 10
	// countDelay is how long a task may take to be counted. Sidekiq reports every ten seconds.
	countDelay = 12 * time.Second
	// countTimeout is how long a refresh waits for a reading, and the age of the oldest one that it starts with.
	countTimeout = 30 * time.Second
)

func (t *RefreshTally) judgesTasks() bool {
	return t.f.Advances() && !t.f.Fast && t.g.RolloutOrDefault().MaxErrorPercent < 100
}

// comparesTasks reports whether counters judge the refresh. They do not if the new workers count for themselves.
func (d *refreshDecision) comparesTasks() bool {
	countThemselves := d.tasks.readTime != autoscaling.Never
	return d.Counters != nil && d.judgesTasks() && !countThemselves && versions.CountingRule(d.r, d.g.UID) != nil
}

// judgeTasks returns the step that the newest reading calls for, or nil.
func (d *refreshDecision) judgeTasks() *RefreshStep {
	if !d.comparesTasks() {
		return nil
	}
	d.wakeAt(d.now.Add(autoscaling.RefreshInterval))
	d.history = d.Counters(d.g.UID)
	if d.lacksCounts() {
		return nil
	}
	tasks := d.countTasks()
	test := taskTest{was: rateOf(tasks.Before), limit: d.g.RolloutOrDefault().MaxErrorPercent / 100}
	is := rateOf(tasks.During)
	if test.fails(is) && !d.awaitsTotals {
		return d.fail(note.RefreshTasksFailed(is.errors, is.requests, test.was.errors, test.was.requests))
	}
	hasOtherWorkers := tasks.New != d.f.Tasks.New || tasks.Old != d.f.Tasks.Old
	if hasOtherWorkers && !test.isSuspect(is) { // the successes of old workers would dilute the failures of the next wave
		tasks.During = autoscaling.TaskCounts{}
	}
	if tasks == d.f.Tasks {
		return nil
	}
	return &RefreshStep{kind: stepCount, tasks: tasks, message: d.f.Progress}
}

// countTasks returns the refresh's counts with the newest reading.
func (d *refreshDecision) countTasks() autoscaling.RefreshTasks {
	was := d.f.Tasks
	tasks := was
	tasks.Last = d.history.Last
	tasks.Old = d.oldSound + d.oldFailing
	tasks.New = d.replaced + int32(len(d.canaries))
	if d.launching != nil && d.launching.HasMachine() { // a worker takes tasks before it is in service
		tasks.New++
	}
	if was.Old > 0 && tasks.Old == 0 {
		tasks.AloneTime = d.now
	}
	mayBeOld := tasks.Old > 0 || d.now < tasks.AloneTime.Add(countDelay)
	switch added := d.history.Last.Since(was.Last); {
	case was.Last.CountersID == 0:
		tasks.Before = cmp.Or(was.Before, d.history.baseline())
	case was.New+tasks.New+d.f.Finished == 0:
		tasks.Before = was.Before.Plus(added)
	case mayBeOld && (taskTest{was: rateOf(was.Before)}).oldOnesMayFail(): // the version may be their fix
	default:
		tasks.During = was.During.Plus(added)
	}
	return tasks
}

// awaitsCounts reports whether the last wait has to go on, because tasks from before its end may not be counted yet.
func (d *refreshDecision) awaitsCounts(end autoscaling.Time) bool {
	if !d.comparesTasks() || !d.isAtLastWait() {
		return false
	}
	due := end.Add(min(countDelay, d.g.RolloutOrDefault().BakeTime))
	return d.history.ReadTime < due && d.now < due.Add(countTimeout)
}

// lacksCounts reports whether the counters have not been read lately.
func (d *refreshDecision) lacksCounts() bool {
	return d.comparesTasks() && d.now > d.history.ReadTime.Add(countTimeout)
}

func rateOf(c autoscaling.TaskCounts) errorRate { return errorRate{c.Ended, c.Failed}.capped() }

// taskTest compares the tasks of a refresh with those before it.
type taskTest struct {
	was   errorRate
	limit float64
}

func (t taskTest) fails(is errorRate) bool {
	switch {
	case is.requests < minTasks, is.share() <= 0.5:
		return false
	case t.lacksBaseline() && is.share() >= nearlyAll:
		return true
	}
	return t.was.requests >= minTasks && is.exceeds(t.was, t.limit)
}

// lacksBaseline reports whether the earlier tasks are too few for the test of error rates to find a total failure soon.
// A few are enough to show that the old version fails, too.
func (t taskTest) lacksBaseline() bool {
	oldOnesFail := t.was.errors >= minErrors && t.was.share() > 0.5
	return t.was.requests < baselineRequests && !oldOnesFail
}

// oldOnesMayFail reports whether the earlier tasks show neither that the old version works, nor that it fails.
func (t taskTest) oldOnesMayFail() bool {
	oldOnesWork := t.was.requests > 0 && t.was.share() <= 0.5
	return t.lacksBaseline() && !oldOnesWork
}

// isSuspect reports whether more tasks with the same share of failures would fail the refresh.
func (t taskTest) isSuspect(is errorRate) bool {
	return t.fails(errorRate{is.requests * baselineRequests, is.errors * baselineRequests})
}
