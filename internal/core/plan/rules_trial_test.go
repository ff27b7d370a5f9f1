package plan_test

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

func TestAnIdleRuleLetsARequestedWorkerStart(t *testing.T) {
	const launch = 3 * time.Minute
	w := newRunners(t, func(g *autoscaling.GroupSpec) {
		g.SingleUse = false
		g.BusyCheck = &autoscaling.BusyCheck{Metric: "busy", MaxBusyTime: time.Hour}
		g.MinUptime = new(launch)
	})
	w.pass(6 * time.Minute)
	w.ExecAll("set-desired web 1")
	w.pass(launch + 20*time.Second)
	w.want(0, 1, 1)
	if desired, state := w.Group("web").Desired, w.instances()[0].State; desired != 1 || state != autoscaling.InService {
		t.Fatalf("desired is %d and the worker is %s, want 1 in service", desired, state)
	}
	w.pass(time.Minute)
	if desired := w.Group("web").Desired; desired != 0 {
		t.Errorf("desired is %d after the worker has started, want 0", desired)
	}
}
