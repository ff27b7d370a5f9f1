package explain

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/disruption"
)

// This file has what `explain` says about an instance that must be gone by a deadline, as after `asctl instance remove --within`.
// Such an instance serves on until its successor does, but at most until the deadline's DrainTime, which leaves time to drain and
// stop it. The explanation gives both times, and what the instance is waiting for.

// maxNamedDeadlines bounds the instances with a deadline that the explanation of a group names.
const maxNamedDeadlines = 10

// removalDeadline explains the deadline of a live instance, and why it has not left yet.
func (t *explainer) removalDeadline(i *autoscaling.Instance) {
	d := i.RemovalDeadline()
	if d == nil || i.State.Final() {
		return
	}
	s := fmt.Sprintf("%s must be gone by %s, because %s", i.ID, formatTime(d.Time), d.Why)
	t.add(Next, s, d.Time, t.linksOf(d.Activity)...)
	t.add(Next, t.describeDeadlineWait(i), d.DrainTime, t.instanceLink(i.ID))
}

func (t *explainer) describeDeadlineWait(i *autoscaling.Instance) string {
	at := formatTime(i.RemovalDeadline().DrainTime)
	switch {
	case assess.DrainsHost(i):
		return fmt.Sprintf("the drain of host %s is forced at %s", i.ID, at)
	case !assess.IsStaying(i):
		return ""
	case !disruption.Decide(t.Reader, t.group, i, disruption.Request, t.now).MayGo():
		return fmt.Sprintf("%s stays for the job that runs in it, until %s at the latest", i.ID, at)
	}
	return fmt.Sprintf("%s serves until its successor does, and is drained at %s at the latest", i.ID, at)
}

// removalDeadlines explains the deadlines of the group's instances.
func (t *explainer) removalDeadlines() {
	named := 0
	for i := range t.InstancesWithDeadline(t.group.UID) {
		if named == maxNamedDeadlines {
			return
		}
		t.removalDeadline(i)
		named++
	}
}
