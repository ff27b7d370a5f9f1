package judge

import (
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/disruption"
)

// A worker is in service from its start, while its program may still be loading, and then fail or hang. So a refresh ends
// no wait before the new version has answered its busy check.

// maxWitnesses is how many new instances are asked in a wait without canaries.
const maxWitnesses = 3

// silentWorkers returns the new instances whose answers the wait needs: that of each canary, or else of any witness.
func (j *judgment) silentWorkers() []*autoscaling.Instance {
	if j.Answers == nil || j.f.Finished > 0 {
		return nil
	}
	canaries := slices.DeleteFunc(slices.Clone(j.serving), func(i *autoscaling.Instance) bool { return !i.Canary })
	if len(canaries) > 0 {
		return j.silentAmong(canaries)
	}
	witnesses := j.serving[:min(len(j.serving), maxWitnesses)]
	if silent := j.silentAmong(witnesses); j.g.BusyCheck != nil && len(silent) == len(witnesses) {
		return silent
	}
	return nil
}

func (j *judgment) silentAmong(workers []*autoscaling.Instance) (silent []*autoscaling.Instance) {
	for _, i := range workers {
		if !disruption.MayBeBusy(j.g, i) || j.g.BusyCheckOf(i).Metric != "" { // a worker may push its first sample with a task
			continue
		}
		j.ask.Answer = append(j.ask.Answer, i)
		j.wakeAt(j.now.Add(disruption.BusyInterval))
		if state := j.Answers[i.ID].Fresh.State; state != autoscaling.Busy && state != autoscaling.Idle {
			silent = append(silent, i)
		}
	}
	return silent
}

// judgeBusyChecks continues a wait beyond its end, and fails the refresh if a worker stays silent.
func (j *judgment) judgeBusyChecks() *Verdict {
	if !j.isOver() {
		return nil
	}
	silent := j.silentWorkers()
	if len(silent) == 0 {
		return nil
	}
	for _, i := range silent {
		answer := j.Answers[i.ID].Fresh
		if answer.State == autoscaling.BusyUnknown && j.now >= j.end.Add(disruption.BusyFailureLimit) {
			return failWait(note.Because(note.Text(fmt.Sprintf("%s does not answer its busy check", i.ID)), note.Text(answer.Message)))
		}
	}
	return extendWait(note.Text("waiting for the new instances to answer their busy check"))
}

// awaitLastingWorker extends the bake time if new workers have exited right after their start, and the next one has yet to show
// whether all do.
func (j *judgment) awaitLastingWorker() *Verdict {
	if !j.isOver() || j.f.State != autoscaling.RefreshBaking || j.f.QuickExits == 0 || j.f.Finished > 0 {
		return nil
	}
	switch proven := j.firstEntry.Add(versions.BriefService); {
	case j.firstEntry == autoscaling.Never && j.fillsGap():
	case j.firstEntry != autoscaling.Never && j.now < proven:
		j.wakeAt(proven)
	default:
		return nil
	}
	return extendWait(j.f.Progress)
}
