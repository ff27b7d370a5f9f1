package plan_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

func TestSingleUseLaunchesOneInstanceForEachTask(t *testing.T) {
	for _, tasks := range []int{3, 40} {
		w := newRunners(t, func(g *autoscaling.GroupSpec) { g.MaxLaunchesPerHour = 100 })
		w.bill()
		for n := range tasks {
			w.enqueue(1, time.Duration(1+n*7%23)*time.Second)
		}
		for n := range 180 {
			w.pass(time.Second)
			w.wantDoctor()
			if n%17 == 0 {
				w.rules = plan.NewRules(w.Now)
			}
		}
		w.want(tasks, tasks, 0)
		if assess.HasFailures(w.View().Reader, w.Group("web")) {
			t.Error("finished instances count as failed or wasted")
		}
	}
}

func TestSingleUseDiscountsAFinishBetweenADecisionAndItsWrite(t *testing.T) {
	w := newRunners(t, nil)
	w.enqueue(2, time.Hour)
	w.pass(20 * time.Second)
	w.sample.Newest = 5
	decided := w.evaluate()
	w.powerOff(w.instances()[0])
	w.Drive()
	w.apply(decided)
	if got := w.Group("web").Desired; got != 4 {
		t.Errorf("desired is %d, want 4", got)
	}
}

func TestSingleUseKeepsItsFloor(t *testing.T) {
	for _, steps := range []string{"update web min=2", "delete-rule web/tasks; set-desired web 2"} {
		w := newRunners(t, nil)
		w.ExecAll(steps)
		w.enqueue(2, 10*time.Second)
		w.pass(time.Minute)
		w.want(2, 4, 2)
	}
}

func TestSingleUseTellsSuccessFromFailure(t *testing.T) {
	const stopped = providers.MachineStopped
	for name, c := range map[string]struct {
		machine providers.Machine
		isDone  bool
	}{
		"status 0":              {providers.Machine{State: stopped, Exit: providers.Exit{Known: true}}, true},
		"listed as not started": {providers.Machine{State: providers.MachineCreated, PoweredOff: true}, true},
		"status 1":              {providers.Machine{State: stopped, Exit: providers.Exit{Known: true, Code: 1}}, false},
		"a crash":               {providers.Machine{State: stopped}, false},
		"a reboot of the host":  {providers.Machine{State: stopped, Exit: providers.Exit{Known: true}, Interrupted: true}, false},
	} {
		for _, age := range []time.Duration{2 * time.Second, 10 * time.Second} {
			w := newRunners(t, nil)
			w.enqueue(1, time.Hour)
			w.pass(age)
			i := w.instances()[0]
			w.list(i, c.machine)
			w.Drive()
			i = w.View().FindInstance(i.ID)
			hasFailed := i.Failure() != "" || i.Health == autoscaling.HealthUnhealthy
			if isDone := c.isDone && age > 5*time.Second; hasFailed == isDone || !i.State.Final() {
				t.Errorf("%s after %s: the instance is %s: %s", name, age, i.State, i.StatusReason)
			}
		}
	}
}

func TestSingleUseScalesInOnlyWhenTheBacklogStaysEmpty(t *testing.T) {
	w := newRunners(t, nil)
	w.enqueue(4, 10*time.Minute)
	w.pass(2 * time.Second)
	w.waiting = w.waiting[:1] // the others are cancelled
	w.pass(9 * time.Minute)
	w.want(0, 4, 4)
	w.wantDoctor()
	w.pass(5 * time.Minute)
	w.want(1, 4, 3)
	w.pass(2 * time.Minute)
	w.want(1, 4, 0)

	w.enqueue(1, time.Minute)
	w.pass(20 * time.Second)
	w.ExecAll("set-desired web 0")
	w.pass(2 * time.Minute)
	w.want(2, 5, 0)
}

func TestSingleUseSurplusEndsWithItsLifetime(t *testing.T) {
	w := newRunners(t, nil)
	w.ExecAll("delete-rule web/tasks; set-desired web 5")
	w.pass(10 * time.Second)
	w.ExecAll("set-desired web 1; drive")
	w.want(0, 5, 5)
	w.Advance(3 * time.Hour)
	w.pass(10 * time.Second)
	w.want(0, 6, 1)
}

func TestSingleUseDeploysCutNoTask(t *testing.T) {
	for name, c := range map[string]struct {
		tasks int
		each  time.Duration
		edit  func(*autoscaling.GroupSpec)
	}{
		"a backlog":  {300, 20 * time.Second, nil},
		"long tasks": {4, time.Hour, nil},
		"idle":       {0, 0, func(g *autoscaling.GroupSpec) { g.Min = 2 }},
		"a busy check": {300, 20 * time.Second, func(g *autoscaling.GroupSpec) {
			g.BusyCheck = &autoscaling.BusyCheck{Metric: "busy", MaxBusyTime: time.Hour}
		}},
		"no surge": {300, 50 * time.Second, func(g *autoscaling.GroupSpec) {
			g.Maintenance = autoscaling.Maintenance{MinHealthyPercent: 50, MaxHealthyPercent: 100}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newRunners(t, c.edit)
			w.enqueue(c.tasks, c.each)
			w.pass(15 * time.Second)
			w.broken[2] = 2 * time.Second
			w.ExecAll("update-configuration web image=broken")
			w.pass(80 * time.Second)
			w.wantRefresh(autoscaling.RefreshRolledBack)
			w.ExecAll("update-configuration web image=good")
			w.pass(130 * time.Second)
			w.wantRefresh(autoscaling.RefreshSuccessful)
			r, g := w.View().Reader, w.Group("web")
			if !versions.HasServed(r, g.UID, versions.MatchVersion(r, g.Refresh.Target.Digest), 0) {
				t.Error("the new version was not tried")
			}
			w.wantDoctor()
			w.ExecAll("advance 1s")
			w.MustDo(func(tx *fsm.Tx) error {
				_, err := w.Ops.RollbackGroup(tx, control.GroupRequest{Name: runnersName})
				return err
			})
			w.pass(40 * time.Second)
			w.wantRefresh(autoscaling.RefreshRolledBack)
			if slices.ContainsFunc(w.instances(), func(i *autoscaling.Instance) bool { return i.Version == 3 && i.Counted() }) {
				t.Error("an instance of the withdrawn version counts as capacity")
			}
		})
	}
}

func TestSingleUseTriesAVersionBetweenTwoWaves(t *testing.T) {
	for _, tasks := range []int{10, 30} {
		w := newRunners(t, nil)
		w.enqueue(tasks, 10*time.Second)
		w.pass(19 * time.Second)
		w.want(10, 10, 0)
		w.broken[2] = time.Second
		w.ExecAll("update-configuration web image=broken; drive")
		w.pass(time.Minute)
		w.wantRefresh(autoscaling.RefreshRolledBack)
		w.wantDoctor("if the deploy has changed the queue")
	}
}

func TestSingleUseTriesAVersionAtSizeZero(t *testing.T) {
	w := newRunners(t, nil)
	w.pass(6 * time.Minute)
	w.ExecAll("update-configuration web image=good")
	w.pass(8 * time.Minute)
	w.wantRefresh(autoscaling.RefreshSuccessful)
	w.want(0, 1, 0)
}

func TestSingleUseDeployReplacesTheInstancesOfAnIdleGroup(t *testing.T) {
	w := newRunners(t, func(g *autoscaling.GroupSpec) { g.Min = 3 })
	w.pass(6 * time.Minute)
	w.ExecAll("update-configuration web image=good")
	w.pass(2 * time.Minute)
	w.wantRefresh(autoscaling.RefreshSuccessful)
	w.want(0, 6, 3)
}

func TestSingleUseBacksOffWhileNoTaskLeavesTheBacklog(t *testing.T) {
	w := newRunners(t, nil)
	w.broken[1] = 10 * time.Second
	w.enqueue(2, time.Second)
	for range 6 {
		w.pass(5 * time.Minute)
		w.rules = plan.NewRules(w.Now)
	}
	if len(w.began) > 24 { // 250 without a backoff
		t.Errorf("%d launches in half an hour", len(w.began))
	}
	w.wantDoctor(explain.KindTasksNotTaken, "no task leaves the backlog")
	clear(w.broken)
	launched := len(w.began)
	w.ExecAll("resume web")
	w.pass(30 * time.Second)
	w.want(2, launched+2, 0)
	w.wantDoctor()
}

func TestSingleUseIsNotHeldByAGrowingBacklog(t *testing.T) {
	w := newRunners(t, func(g *autoscaling.GroupSpec) { g.Max = 2 })
	for range 150 {
		w.enqueue(1, 10*time.Second)
		w.pass(2 * time.Second)
		w.wantDoctor()
	}
}

func TestLaunchLimitHoldsInEveryHour(t *testing.T) {
	for cause, uptime := range map[string]time.Duration{
		"ended before it entered service": time.Second, "no task leaves the backlog": 10 * time.Second, "--max-launches-per-hour": 0,
	} {
		const limit = 13
		w := newRunners(t, func(g *autoscaling.GroupSpec) { g.MaxLaunchesPerHour = limit })
		if uptime > 0 {
			w.broken[1] = uptime
		}
		w.enqueue(100, 10*time.Second)
		w.pass(10 * time.Minute)
		w.wantDoctor("maxLaunchesPerHour of 13", cause)
		for range 12 {
			w.rules = plan.NewRules(w.Now)
			w.ExecAll("resume web; advance 9m; drive")
			w.pass(time.Minute)
		}
		times := slices.Sorted(maps.Values(w.began))
		if len(times) <= limit {
			t.Errorf("%s: only %d launches in over two hours", cause, len(times))
		}
		for n := limit; n < len(times); n++ {
			if took := times[n].Sub(times[n-limit]); took < time.Hour {
				t.Fatalf("%s: %d launches within %s", cause, limit+1, took)
			}
		}
	}
}

func TestLaunchLimitHoldsInstancesThatAreRecordedAlready(t *testing.T) {
	w := newRunners(t, func(g *autoscaling.GroupSpec) { g.SingleUse = false })
	w.ExecAll("delete-rule web/tasks; set-desired web 8")
	if err := w.edit(func(g *autoscaling.GroupSpec) { g.MaxLaunchesPerHour = 3 }); err != nil {
		t.Fatal(err)
	}
	w.pass(time.Minute)
	w.want(0, 3, 8)
}

func TestSingleUseRefusals(t *testing.T) {
	w := newRunners(t, nil)
	w.bill()
	w.wantDoctor(explain.KindLaunchLimitMissing)
	for want, edit := range map[string]func(*autoscaling.GroupSpec){
		"bills for machines":                     func(g *autoscaling.GroupSpec) { g.Max++ },
		"combined with exclusive":                func(g *autoscaling.GroupSpec) { g.Exclusive, g.Max = true, 1 },
		"needs a busy_check":                     func(g *autoscaling.GroupSpec) { g.MaxInstanceLifetime = 0 },
		"max_launches_per_hour: must be between": func(g *autoscaling.GroupSpec) { g.MaxLaunchesPerHour = -1 },
		"use rollout.canaries": func(g *autoscaling.GroupSpec) {
			g.Rollout = &autoscaling.Rollout{Canaries: 1, Checkpoints: []int32{50}}
		},
	} {
		if err := w.edit(edit); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
	if out := w.ExecAll("update-configuration web image=next"); !strings.Contains(out, "bills for machines") {
		t.Errorf("a new version gets %s", out)
	}
}

func TestSingleUseWarnsOfItsCost(t *testing.T) {
	w := newRunners(t, func(g *autoscaling.GroupSpec) { g.MaxLaunchesPerHour = 60 })
	w.bill()
	r, g := w.View().Reader, w.Group("web")
	want := "with maxLaunchesPerHour 60 and maxSize 10, it can cost 0.7 EUR an hour: each launch is billed for at least 60 minutes"
	if got := explain.SingleUseWarnings(r, g, assess.ConfigurationOf(r, g)); !slices.Equal(got, []string{want}) {
		t.Errorf("warnings %q, want %q", got, want)
	}
}

func TestSingleUseRollsBackToTheLastDeployWhileOlderTasksRun(t *testing.T) {
	w := newRunners(t, nil)
	w.enqueue(3, time.Hour)
	w.pass(time.Minute)
	w.ExecAll("update-configuration web image=second")
	w.pass(10 * time.Minute)
	w.wantRefresh(autoscaling.RefreshSuccessful)
	w.broken[3] = 0
	w.ExecAll("update-configuration web image=third")
	w.pass(10 * time.Minute)
	w.wantRefresh(autoscaling.RefreshRolledBack)
	if source := w.Group("web").Refresh.Source; source.Version != 2 {
		t.Fatalf("the group is back at %s, want version 2", source)
	}
}
