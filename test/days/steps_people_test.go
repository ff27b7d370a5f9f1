package days

import (
	"fmt"
	"slices"
	"time"
)

func (d *days) apply(flags ...string) {
	if !d.asctl(append([]string{"apply", "-f", "-"}, flags...)...) {
		d.t.Fatal("an apply has failed")
	}
}

// editFiles changes the sizes and the hooks, and sometimes the way of scaling or the version with them.
func (d *days) editFiles(r dice) {
	f := &d.files
	var flags []string
	hooks := drawHooks(r)
	if r.oneIn(3) {
		hooks = slices.Concat(hooks, f.hooks)
	} else {
		flags = []string{"--prune"}
		if r.oneIn(4) {
			f.features = drawFeatures(r)
			f.suitSingleUse()
			d.run = nil
		}
	}
	slices.Sort(hooks)
	f.hooks = slices.Compact(hooks)
	f.drawSizes(r)
	if r.oneIn(4) {
		d.newVersion(works)
	}
	d.logFiles()
	d.apply(flags...)
	d.acceptSize()
	clear(d.delays)
}

func (d *days) newVersion(f flaw) {
	d.files.version++
	d.flaws[d.files.version] = f
	d.deploy = &deploy{version: d.files.version, wasEmpty: d.desired == 0 && !d.files.triesAtZero()}
	d.logf("== version %d %s", d.files.version, f)
}

func (d *days) deployGood(dice) {
	d.newVersion(works)
	d.apply()
}

// deployBad deploys a bad version, and its fix a while later. Without a check, nothing could tell that one hangs.
func (d *days) deployBad(r dice) {
	f := pick(r, crashes, quits)
	if d.program.hasCheck && r.oneIn(2) {
		f = hangs
	}
	d.after(r.minutes(3, 15, 45), func() { d.deployGood(r) })
	if len(d.serving) == 1 && !d.serving[0].isBusy() && r.oneIn(2) {
		d.logf("== the only worker crashes")
		d.exit(d.serving[0], 1)
		d.unlocked(func() { time.Sleep(time.Second) })
	}
	d.newVersion(f)
	d.apply()
}

func (d *days) deployTwice(r dice) {
	d.deployGood(r)
	d.after(r.minutes(1, 3, 8), func() { d.deployGood(r) })
}

func (d *days) deployAndRegret(r dice) {
	d.deployGood(r)
	d.regretSoon(r)
}

func (d *days) regretSoon(r dice) {
	d.after(r.minutes(1, 4, 20), func() {
		source := int(d.group.GetRefresh().GetSource().GetVersion())
		if d.flaws[source] != works {
			return
		}
		verb := pick(r, "cancel-refresh", "rollback")
		d.earlyTime = time.Now() // its launches may begin before the command returns
		if !d.asctl("group", verb, "worker") {
			return
		}
		d.deploy = nil
		if verb == "rollback" {
			d.deploy = &deploy{version: int(d.group.GetRefresh().GetTarget().GetVersion()), isRegretted: true}
		}
	})
}

// standBy takes an instance out of service for a while. If it cannot return, the user removes it.
func (d *days) standBy(r dice) {
	if len(d.serving) == 0 {
		return
	}
	w := pick(r, d.serving...)
	name := "worker/" + w.id
	d.earlyTime = time.Now()
	if !d.asctl("instance", "enter-standby", name, fmt.Sprint("--decrement=", r.oneIn(2))) {
		return
	}
	w.wasOnStandby = true
	d.acceptSize()
	d.after(r.minutes(5, 40), func() {
		if !d.asctl("instance", "exit-standby", name) {
			w.isRemoved = true
			d.asctl("instance", "remove", name, "--yes")
		}
		d.acceptSize()
	})
}

func (d *days) drain(r dice) {
	if d.isDraining {
		return
	}
	host := "cloud/" + pick(r, hosts...).ID
	d.moveTime = time.Now() // a worker may leave before the command returns
	knowsTasks := d.files.hasBusyCheck() || d.files.isSingleUse
	if knowsTasks && d.seed%2 == 0 { // a draw would change the known seeds
		d.isDraining = d.asctl("host", "drain", host, "--for-reboot")
		for minute := range time.Duration(9) {
			d.after(minute*time.Minute+tick, func() { d.checkReboot(host) })
		}
	} else {
		d.isDraining = d.asctl("host", "drain", host)
	}
	d.after(r.minutes(10, 60), func() { d.isDraining = !d.asctl("host", "uncordon", host) })
}
