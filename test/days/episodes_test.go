package days

import (
	"fmt"
	"slices"
	"time"

	"github.com/asctl/as/internal/providers"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	// firstEpisodeSeed is the first seed that has episodes.
	firstEpisodeSeed = 8000
	// firstOutageSeed is the first seed that also has refuseDuringBakeTime.
	firstOutageSeed = 9000
	// firstAlarmSeed is the first seed that also has repeatUnderAlarm.
	firstAlarmSeed = 500000
	// episodeTime is the gap between other steps that an episode needs.
	episodeTime = 45 * time.Minute
)

// episodes are steps that need a certain state of the group. Each reports whether it has begun.
var episodes = []func(*days, dice) bool{(*days).pinWithJob, (*days).refuseDuringLaunch, (*days).moveQueue, (*days).deployAtQuota}

// planEpisodes tries an episode every few minutes, and rests for hours after one.
func (d *days) planEpisodes(r dice, pause time.Duration) {
	if d.seed < firstEpisodeSeed {
		return
	}
	choices := episodes
	if d.seed >= firstOutageSeed {
		choices = append(slices.Clone(episodes), (*days).refuseDuringBakeTime)
	}
	if d.seed >= firstAlarmSeed {
		choices = append(choices, (*days).repeatUnderAlarm)
	}
	d.after(pause, func() {
		episode := pick(r, choices...)
		own := newDice(d.seed, r.Uint64())
		if d.isCalm() && episode(d, own) {
			d.planEpisodes(r, r.minutes(120, 300))
		} else {
			d.shrinkWithoutCheck(own)
			d.planEpisodes(r, 2*time.Minute)
		}
	})
}

// isCalm reports whether the version of the files is deployed, and no other step lasts or is near.
func (d *days) isCalm() bool {
	isNear := func(a appointment) bool { return time.Until(a.time) < episodeTime }
	isDeployed := d.deploy == nil && !d.isRefreshing() && int(d.group.GetLaunchConfiguration().GetVersion()) == d.files.version
	hasAccident := d.trouble.isRecent() || isAhead(d.blindUntil) || isAhead(d.busyFailsUntil) || hungLaunch.applies(d)
	return isDeployed && !hasAccident && !d.isDraining && d.override == nil && !slices.ContainsFunc(d.agenda, isNear)
}

func (d *days) mustAsctl(args ...string) {
	if !d.asctl(args...) {
		d.t.Fatalf("asctl %q has failed", args)
	}
}

// pinWithJob returns to the previous version with another launch job, or none. The user may regret that, and later unpins.
func (d *days) pinWithJob(r dice) bool {
	f := &d.files
	earlier := int(d.group.GetRefresh().GetSource().GetVersion())
	isUsable := d.flaws[earlier] == works && earlier < f.version && earlier >= f.queueVersion
	if !f.hasJob(prepareHook) || !isUsable || d.desired == 0 {
		return false
	}
	d.logf("== the group is pinned to version %d", earlier)
	f.pin = earlier
	f.scriptEdits++
	f.jobPlaces[prepareHook] = pick(r, "", f.jobPlaces[prepareHook], drawPlace(r, prepareHook))
	d.deploy = &deploy{version: earlier}
	d.recordScript()
	d.logFiles()
	d.apply("--prune")
	if !r.oneIn(3) {
		d.after(r.minutes(4, 20), func() {
			state := d.group.GetRefresh().GetState()
			if state == pb.Refresh_ROLLING_BACK || state == pb.Refresh_ROLLED_BACK { // checkOutcome judges that
				return
			}
			d.earlyTime = time.Now() // its launches may begin before the command returns
			d.mustAsctl("group", "rollback", "worker")
			d.deploy = &deploy{version: earlier, isRegretted: true}
		})
	}
	d.after(episodeTime-5*time.Minute, d.unpin)
	return true
}

func (d *days) unpin() {
	d.logf("== the pin is removed")
	d.earlyTime = time.Now() // the canary may launch before the deploy is recorded
	d.files.pin = 0
	d.recordScript()
	d.apply()
	group := d.getGroup()
	isBack := int(group.GetLaunchConfiguration().GetVersion()) == d.files.version
	if !isBack || group.GetRefresh().GetId() != d.group.GetRefresh().GetId() {
		d.deploy = &deploy{version: d.files.version, wasEmpty: d.desired == 0}
	} else if d.deploy != nil { // the pin's refresh has to end, and leave no instance
		d.deploy.isRegretted = true
	}
}

// refuseDuringLaunch lets the successor of a crashed worker take a long task within its minUptime. Then the provider fails.
func (d *days) refuseDuringLaunch(r dice) bool {
	idle := slices.IndexFunc(d.serving, func(w *worker) bool { return !w.isBusy() })
	f := &d.files
	if f.maxBusyTime == 0 || f.has(warmPool) || f.jobPlaces != nil || idle < 0 {
		return false
	}
	d.logf("== a worker crashes, and long tasks arrive")
	d.mustAsctl("group", "update", "worker", "--min-uptime", (d.program.startTime() + 90*time.Second).String())
	d.earlyTime = time.Now()
	d.exit(d.serving[idle], 1)
	d.addLongTasks(len(d.serving))
	d.after(d.program.startTime()+time.Minute, func() {
		starts := func(w *worker) bool { return w.isBusy() && w.state == pb.Instance_PENDING }
		length := launchTimeout + r.minutes(1, 4)
		d.refusal = providers.Errorf(pick(r, providers.Unauthorized, providers.Unavailable), "the cloud refuses the call")
		d.logf("== the provider refuses all calls for %s, while %d busy workers launch", length, count(d.launching, starts))
		d.busyFailsFrom = time.Now()
		d.busyFailsUntil = time.Now().Add(length)
		d.after(length, func() {
			d.refusal = nil
			d.mustAsctl("group", "update", "worker", "--clear", "min-uptime")
			d.apply()
		})
	})
	return true
}

// refuseDuringBakeTime deploys a version, and lets the provider fail from the start of its bake time until after its end.
// The group must be one whose workers stay.
func (d *days) refuseDuringBakeTime(r dice) bool {
	if d.minSize == 0 || d.files.isSingleUse || d.program.maxTasks > 0 {
		return false
	}
	d.deployGood(r)
	d.awaitBakeTime(time.Now().Add(episodeTime/2), func() {
		const length = 4 * time.Minute
		d.logf("== the provider refuses all calls for %s, while a version bakes", length)
		d.refusal = providers.Errorf(providers.Unavailable, "the cloud refuses the call")
		d.busyFailsFrom = time.Now()
		d.busyFailsUntil = time.Now().Add(length)
		d.after(length, func() {
			if d.group.GetRefresh().GetState() == pb.Refresh_SUCCESSFUL {
				d.breakf(deploys, "a refresh succeeds while nothing shows that its machines run")
			}
			d.refusal = nil
		})
	})
	return true
}

// awaitBakeTime calls then in the first tick in which new workers bake, unless the deadline passes before.
func (d *days) awaitBakeTime(deadline time.Time, then func()) {
	d.after(tick, func() {
		refresh := d.group.GetRefresh()
		switch {
		case refresh.GetState() == pb.Refresh_BAKING && refresh.GetReplaced() > 0:
			then()
		case isAhead(deadline):
			d.awaitBakeTime(deadline, then)
		}
	})
}

func (d *days) addLongTasks(n int) {
	d.queue.waiting = append(d.queue.waiting, slices.Repeat([]time.Duration{longestTask}, n)...)
}

// moveQueue deploys a version that reads another queue, as does the rule. The backlog stays for the earlier versions.
func (d *days) moveQueue(r dice) bool {
	f := &d.files
	if !f.hidesTasks() || !f.has(loadRule) || f.queueVersion > 0 || count(d.serving, (*worker).isBusy) == 0 {
		return false
	}
	d.logf("== the group and its rule move to another queue")
	d.addLongTasks(f.maxSize)
	d.queue.former = d.queue.waiting
	d.queue.waiting = nil
	f.queueVersion = f.version + 1
	d.logFiles()
	d.deployGood(r)
	if r.oneIn(2) {
		d.regretSoon(r)
		d.after(episodeTime-5*time.Minute, func() { d.deployGood(r) })
	}
	return true
}

// deployAtQuota deploys while the instances fill the quota, so a successor's launch job would get no machine.
// The group must be one in which no place comes free by itself.
func (d *days) deployAtQuota(r dice) bool {
	f := &d.files
	size := len(d.serving)
	needsMachine := f.hasJob(prepareHook) && f.jobPlaces[prepareHook] != inInstance
	isSteady := size > 0 && size == d.minSize && size == d.desired && size == len(d.existing)
	mayShrink := d.program.maxTasks > 0 || f.has(minSchedule)
	if !needsMachine || !isSteady || mayShrink {
		return false
	}
	d.logf("== the quota leaves no room for a launch job")
	d.mustAsctl("namespace", "update", "default", "--quota", fmt.Sprint("instances=", size))
	d.isAtQuota = true
	d.deployGood(r)
	serving := d.serving
	d.after(25*time.Minute, func() {
		if count(serving, (*worker).runs) < size {
			d.breakf(deploys, "an instance is stopped, although its successor's launch job has no room")
		}
		d.mustAsctl("namespace", "update", "default", "--clear", "quota")
		d.isAtQuota = false
	})
	return true
}
