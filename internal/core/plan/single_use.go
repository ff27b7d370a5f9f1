package plan

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// decideSingleUse adds the decisions to remove the instances that are used up, and to forget what a load rule has found
// that the group no longer has.
func (l *look) decideSingleUse() {
	group := l.g.UID
	if !l.g.SingleUse {
		if l.g.SingleUseStatus != nil {
			l.decide("single use", func(tx *fsm.Tx) { tx.ChangeGroup(group, forgetUses) })
		}
		return
	}
	hasFindings := l.g.Uses().IsIdle || l.g.Uses().FutileWaves > 0
	if hasFindings && !assess.HasLoadRule(l.r, group) {
		l.decide("single use", recordBacklog(group, backlogFell, false))
	}
	if l.g.State == autoscaling.GroupDeleting {
		return
	}
	var due []autoscaling.InstanceID
	for i := range l.r.Instances(group) {
		isDue, wake := upkeep.IsUsedUp(l.r, l.g, i, l.now)
		if isDue {
			due = append(due, i.ID)
		}
		l.wakeAt(wake)
	}
	for some := range slices.Chunk(due, admission.MaxReplacements) {
		l.decide("single use", func(tx *fsm.Tx) { upkeep.RemoveUsedUp(tx, group, some) })
	}
}

func forgetUses(g *autoscaling.Group) bool {
	g.SingleUseStatus = nil
	return true
}

// endReason returns why the machine of a live instance, which may be nil, has ended. ordinary is the reason in a group that
// is not single-use.
func endReason(r fsm.Reader, i *autoscaling.Instance, m *providers.Machine, ordinary note.Note) note.Note {
	isOrderly := m.PoweredOff || assess.HasFinished(ordinary)
	if i == nil || !isOrderly || m.Interrupted || !isSingleUse(r, i) {
		return ordinary
	}
	return assess.SingleUseEnd(i, note.Text(m.Message))
}

func isSingleUse(r fsm.Reader, i *autoscaling.Instance) bool {
	g := r.Group(i.Group)
	return g != nil && g.SingleUse && !i.ID.IsJob()
}

// hasRun reports whether the instance's machine must not be listed as never started. A single-use machine that powers
// off during its min_uptime would otherwise be started again.
func hasRun(r fsm.Reader, i *autoscaling.Instance) bool {
	isYoung := i.RunningSince != 0 && i.Step == autoscaling.StepStart && !i.MayBeParked()
	isYoungSingleUse := isYoung && isSingleUse(r, i)
	return i.MachineRunning || isYoungSingleUse
}
