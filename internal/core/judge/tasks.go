package judge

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

func (j *judgment) judgesTasks() bool {
	return !j.f.Fast && j.limits.MaxErrorPercent < 100
}

// comparesTasks reports whether counters judge the refresh. They do not if the new workers count for themselves.
func (j *judgment) comparesTasks() bool {
	countThemselves := j.tasks.readTime != autoscaling.Never
	return j.Counters != nil && j.judgesTasks() && !countThemselves && versions.CountingRule(j.r, j.g.UID) != nil
}

// judgeCounters stops the refresh until it has stored the newest reading.
func (j *judgment) judgeCounters() *Verdict {
	if !j.comparesTasks() {
		return nil
	}
	j.poll()
	if j.lacksCounts() {
		return nil
	}
	tasks := j.countTasks()
	test := taskTest{was: rateOf(tasks.Before), limit: j.limits.MaxErrorPercent / 100}
	is := rateOf(tasks.During)
	if test.fails(is) && !j.awaitsTotals {
		return fail(note.RefreshTasksFailed(is.errors, is.requests, test.was.errors, test.was.requests))
	}
	hasOtherWorkers := tasks.New != j.f.Tasks.New || tasks.Old != j.f.Tasks.Old
	if hasOtherWorkers && !test.isSuspect(is) { // the successes of old workers would dilute the failures of the next wave
		tasks.During = autoscaling.TaskCounts{}
	}
	if tasks == j.f.Tasks {
		return nil
	}
	j.keep.Tasks = tasks
	return &Verdict{Scope: StopsAll, Why: j.f.Progress}
}

// countTasks returns the refresh's counts with the newest reading.
func (j *judgment) countTasks() autoscaling.RefreshTasks {
	was := j.f.Tasks
	tasks := was
	tasks.Last = j.Counters.Last
	tasks.Old = j.oldSound + j.oldFailing
	tasks.New = int32(len(j.serving))
	if j.launching != nil && j.launching.HasMachine() { // a worker takes tasks before it is in service
		tasks.New++
	}
	if was.Old > 0 && tasks.Old == 0 {
		tasks.AloneTime = j.now
	}
	mayBeOld := tasks.Old > 0 || j.now < tasks.AloneTime.Add(countDelay)
	switch added := j.Counters.Last.Since(was.Last); {
	case was.Last.CountersID == 0:
		tasks.Before = cmp.Or(was.Before, j.Counters.baseline())
	case was.New+tasks.New+j.f.Finished == 0:
		tasks.Before = was.Before.Plus(added)
	case mayBeOld && (taskTest{was: rateOf(was.Before)}).oldOnesMayFail(): // the version may be their fix
	default:
		tasks.During = was.During.Plus(added)
	}
	return tasks
}

func (j *judgment) awaitCounts() *Verdict {
	if j.isOver() && (j.awaitsReading() || j.awaitsLastTotals()) {
		return extendWait(note.Text("waiting for the last tasks to be counted"))
	}
	return nil
}

// awaitsReading reports whether the last wait has to go on, because tasks from before its end may not be counted yet.
func (j *judgment) awaitsReading() bool {
	if !j.comparesTasks() || !j.isAtLastWait() {
		return false
	}
	due := j.end.Add(min(countDelay, j.limits.BakeTime))
	return j.Counters.ReadTime < due && j.now < due.Add(countTimeout)
}

// lacksCounts reports whether the counters have not been read lately.
func (j *judgment) lacksCounts() bool {
	return j.comparesTasks() && j.now > j.Counters.ReadTime.Add(countTimeout)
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
