package days

import (
	"time"
)

// idleAfter is how long a load rule keeps the last instance by default.
const idleAfter = 5 * time.Minute

// checkReturn judges G2: the desired capacity falls to what is asked for, and the surplus leaves.
func (d *days) checkReturn() {
	if d.files.hasMetrics() {
		d.checkReturnByMetrics()
	} else {
		d.checkReturnByClock()
	}
	if len(d.serving)-d.canaries > d.desired {
		g := goal{
			promise: comeback, what: "more instances serve than are desired", progress: len(d.serving),
			exceptions: []*exception{protection},
		}
		if d.files.hidesTasks() { // a new rule must itself see that the queue stays empty
			g.takes = idleAfter
		}
		d.checkBusySurplus(g)
		g.exceptions = append(g.exceptions, allBusy, hiddenTasks)
		d.expect(g)
	}
	for _, w := range d.leaving {
		takes := d.files.hookTimeout + max(d.files.stopTimeout, d.files.maxBusyTime)
		d.expect(goal{promise: comeback, what: w.id + " does not end", takes: takes})
	}
}

func (d *days) checkReturnByMetrics() {
	f := &d.files
	if f.hasAlarms() && d.metric() > 0 {
		return
	}
	g := goal{
		promise: comeback, what: "the group stays larger than its rules ask",
		progress:       [...]int{d.desired, int(d.term.Load())}, // a new leader watches a whole scale-in window itself
		awaitsCooldown: f.hasAlarms(), exceptions: []*exception{blindness, scaleOut, badVersion, failingChecks},
	}
	asked := f.windowSize()
	if d.isRefreshing() && f.triesAtZero() {
		asked = max(asked, 1)
	}
	if f.has(loadRule) {
		asked = max(asked, d.loadSize())
		g.takes = idleAfter
	}
	if f.has(trackingRule) {
		isBlind := len(d.serving) == 0
		if isBlind || count(d.serving, (*worker).isBusy) > 0 {
			return
		}
		g.takes += time.Minute // its scaleInWindow
		g.exceptions = append(g.exceptions, failingChecks, hungLaunch)
	}
	if len(d.serving) > d.desired {
		g.exceptions = append(g.exceptions, protection)
	}
	if d.desired > d.bounded(asked) {
		d.expect(g)
	}
}

// checkReturnByClock is for a group without metrics. It keeps a size that was set, until a window or a task ends that.
func (d *days) checkReturnByClock() {
	f := &d.files
	window := f.windowSize()
	if window > 0 && f.has(sizeSchedule, ruleSchedule) { // the next task takes over
		d.setSize = max(d.setSize, window)
	} else if window > 0 && d.setSize <= window && d.bounded(window) >= d.setSize { // a person may ask for more than a window
		d.setSize = 0
	}
	asked := max(window, d.setSize)
	if d.override != nil {
		asked = max(asked, d.override.setSize)
	}
	if d.desired > d.bounded(asked) {
		d.expect(goal{
			promise: comeback, what: "the group stays larger than its windows and schedules ask", progress: d.desired,
			exceptions: []*exception{nothingScalesIn},
		})
	}
	if d.run == nil && window == 0 && d.override == nil {
		d.setSize = min(d.setSize, d.desired)
	}
}

// acceptSize takes the desired capacity that a command has left as the user's choice. In an override, it ends with that.
func (d *days) acceptSize() {
	group := d.getGroup()
	d.setSize = int(group.GetDesiredCapacity())
	if o := group.GetOverride(); o != nil {
		if d.override != nil {
			d.override.setSize = d.setSize
		}
		d.setSize = int(o.GetReturnCapacity())
	}
}
