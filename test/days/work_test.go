package days

import (
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/fieldmaskpb"

	"github.com/asctl/as/cmd/asctl/client"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// firstWorkSeed is the first seed that may have a busy check or single use. Each lower one keeps the days in which it
// has found a fault.
const firstWorkSeed = 5000

// workFields are the fields of the group that tell AS about tasks. No edit changes them.
type workFields struct {
	maxBusyTime time.Duration // 0: there is no busy check
	isSingleUse bool
	maxLaunches int // in an hour; 0: no bound
}

func (f *workFields) hasBusyCheck() bool { return f.maxBusyTime > 0 }

// triesAtZero reports whether a deploy keeps one worker, even if no task waits.
func (f *files) triesAtZero() bool { return f.has(loadRule) && (f.hasBusyCheck() || f.isSingleUse) }

// hidesTasks reports whether AS has to assume a task in each instance.
func (f *workFields) hidesTasks() bool { return f.isSingleUse && !f.hasBusyCheck() }

func (f *workFields) perInstance() int {
	if f.isSingleUse {
		return 1
	}
	return tasksPerInstance
}

func (f *workFields) renderWork() (spec string) {
	if f.hasBusyCheck() {
		spec += fmt.Sprintf(", busyCheck: {command: [is-busy], maxBusyTime: %s}", f.maxBusyTime)
	}
	if f.isSingleUse {
		spec += fmt.Sprintf(", singleUse: true, minUptime: 5s, maxLaunchesPerHour: %d", f.maxLaunches)
	}
	return spec
}

// drawWork adds a busy check, single use, both or neither to the files and the program.
func (d *days) drawWork(r dice) {
	if d.seed < firstWorkSeed {
		return
	}
	f := &d.files
	p := &d.program
	if r.oneIn(2) {
		f.maxBusyTime = r.minutes(15, 60)
		f.stopTimeout = r.minutes(1, 1, 5)
		r.oneIn(2) // the known seeds depend on this draw
		p.protects = p.protects && r.oneIn(2)
		p.lingers = r.oneIn(3)
		p.fallsSilent = r.oneIn(3)
	}
	if r.oneIn(3) {
		f.isSingleUse = true
		f.maxLaunches = pick(r, 0, 0, 30)
		p.maxTasks = 1
		p.countsRunning = true
		f.suitSingleUse()
		f.drawSizes(r)
	}
}

// suitSingleUse gives a single-use group a load rule in place of other metrics, and without a check a lifetime and no pool.
func (f *files) suitSingleUse() {
	if f.isSingleUse && f.hasMetrics() {
		onMetrics := []feature{simpleAlarms, stepAlarms, trackingRule, loadRule}
		f.features = slices.DeleteFunc(f.features, func(one feature) bool { return slices.Contains(onMetrics, one) })
		f.features = append(f.features, loadRule)
	}
	if f.hidesTasks() {
		f.features = slices.DeleteFunc(f.features, func(one feature) bool { return one == warmPool })
	}
	if f.hidesTasks() && !f.has(lifetime) {
		f.features = append(f.features, lifetime)
	}
}

// planBusySteps draws the steps that only a group with a busy check has.
func (d *days) planBusySteps(r dice) {
	if !d.files.hasBusyCheck() {
		return
	}
	for at := 6 * time.Hour; at < runTime-2*time.Hour; at += r.minutes(70, 130, 250) {
		step := pick(r, (*days).breakBusyCheck, (*days).removeWorker, (*days).removeWorker)
		own := newDice(d.seed, r.Uint64())
		d.after(at, func() { step(d, own) })
	}
}

func (d *days) breakBusyCheck(r dice) {
	length := r.minutes(3, 20, 60)
	d.logf("== the busy check fails for %s", length)
	d.busyFailsFrom = time.Now()
	d.busyFailsUntil = time.Now().Add(length)
}

// shrinkWithoutCheck tries an update that drops the busy check and leaves fewer places than tasks. Outside a deploy no
// instance would keep its check, so AS has to refuse. A single-use group keeps its tasks without a check.
func (d *days) shrinkWithoutCheck(r dice) {
	busy := count(d.serving, (*worker).isBusy)
	needsCheck := d.files.hasBusyCheck() && !d.files.isSingleUse && busy > 0
	if !needsCheck || !d.isCalm() || !r.oneIn(10) {
		return
	}
	size := int32(r.IntN(busy))
	field := pick(r, "desired_capacity", "max_size")
	_, err := callAs(d, d.token, pb.NewGroupServiceClient(d).UpdateGroup, &pb.UpdateGroupRequest{
		Group:      &pb.Group{Name: groupName, MinSize: &size, MaxSize: &size, DesiredCapacity: &size},
		UpdateMask: &fieldmaskpb.FieldMask{Paths: []string{"busy_check", "min_size", field}},
	})
	d.logf("== an update drops the busy check, with %s %d: %v", field, size, err)
	if client.Reason(err) != "WRONG_STATE" {
		d.breakf(tasks, "an update that drops the check of %d busy workers and shrinks their group gets no WRONG_STATE", busy)
	}
}

func (d *days) askRemoval(w *worker) {
	wasRemoved := w.isRemoved
	w.isRemoved = true // its signal may come before asctl returns
	if !d.asctl("instance", "remove", "worker/"+w.id, "--yes") {
		w.isRemoved = wasRemoved
	}
}

// removeWorker removes an instance. The leader may die during its signal, and the user may lose patience.
func (d *days) removeWorker(r dice) {
	if len(d.serving) == 0 {
		return
	}
	w := pick(r, d.serving...)
	name := "worker/" + w.id
	d.askRemoval(w)
	d.acceptSize()
	clear(d.delays)                                                        // it may have been the canary
	d.after(d.program.startTime()+time.Minute, func() { clear(d.delays) }) // its replacement starts a cooldown
	if r.oneIn(3) && !isAhead(d.downUntil) {
		d.unlocked(func() { time.Sleep(signalLatency / 2) })
		d.killLeader(r)
	}
	d.after(r.minutes(2, 8), func() {
		if w.isRemoved && w.runs() && r.oneIn(2) {
			w.isForced = true // the kill may come before the answer
			if !d.asctl("instance", "remove", name, "--yes", "--force") {
				w.isForced = false
			}
		}
	})
}
