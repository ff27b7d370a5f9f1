package days

import (
	"fmt"
	"time"
)

// firstOverrideSeed is the first seed that has overrides.
const firstOverrideSeed = 600000

// override is one that the user has given. A bound of -1 was not ordered.
type override struct {
	minSize, maxSize int
	end              time.Time
	lateTicks        int // with a leader, since its end
	setSize          int // that a command has left during it
}

// planOverrides draws overrides, which last through whatever the other steps do. A later one may replace an earlier one.
func (d *days) planOverrides(r dice) {
	if d.seed < firstOverrideSeed {
		return
	}
	for at := 90 * time.Minute; at < runTime-4*time.Hour; at += r.minutes(50, 170, 310, 430) {
		own := newDice(d.seed, r.Uint64())
		d.after(at, func() { d.giveOverride(own) })
	}
}

func (d *days) giveOverride(r dice) {
	length := r.minutes(4, 20, 65, 190)
	o := pick(r, override{minSize: 3, maxSize: -1}, override{minSize: 12, maxSize: -1},
		override{minSize: -1, maxSize: 1}, override{minSize: 2, maxSize: 5})
	args := []string{"group", "override", "worker", "--for", length.String()}
	if o.minSize >= 0 {
		args = append(args, "--min", fmt.Sprint(o.minSize))
	}
	if o.maxSize >= 0 {
		args = append(args, "--max", fmt.Sprint(o.maxSize))
	}
	d.earlyTime = time.Now() // its launches begin before the command returns
	o.end = time.Now().Add(length)
	d.override = &o
	d.mustAsctl(args...)
	switch r.IntN(4) {
	case 0:
		d.after(length-time.Minute, func() { d.killLeader(r) })
	case 1:
		d.after(length/2, d.clearOverride)
	case 2:
		d.after(length/2, d.applyTenTimes)
	}
}

func (d *days) clearOverride() {
	d.earlyTime = time.Now()
	d.override = nil
	d.mustAsctl("group", "override", "worker", "--clear")
}

func (d *days) applyTenTimes() {
	if d.deploy != nil || int(d.group.GetLaunchConfiguration().GetVersion()) != d.files.version {
		return // an apply could start a deploy that the promises do not expect
	}
	for range 10 {
		d.apply()
	}
}

// checkOverride judges G11.
func (d *days) checkOverride() {
	o, shown := d.override, d.group.GetOverride()
	switch {
	case o == nil && shown != nil:
		d.breakf(orders, "an override outlasts its end")
	case o == nil:
	case !isAhead(o.end):
		d.earlyTime = time.Now()
		o.lateTicks++
		if shown == nil || o.lateTicks > 1 { // a new leader gets one tick
			d.override = nil
			d.checkOverride()
		}
	case shown == nil:
		d.breakf(orders, "an override ends %s early", time.Until(o.end))
	case o.minSize >= 0 && d.desired < o.minSize, o.maxSize >= 0 && d.desired > o.maxSize:
		d.breakf(orders, "the desired capacity %d is outside the override %+v", d.desired, *o)
	}
}
