package upkeep

import (
	"fmt"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/lifecycle"
)

// What an alarm with fails_refresh says about a version depends on when it entered ALARM:
//
//	during this refresh, or the last one to its version   the refresh fails
//	during an unsuccessful refresh to another version     it has to end within the bake time, which waits for that
//	at another time                                       nothing, since the version may be the fix

// alarmLag is how long an alarm's metric may still show instances that have left, beyond the alarm's own window.
const alarmLag = 5 * time.Minute

// alarmFailure returns which alarm shows that the version is bad, or "".
func (t *RefreshTally) alarmFailure() note.Note {
	for _, a := range lifecycle.RefreshAlarms(t.r, t.g) {
		isRepeated := t.f.RepeatsTarget && t.f.Inherits(a)
		if isRepeated || a.StateTime > t.f.StartTime {
			return note.RefreshAlarmed(a.ID, a.StateReason)
		}
	}
	return ""
}

// awaitAlarms extends the bake time while an inherited alarm may still end, and then fails the refresh. It reports false
// if there is no such alarm.
func (d *refreshDecision) awaitAlarms() (*RefreshStep, bool) {
	for _, a := range lifecycle.RefreshAlarms(d.r, d.g) {
		if !d.f.Inherits(a) {
			continue
		}
		if d.now >= d.f.WaitTime.Add(a.Window()+a.Period+alarmLag) {
			cause := fmt.Sprintf("alarm task %s is still in ALARM with this version: %s", a.ID, a.StateReason)
			return d.fail(note.Text(cause)), true
		}
		d.wakeAt(d.now.Add(autoscaling.RefreshInterval))
		message := note.Text("waiting for alarm task " + a.ID + " to leave ALARM")
		return d.update(&RefreshStep{kind: stepWait, message: message}), true
	}
	return nil, false
}

// describeStandingAlarm returns the warning of a refresh that succeeds under an alarm, or "".
func (t *RefreshTally) describeStandingAlarm() note.Note {
	alarms := lifecycle.RefreshAlarms(t.r, t.g)
	if len(alarms) == 0 {
		return ""
	}
	return note.Text("alarm task " + alarms[0].ID + " has been in ALARM since before the refresh, so it has not judged the version")
}
