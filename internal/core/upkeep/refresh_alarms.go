package upkeep

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess/versions"
)

// What an alarm with fails_refresh says about a version depends on when it entered ALARM:
//
//	during this refresh     the refresh fails
//	during an earlier one   the canary waits until it ends or settles; if it lasts, the bake time waits for it too
//	at another time         nothing, since it may have no cause in any version

// unsettledAlarms returns the group's alarms with fails_refresh that are not OK.
func (t *RefreshTally) unsettledAlarms() (alarms []*autoscaling.AlarmTask) {
	for a := range t.r.AlarmTasks(t.g.UID) {
		if a.FailsRefresh && !a.Disabled && a.State != autoscaling.AlarmOK {
			alarms = append(alarms, a)
		}
	}
	return alarms
}

// alarmFailure returns which alarm has entered ALARM during the refresh, or "".
func (t *RefreshTally) alarmFailure() note.Note {
	for _, a := range t.unsettledAlarms() {
		if a.State == autoscaling.AlarmAlarm && a.StateTime > t.f.StartTime {
			return note.RefreshAlarmed(a.ID, a.StateReason)
		}
	}
	return ""
}

// holdCanary continues or ends the wait before the canary.
func (d *refreshDecision) holdCanary() *RefreshStep {
	a, until := versions.HoldingAlarm(d.r, d.g, d.f.EarlierEndTime, d.now)
	if a == nil {
		return &RefreshStep{kind: stepStart, message: note.RefreshStarts()}
	}
	d.wakeAt(d.now.Add(autoscaling.RefreshInterval))
	return d.update(&RefreshStep{kind: stepBlock, message: note.RefreshWaitsForAlarm(a.ID, until, d.g.ID, d.g.Namespace)})
}

// awaitAlarms extends the refresh's last wait while the alarm of an earlier refresh may still end, and then fails it. It
// reports false if there is nothing to wait for.
func (d *refreshDecision) awaitAlarms() (*RefreshStep, bool) {
	if d.f.Approved || d.f.KeepsVersion() {
		return nil, false
	}
	for _, a := range d.unsettledAlarms() {
		if !a.BlamesRefresh(d.now) {
			continue
		}
		if a.State == autoscaling.AlarmAlarm && d.now >= d.f.WaitTime.Add(a.SettleTime()) {
			cause := fmt.Sprintf("alarm task %s is still in ALARM, which only a fast refresh ignores: %s", a.ID, a.StateReason)
			return d.fail(note.Text(cause)), true
		}
		d.wakeAt(d.now.Add(autoscaling.RefreshInterval))
		message := note.Text("waiting for alarm task " + a.ID + " to return to OK")
		return d.update(&RefreshStep{kind: stepWait, message: message}), true
	}
	return nil, false
}
