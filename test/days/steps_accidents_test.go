package days

import (
	"time"
)

// accidents are those that last.
type accidents struct {
	blindUntil      time.Time
	nextLaunchHangs bool
	refusal         error // the compute provider's answer to all calls
	trouble         trouble

	busyFailsFrom, busyFailsUntil time.Time
}

func (d *days) killLeader(dice) {
	d.logf("== the leader is killed")
	d.dropLeader(2 * time.Minute)
}

func (d *days) loseMajority(dice) {
	d.logf("== two nodes are down for ten minutes")
	d.successor().isDown.Store(true)
	d.dropLeader(10 * time.Minute)
}

func (d *days) blindSource(r dice) {
	length := r.minutes(2, 20, 90)
	d.logf("== the queue's source has no data for %s", length)
	d.blindUntil = time.Now().Add(length)
}

func (d *days) hangLaunch(dice) { d.nextLaunchHangs = true }

func (d *days) failDependency(r dice) {
	if !d.program.hasCheck || d.trouble.isRecent() {
		return
	}
	length := pick(r, 15*time.Second, 35*time.Second, 4*time.Minute, 15*time.Minute)
	d.logf("== a dependency fails all checks for %s", length)
	d.trouble = trouble{end: time.Now().Add(length), length: length, sharers: d.serving}
}
