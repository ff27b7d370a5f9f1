package judge

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/outcome"
)

// sumUp returns the verdict on a version against which no rule has spoken.
func (j *judgment) sumUp() *Verdict {
	v := &Verdict{Why: j.describeWeakTrial()}
	if j.hasWorked() {
		v.State = Good
	}
	return v
}

// hasWorked reports whether a new instance has completed a request or a task.
func (j *judgment) hasWorked() bool {
	return hasSuccess(j.requests.New) || hasSuccess(j.tasks.New) || j.f.Finished > 0
}

func hasSuccess(c outcome.Counts) bool { return c.Ended > c.Failed }

// describeWeakTrial returns what the refresh could not judge by the end of its last wait, or "".
func (j *judgment) describeWeakTrial() note.Note {
	alarms := j.unsettledAlarms()
	requests := j.keep.Traffic.New.Requests
	oldRequests := j.keep.Traffic.Old.Requests
	failed := j.withoutSuccess()
	switch {
	case j.OnlyTries:
		return note.Text("all instances are protected and were skipped, so only a canary has tried the version")
	case j.firstEntry == 0 && j.f.Finished == 0:
		return note.Text("no new instance was left to watch at the end of the bake time")
	case len(alarms) > 0:
		return note.Text(fmt.Sprintf("alarm task %s is still in %s, so it has not judged the version", alarms[0].ID, alarms[0].State))
	case failed != nil && failed.New.Ended == 0:
		return note.RefreshNoResponse()
	case failed != nil:
		return note.RefreshOnlyFailed(failed.New.Ended, string(failed.kind), failed.Old.Failed, failed.Old.Ended)
	case j.tasks.readTime != autoscaling.Never && j.tasks.New.Ended == 0:
		return note.RefreshNoTask()
	case j.lacksCounts():
		return note.Text("the load rule's counters failed and ended could not be read, so failed tasks have not judged the version")
	case len(j.g.Balancers) > 0 && min(requests, oldRequests) < minCompared:
		return note.RefreshTooLittleTraffic(requests, oldRequests, minCompared)
	case j.SeesOnlyConnections:
		return note.RefreshOnlyConnections()
	}
	return ""
}
