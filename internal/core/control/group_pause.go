package control

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// GroupRequest names a group and nothing else.
type GroupRequest struct {
	Caller
	Name GroupName
}

// PauseGroup lets instances that are on their way finish and starts nothing new, until the group is resumed.
// It does nothing if the group is paused in that way.
func (o Operations) PauseGroup(tx *fsm.Tx, req GroupRequest) (*autoscaling.Group, error) {
	g, err := changeableGroup(tx, req.Name)
	if err != nil || g.State == autoscaling.GroupPaused && g.TimedPause == nil {
		return g, err
	}
	return pause(tx, g, nil, note.PausedBy(req.name(), g.ID)), nil
}

// PauseGroupUntil pauses the group until the order ends. If it is paused, the order replaces the end of that pause.
func (o Operations) PauseGroupUntil(tx *fsm.Tx, req OrderRequest) (*autoscaling.Group, error) {
	g, err := changeableGroup(tx, req.Name)
	if err != nil {
		return nil, err
	}
	order, err := req.order(tx.Now())
	if err != nil {
		return nil, err
	}
	return pause(tx, g, &order, note.PausedUntil(req.name(), g.ID, order.EndTime, order.Reason)), nil
}

// pause pauses the group until the order ends; nil: until it is resumed.
func pause(tx *fsm.Tx, g *autoscaling.Group, order *autoscaling.Order, why note.Note) *autoscaling.Group {
	tx.Emit(assess.GroupEvent(g, autoscaling.EventGroupPaused, "", why))
	return tx.ChangeGroup(g.UID, func(g *autoscaling.Group) bool {
		g.State = autoscaling.GroupPaused
		g.TimedPause = order
		touchMeta(tx, &g.Meta)
		return true
	})
}

// ResumeGroup ends a pause. The cooldown is cleared, changes that were made meanwhile
// take effect, and alarms in ALARM execute their rules again. If the group is not
// paused, ResumeGroup only clears the cooldown. It also ends a pause after wasted machines and the wait for
// unlisted ones, and lets the group try the hosts again that could not run its image.
func (o Operations) ResumeGroup(tx *fsm.Tx, req GroupRequest) (*autoscaling.Group, error) {
	was, err := changeableGroup(tx, req.Name)
	if err != nil {
		return nil, err
	}
	return o.resume(tx, was, note.ResumedBy(req.name(), was.ID)), nil
}

func (o Operations) resume(tx *fsm.Tx, was *autoscaling.Group, why note.Note) *autoscaling.Group {
	hadUnlisted := lifecycle.GiveUpUnlisted(tx, was.UID)
	hasEarlyEnds := len(was.Reclaims) > 0 || was.WarmRemovals.Count > 0
	isHeldBack := hadUnlisted || hasEarlyEnds || assess.HasWaste(tx.Reader, was) || len(was.Mismatches) > 0 || assess.TakesNoTasks(was)
	if was.State != autoscaling.GroupPaused && was.CooldownUntil <= tx.Now() && !isHeldBack {
		return was
	}
	g := tx.ChangeGroup(was.UID, func(g *autoscaling.Group) bool {
		g.CooldownUntil, g.CooldownCause = 0, ""
		if isHeldBack {
			lifecycle.ResetLaunchFailures(tx, g)
		}
		if g.State != autoscaling.GroupActive {
			g.State = autoscaling.GroupActive
			g.TimedPause = nil
			g.AllFailSince = 0 // no pass has followed the checks meanwhile
			o.recordResume(tx, was, g)
			touchMeta(tx, &g.Meta)
		}
		return true
	})
	lifecycle.ForgetStartedCooldowns(tx, g.UID)
	tx.Emit(assess.GroupEvent(g, autoscaling.EventGroupResumed, "", why))
	requestRulesAgain(tx, was, g)
	return g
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
	return g.State == autoscaling.GroupPaused || assess.Suspends(g, autoscaling.ProcessAlarm)
}
