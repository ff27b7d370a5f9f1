package control

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
)

// GroupRequest names a group and nothing else.
type GroupRequest struct {
	Caller
	Name GroupName
}

// PauseGroup lets instances that are on their way finish and starts nothing new. It
// does nothing if the group is paused.
func (o Operations) PauseGroup(tx *fsm.Tx, req GroupRequest) (*autoscaling.Group, error) {
	g, err := changeableGroup(tx, req.Name)
	if err != nil || g.State == autoscaling.GroupPaused {
		return g, err
	}
	tx.Emit(lifecycle.GroupEvent(g, autoscaling.EventGroupPaused, "", note.PausedBy(req.name(), g.ID)))
	return tx.ChangeGroup(g.UID, func(g *autoscaling.Group) bool {
		g.State = autoscaling.GroupPaused
		touchMeta(tx, &g.Meta)
		return true
	}), nil
}

// ResumeGroup ends a pause. The cooldown is cleared, changes that were made meanwhile
// take effect, and alarms in ALARM execute their rules again. If the group is not
// paused, ResumeGroup only clears the cooldown. It also ends a pause after wasted machines, and
// lets the group try the hosts again that could not run its image.
func (o Operations) ResumeGroup(tx *fsm.Tx, req GroupRequest) (*autoscaling.Group, error) {
	was, err := changeableGroup(tx, req.Name)
	if err != nil {
		return nil, err
	}
	isHeldBack := lifecycle.HasWaste(tx.Reader, was) || len(was.Mismatches) > 0 || lifecycle.TakesNoTasks(was)
	if was.State != autoscaling.GroupPaused && was.CooldownUntil <= tx.Now() && !isHeldBack {
		return was, nil
	}
	g := tx.ChangeGroup(was.UID, func(g *autoscaling.Group) bool {
		g.CooldownUntil, g.CooldownCause = 0, ""
		if isHeldBack {
			lifecycle.ResetLaunchFailures(tx, g)
		}
		if g.State != autoscaling.GroupActive {
			g.State = autoscaling.GroupActive
			g.AllFailSince = 0 // no pass has followed the checks meanwhile
			o.recordResume(tx, was, g)
			touchMeta(tx, &g.Meta)
		}
		return true
	})
	lifecycle.ForgetStartedCooldowns(tx, g.UID)
	tx.Emit(lifecycle.GroupEvent(g, autoscaling.EventGroupResumed, "", note.ResumedBy(req.name(), g.ID)))
	requestRulesAgain(tx, was, g)
	return g, nil
}

// requestRulesAgain lets alarms in ALARM execute their rules with the next evaluation,
// if what held them has ended: the pause, or the suspension of process ALARM.
func requestRulesAgain(tx *fsm.Tx, was, is *autoscaling.Group) {
	if !areAlarmsHeld(was) || areAlarmsHeld(is) {
		return
	}
	for _, a := range slices.Collect(tx.AlarmTasks(is.UID)) { // a copy: the loop changes the alarms
		if a.RequestTime != 0 {
			c := *a
			c.RequestTime = 0
			tx.PutAlarmTask(&c)
		}
	}
}

func areAlarmsHeld(g *autoscaling.Group) bool {
	return g.State == autoscaling.GroupPaused || lifecycle.Suspends(g, autoscaling.ProcessAlarm)
}
