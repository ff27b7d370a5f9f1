package days

import (
	"time"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// alarmSettleTime is how long a canary or a bake time waits for the episode's alarm to end: two periods, and five minutes.
const alarmSettleTime = 6 * time.Minute

// repeatUnderAlarm deploys a version that raises an alarm, and repeats the refresh while that alarm stands. The group
// must be one whose workers stay.
func (d *days) repeatUnderAlarm(r dice) bool {
	if d.minSize == 0 || d.files.isSingleUse || d.program.maxTasks > 0 {
		return false
	}
	d.logf("== a version raises an alarm, and is deployed again")
	d.mustAsctl("alarm-task", "create", "worker/faults", "--metric", "faults", "--period", "30s",
		"--comparison", "GREATER_THAN", "--threshold", "0", "--fails-refresh")
	d.deployGood(r)
	d.deploy.metAccident = true
	end := time.Now().Add(episodeTime / 2)
	isRepeated := false
	var reportFaults func()
	reportFaults = func() {
		d.mustAsctl("metric", "put", "worker", "faults=1")
		state := d.getGroup().GetRefresh().GetState()
		if state == pb.Refresh_ROLLED_BACK && !isRepeated {
			isRepeated = true
			d.earlyTime = time.Now() // its launches may begin before the command returns
			d.mustAsctl("group", "refresh", "worker")
			d.deploy = &deploy{version: d.files.version, metAccident: true, underAlarm: true}
		}
		if isAhead(end) {
			d.after(tick, reportFaults)
			return
		}
		if isRepeated && state == pb.Refresh_SUCCESSFUL {
			d.breakf(deploys, "a repeated refresh succeeds under the alarm that has rolled its version back")
		}
		d.mustAsctl("alarm-task", "delete", "worker/faults", "--yes")
		d.deployGood(r)
	}
	d.after(tick, reportFaults)
	return true
}
