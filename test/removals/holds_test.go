package removals

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
)

const (
	// taskTime is how long a task takes that ends by itself.
	taskTime = 30 * time.Minute
	// endless is longer than any story.
	endless = 1000 * time.Hour
)

// hold is a reason for an instance to stay.
type hold struct {
	name         string
	edit         func(*autoscaling.GroupSpec) // what the hold needs of the group; may be nil
	begin        func(*world)
	runsJob      bool
	canBeginLate bool          // also while the replacement launches
	horizon      time.Duration // of a story whose instance stays; 0: 150 minutes
}

var holds = []hold{
	{name: "no hold", begin: func(*world) {}},
	{name: "protection without expiry", begin: protectForAnHour, canBeginLate: true},
	{name: "protection with expiry", begin: protectTask, canBeginLate: true},
	{name: "renewed protection", begin: renewProtection, horizon: 52 * time.Hour},
	{name: "both protections", begin: protectTwice, canBeginLate: true},
	{name: "job", begin: startJob, runsJob: true, canBeginLate: true},
	{name: "busy", edit: checkBusy, begin: busyFor(taskTime), canBeginLate: true},
	{name: "always busy", edit: checkBusy, begin: busyFor(endless)},
	{name: "single use", edit: useOnce, begin: finishLater},
	{name: "single use without an end", edit: useOnce, begin: func(*world) {}, horizon: 7 * time.Hour},
}

func checkBusy(g *autoscaling.GroupSpec) {
	g.BusyCheck = &autoscaling.BusyCheck{HTTPPath: "/busy", Port: 80, MaxBusyTime: time.Hour}
}

func useOnce(g *autoscaling.GroupSpec) {
	g.SingleUse = true
	if g.MaxInstanceLifetime == 0 {
		g.MaxInstanceLifetime = 6 * time.Hour
	}
}

// protection returns a request about the held instance.
func (w *world) protection(isProtected bool) control.SetInstanceProtectionRequest {
	return control.SetInstanceProtectionRequest{
		Group:     groupName(w.View().Group(w.held.Group).ID),
		Instances: []string{string(w.held.ID)},
		Protected: isProtected,
	}
}

// ownProtection returns the held instance's request for a protection, or for its end if lasts is 0.
func (w *world) ownProtection(lasts time.Duration) control.SetInstanceProtectionRequest {
	req := w.protection(lasts > 0)
	req.BySelf = true
	if lasts > 0 {
		req.ExpireAfter = &lasts
	}
	return req
}

func protectForAnHour(w *world) {
	if !w.act("a user protects it", call(w.Ops.SetInstanceProtection, w.protection(true))) {
		return
	}
	w.after(time.Hour, func() {
		if w.stays() {
			w.act("the user ends the protection", call(w.Ops.SetInstanceProtection, w.protection(false)))
		}
	})
}

func protectTask(w *world) {
	w.act("it protects itself for 30m", call(w.Ops.SetInstanceProtection, w.ownProtection(taskTime)))
}

func protectTwice(w *world) {
	protectForAnHour(w)
	protectTask(w)
}

func renewProtection(w *world) {
	renew := call(w.Ops.SetInstanceProtection, w.ownProtection(2*time.Hour))
	w.act("it protects itself for 2h, and renews that each hour", renew)
	var again func()
	again = func() {
		if !w.stays() {
			return
		}
		if err := w.Do(renew); err != nil {
			w.say("> it cannot renew its protection, and lets it expire")
			return
		}
		w.after(time.Hour, again)
	}
	w.after(time.Hour, again)
}

func startJob(w *world) {
	spec := autoscaling.JobSpec{Command: []string{"report"}, InInstance: true}
	w.act("a user runs a job of 30m in an instance", call(w.Ops.RunJob, control.RunJobRequest{Group: web, Spec: spec}))
}

func busyFor(lasts time.Duration) func(*world) {
	return func(w *world) {
		w.say("> it answers busy")
		w.isBusy = true
		w.after(lasts, func() {
			w.isBusy = false
			if w.instance().MachineRunning {
				w.say("> its task ends")
			}
		})
	}
}

func finishLater(w *world) {
	w.after(taskTime, func() {
		if w.instance().MachineRunning {
			w.say("> its task ends, and it exits with status 0")
			w.exit(w.held)
		}
	})
}
