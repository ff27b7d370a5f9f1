package days

// checkGrowth judges G1: the desired capacity follows what asks for more, and launches follow the desired capacity.
func (d *days) checkGrowth() {
	f := &d.files
	if len(d.launching)+len(d.serving) < d.desired {
		d.expect(goal{
			promise: growth, what: "nothing launches below the desired capacity", progress: len(d.workers),
			exceptions: []*exception{runawayBound, badVersion, failingChecks, launchLimit, fullQuota},
		})
	}
	d.checkBrokenGroup()
	if d.desired >= d.maxSize {
		return
	}
	rise := func(who string, awaitsCooldown bool, exceptions ...*exception) {
		d.expect(goal{
			promise: growth, what: who + " asks for more in vain", progress: [...]any{d.desired, d.finishTime},
			awaitsCooldown: awaitsCooldown, exceptions: exceptions,
		})
	}
	if f.windowSize() > d.desired {
		rise("the window", false)
	}
	if f.has(loadRule) && d.loadSize() > d.desired {
		rise("the load rule", false, blindness)
	}
	if f.hasAlarms() && d.metric() > highThreshold {
		rise("the alarm", true, blindness, scaleOut, runawayBound, badVersion, failingChecks)
	}
	isSaturated := len(d.serving) >= d.desired && count(d.serving, (*worker).isBusy) == len(d.serving)
	if f.has(trackingRule) && isSaturated {
		rise("the tracking rule", true, failingChecks)
	}
}

// loadSize returns the capacity that a load rule asks for.
func (d *days) loadSize() int {
	return (d.metric() + d.files.perInstance() - 1) / d.files.perInstance()
}

// checkBrokenGroup expects the advice to roll back once a bad version, which had no canary, keeps the group from working.
func (d *days) checkBrokenGroup() {
	if d.desired == 0 || d.isRefreshing() || !badVersion.applies(d) {
		return
	}
	d.expect(goal{promise: growth, what: "no new instance works", takes: launchTimeout, exceptions: []*exception{badDeploy}})
}
