package days

import (
	"slices"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// deploy is the last version that the user has applied, until its refresh ends.
type deploy struct {
	version     int
	isRegretted bool // the user has rolled it back
	metAccident bool // which may fail a good version
	underAlarm  bool // of the refresh that it repeats
	wasEmpty    bool // the group wanted no instance, so the version may not have been tried
}

// checkDeploy judges G4.
func (d *days) checkDeploy() {
	p := d.deploy
	if p == nil {
		return
	}
	isNew := func(w *worker) bool { return w.version == p.version }
	p.metAccident = p.metAccident || hungLaunch.applies(d) || d.trouble.isRecent() || isAhead(d.busyFailsUntil)
	refresh := d.group.GetRefresh()
	isAtCanary := refresh.GetState() == pb.Refresh_CANARY
	p.wasEmpty = p.wasEmpty || d.desired == 0 && !d.files.triesAtZero()
	if int(refresh.GetTarget().GetVersion()) == p.version && !d.isRefreshing() {
		d.deploy = nil
		d.checkOutcome(p, refresh)
		return
	}
	g := goal{
		promise: deploys, what: "a deploy does not advance",
		takes:      d.files.canaryTime + d.program.startTime(),
		exceptions: []*exception{runawayBound, protectedAboveMax, unknownAboveMax, hungLaunch, failingChecks, launchLimit, fullQuota},
	}
	if isAhead(d.busyFailsUntil.Add(busyFailureTime)) { // a canary gets that long to answer
		g.takes += busyFailureTime
	}
	if d.files.isSingleUse && refresh.GetSource().GetVersion() > int32(p.version) {
		g.takes += d.files.canaryTime // an instance from before the deploy is watched first, and its finish proves nothing
	}
	if p.underAlarm && (isAtCanary || refresh.GetState() == pb.Refresh_BAKING) {
		g.takes += alarmSettleTime
	}
	isGoal := isNew
	if refresh.GetState() == pb.Refresh_ROLLING_BACK {
		isGoal = func(w *worker) bool { return w.version == int(refresh.GetSource().GetVersion()) }
	} else {
		g.exceptions = append(g.exceptions, manyFinish, hungOldLaunch)
	}
	launched := count(d.launching, isGoal) + count(d.serving, isGoal)
	g.progress = [...]int{p.version, int(refresh.GetState()), int(refresh.GetRemaining()), launched}
	if isAtCanary { // a scale-in or the user may take the canary, whose time then starts again
		size := max(d.desired, len(d.serving)-count(d.serving, isNew)) // busy workers leave long after desired has fallen
		g.progress = [...]int{p.version, d.desired, size, d.onStandby}
	}
	if isAtCanary && launched == 0 {
		canary := g
		canary.what = "a version gets no canary"
		canary.progress = p.version
		canary.exceptions = append(slices.Clone(g.exceptions), scaleOut)
		if d.isAtQuota { // an old instance has to make room
			canary.exceptions = append(canary.exceptions, protection)
		}
		d.expect(canary)
	}
	switch {
	case refresh.GetState() == pb.Refresh_ROLLING_BACK:
		g.what = "a rollback does not advance"
		g.exceptions = append(g.exceptions, protection, badVersion)
	case d.flaws[p.version] != works:
		g.what = "a bad version is not rolled back"
		g.takes += launchTimeout
	case count(d.serving, func(w *worker) bool { return !isNew(w) && w.isProtected() }) > 0:
		g.exceptions = append(g.exceptions, protection)
	}
	d.expect(g)
}

func (d *days) checkOutcome(p *deploy, refresh *pb.Refresh) {
	isDeployed := refresh.GetState() == pb.Refresh_SUCCESSFUL
	isWanted := d.flaws[p.version] == works && !p.isRegretted
	switch {
	case isWanted && !isDeployed && !p.metAccident:
		d.breakf(deploys, "a good version ends as %s: %s", refresh.GetState(), refresh.GetMessage())
	case !isWanted && isDeployed && !p.wasEmpty:
		d.breakf(deploys, "a version that %s is not rolled back", d.flaws[p.version])
	case refresh.GetState() != pb.Refresh_FAILED && !d.files.hidesTasks():
		for _, w := range d.serving {
			isLeftOver := (w.version == p.version) != isDeployed
			if isLeftOver && w.runs() && !w.wasOnStandby && !w.isProtected() {
				d.breakf(deploys, "%s of version %d serves after a refresh that is %s", w.id, w.version, refresh.GetState())
			}
		}
	}
}
