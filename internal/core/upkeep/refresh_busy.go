package upkeep

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/disruption"
)

// A worker is in service from its start, while its program may still be loading, and then fail or hang. So a refresh ends
// no wait before the new version has answered its busy check.

// maxWitnesses is how many new instances are asked in a wait without canaries.
const maxWitnesses = 3

// silentWorkers returns the new instances whose answers the wait needs: that of each canary, or else of any witness.
func (d *refreshDecision) silentWorkers() []*autoscaling.Instance {
	if d.Answers == nil || d.f.Finished > 0 {
		return nil
	}
	if len(d.canaries) > 0 {
		return d.silentAmong(d.canaries)
	}
	if silent := d.silentAmong(d.witnesses); len(silent) == len(d.witnesses) {
		return silent
	}
	return nil
}

func (d *refreshDecision) silentAmong(ids []autoscaling.InstanceID) (silent []*autoscaling.Instance) {
	for i := range named(d.r, d.g.UID, ids) {
		if !disruption.MayBeBusy(d.g, i) || d.g.BusyCheckOf(i).Metric != "" { // a worker may push its first sample with a task
			continue
		}
		if state := d.Answers(i).State; state != autoscaling.Busy && state != autoscaling.Idle {
			silent = append(silent, i)
		}
	}
	return silent
}

// awaitFirstAnswer continues a wait beyond its end, and fails the refresh if a worker stays silent.
func (d *refreshDecision) awaitFirstAnswer(end autoscaling.Time) *RefreshStep {
	for _, i := range d.silentWorkers() {
		answer := d.Answers(i)
		if answer.State == autoscaling.BusyUnknown && d.now >= end.Add(disruption.BusyFailureLimit) {
			return d.fail(note.Because(note.Text(fmt.Sprintf("%s does not answer its busy check", i.ID)), note.Text(answer.Message)))
		}
	}
	return d.update(&RefreshStep{kind: stepWait, message: note.Text("waiting for the new instances to answer their busy check")})
}
