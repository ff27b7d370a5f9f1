package judge

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// What an alarm with fails_refresh says about a version depends on when it entered ALARM:
//
//	during this refresh     the refresh fails
//	during an earlier one   the canary waits until it ends or settles; if it lasts, the bake time waits for it too
//	at another time         nothing, since it may have no cause in any version

// unsettledAlarms returns the group's alarms with fails_refresh that are not OK.
func (j *judgment) unsettledAlarms() (alarms []*autoscaling.AlarmTask) {
	for a := range j.r.AlarmTasks(j.g.UID) {
		if a.FailsRefresh && !a.Disabled && a.State != autoscaling.AlarmOK {
			alarms = append(alarms, a)
		}
	}
	return alarms
}

func (j *judgment) judgeAlarms() *Verdict {
	for _, a := range j.unsettledAlarms() {
		if a.State == autoscaling.AlarmAlarm && a.StateTime > j.f.StartTime {
			return fail(note.RefreshAlarmed(a.ID, a.StateReason))
		}
	}
	return nil
}

// judgeEarlierAlarm extends the refresh's last wait while the alarm of an earlier refresh may still end, and then fails it.
func (j *judgment) judgeEarlierAlarm() *Verdict {
	if !j.isOver() || !j.isAtLastWait() || j.g.NeedsApproval() || j.f.KeepsVersion() {
		return nil
	}
	for _, a := range j.unsettledAlarms() {
		if !a.BlamesRefresh(j.now) {
			continue
		}
		if a.State == autoscaling.AlarmAlarm && j.now >= j.f.WaitTime.Add(a.SettleTime()) {
			cause := fmt.Sprintf("alarm task %s is still in ALARM, which only a fast refresh ignores: %s", a.ID, a.StateReason)
			return failWait(note.Text(cause))
		}
		j.poll()
		return extendWait(note.Text("waiting for alarm task " + a.ID + " to return to OK"))
	}
	return nil
}
