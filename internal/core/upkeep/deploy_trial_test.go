package upkeep_test

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/judge"
	"github.com/asctl/as/internal/core/outcome"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

var broken = behaviour{fails: 1}

func inTurn(steps ...func(*deployWorld)) func(*deployWorld) {
	return func(w *deployWorld) {
		for _, step := range steps {
			step(w)
		}
	}
}

// atSize0 empties the group after its first version has been probed.
var atSize0 = inTurn(quiet, commands(time.Minute, "set-desired web 0"))

func returns(w *deployWorld) {
	w.finish()
	w.changeLeader()
	commands(time.Minute, "set-desired web 2")(w)
	w.tick()
}

func getsVisitors(w *deployWorld) {
	w.finish()
	w.tell("> visitors come")
	w.perSecond = 1
	w.wait(20 * time.Second)
}

func withGrace(w *deployWorld) {
	w.edit(func(g *autoscaling.GroupSpec) { g.HealthCheck.GracePeriod = 5 * time.Minute })
}

func exclusive(w *deployWorld) {
	withHost(2, "desired=1 max=1")(w)
	w.edit(func(g *autoscaling.GroupSpec) { g.Exclusive = true })
}

var trials = []deployStory{
	{name: "a probe finds a version that fails", v2: broken, before: quiet},
	{name: "the same behind HAProxy, under a new leader", witness: haproxy, v2: broken, before: quiet, during: func(w *deployWorld) {
		w.wait(20 * time.Second)
		w.changeLeader()
	}},
	{name: "the same before an approval", v2: broken, before: inTurn(quiet, withRollout(needsApproval))},
	{name: "the same in an exclusive group", v2: broken, before: inTurn(quiet, exclusive)},
	{name: "the path fails in both versions", v2: behaviour{failsProbe: true}, during: getsVisitors, before: func(w *deployWorld) {
		quiet(w)
		w.images["v1"] = behaviour{failsProbe: true}
	}},
	{name: "an outage begins beside the canary", v2: broken, before: quiet, during: func(w *deployWorld) {
		w.wait(10 * time.Second)
		w.images["v1"] = broken
	}},
	{name: "visitors succeed where the probe would fail", v2: behaviour{failsProbe: true}},
	{name: "a good version waits for no grace period", before: inTurn(quiet, withGrace)},
	{name: "a version loads within its grace period", v2: behaviour{loadsFor: 2 * time.Minute}, before: inTurn(quiet, withGrace)},
	{name: "a version fails beyond its grace period", v2: broken, before: inTurn(quiet, withGrace)},
	{name: "without a probe, failures are reported", v2: broken, before: inTurn(quiet, withoutProbe), during: getsVisitors},
	{name: "a first task ends the trial", witness: busyCheck, before: quiet, during: getsVisitors},
	{name: "a bad version at size 0", v2: broken, before: atSize0, during: returns},
	{name: "a good version at size 0", before: atSize0, during: inTurn(returns, getsVisitors)},
	{name: "a version at size 0 that does not start", before: atSize0, during: func(w *deployWorld) {
		w.failLaunchesOf("v2")
		returns(w)
	}},
	{name: "a group with data at size 0", v2: broken, before: inTurn(exclusive, atSize0), during: func(w *deployWorld) {
		commands(time.Minute, "set-desired web 1")(w)
		getsVisitors(w)
	}},
	{name: "the source is deleted at size 0", before: atSize0, during: func(w *deployWorld) {
		w.do("configuration other ports=80 image=v3; update web configuration=other; delete-configuration web")
		w.images["v3"] = broken
		returns(w)
	}},
	{name: "a version is tried again only once", v2: broken, before: atSize0, during: func(w *deployWorld) {
		returns(w)
		commands(10*time.Second, "set-desired web 0")(w)
		returns(w)
	}},
	{name: "the group shrinks to 0 beside a bad canary, and returns", v2: broken, before: quiet,
		during: inTurn(commands(10*time.Second, "set-desired web 0"), returns)},
	{name: "the group shrinks to 0 after a few failures", witness: haproxy, v2: broken, during: func(w *deployWorld) {
		w.wait(4 * time.Second)
		quiet(w)
		commands(4*time.Second, "set-desired web 0")(w)
	}},
}

func TestSomeRefreshesHaveNoProbeAndNoTrial(t *testing.T) {
	for name, start := range map[string]func(*deployWorld){
		"fast":       func(w *deployWorld) { w.requestRefresh(control.RefreshGroupRequest{Fast: true}) },
		"skip_trial": func(w *deployWorld) { w.requestRefresh(control.RefreshGroupRequest{SkipTrial: true}) },
		"errors are not compared": func(w *deployWorld) {
			w.editRollout(func(r *autoscaling.Rollout) { r.MaxErrorPercent = 100 })
			w.requestRefresh(control.RefreshGroupRequest{})
		},
	} {
		w := newDeployWorld(t, 1, builtIn, "desired=2")
		quiet(w)
		w.editRollout(func(r *autoscaling.Rollout) { r.OnChange = false })
		w.release("v2", broken)
		start(w)
		if got := w.finish(); !strings.HasPrefix(got, "1 SUCCESSFUL") || w.Group("web").Refresh.IsOnTrial() {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestAQuietGroupIsProbedOnceForEachVersion(t *testing.T) {
	w := newDeployWorld(t, 1, builtIn, "desired=3")
	quiet(w)
	w.wait(28 * time.Second)
	if w.probed != 0 {
		t.Errorf("%d probes within the warm-up", w.probed)
	}
	w.wait(time.Minute)
	w.changeLeader()
	w.wait(time.Minute)
	if w.probed != 1 {
		t.Errorf("%d probes", w.probed)
	}
}

func TestARestoreEndsATrial(t *testing.T) {
	w := newDeployWorld(t, 1, builtIn, "desired=0")
	w.release("v2", broken)
	if !w.Group("web").Refresh.IsOnTrial() {
		t.Fatal("the version is not on trial")
	}
	restored, _, err := upkeep.Restore(w.View())(w.View(), w.Now, w.IDs())
	if err != nil || restored.GroupByID("default", "web").Refresh.IsOnTrial() {
		t.Errorf("the trial goes on, or the restore has failed: %v", err)
	}
}

func TestAFailingVersionOnTrialIsAnErrorThatNamesTheRollback(t *testing.T) {
	w := newDeployWorld(t, 1, builtIn, "desired=2")
	inTurn(quiet, withoutProbe)(w)
	w.release("v2", broken)
	getsVisitors(w)
	w.wantAdvice("VERSION_FAILING", "asctl group rollback web")
	w.request("rollback", w.Ops.RollbackGroup)
	if got := w.finish(); w.Group("web").Refresh.IsOnTrial() {
		t.Errorf("the trial outlasts the rollback: %s", got)
	}
}

func TestARefreshWithoutACanaryAsksForNoApproval(t *testing.T) {
	d := newDeployment(t, "desired=1", needsApproval)
	d.apply("v2")
	d.wantReason(d.call(d.Ops.ContinueRefresh), "")
	d.run("advance 30s")
	d.Exec("update-configuration web ports=80 image=v3")
	d.Write(func(tx *fsm.Tx) { // as if the old instance had ended, and the group had filled the gap with the new version
		tx.ChangeGroup(d.Group("web").UID, func(g *autoscaling.Group) bool {
			g.Refresh = new(*g.Refresh)
			g.Refresh.Source = g.Refresh.Target
			return true
		})
	})
	d.Gone(d.InstanceNamed("i2"))
	d.run("advance 1s")
	d.run("advance 30s")
	d.want("2 SUCCESSFUL: 1×v3, launches v3")
}

func TestAWaitLastsWhileOnlyTheRequestsOfNewInstancesPileUp(t *testing.T) {
	for name, c := range map[string]struct {
		oldOpen, newOpen int64
		want             time.Duration
	}{
		"they hang":          {0, 3, 30*time.Second + 5*time.Minute},
		"one more is open":   {0, 2, 30 * time.Second},
		"both have sessions": {3, 3, 30 * time.Second},
	} {
		d := newDeployment(t, "desired=2", nil)
		d.apply("v2")
		start := d.Now
		for d.Group("web").Refresh.Is(autoscaling.RefreshCanary) {
			d.Advance(autoscaling.RefreshInterval)
			var seen judge.Observations
			for i := range d.View().Instances(d.Group("web").UID) {
				s := outcome.Series{}.With(i, outcome.Counts{Ended: 1}, d.Now)
				s.Awaited = map[string]int64{"v1": c.oldOpen, "v2": c.newOpen}[d.image(i)]
				seen.Requests = append(seen.Requests, s)
			}
			d.decide(plan.Outside{Seen: seen})
		}
		if got := d.Now.Sub(start); got != c.want {
			t.Errorf("%s: the wait lasted %s, want %s", name, got, c.want)
		}
	}
}

func TestFailuresWhileAnInstanceLoadsMakeNoOutlier(t *testing.T) {
	for name, edit := range map[string]func(*autoscaling.GroupSpec){
		"grace period": func(g *autoscaling.GroupSpec) { g.HealthCheck.GracePeriod = 10 * time.Minute },
		"warm-up":      func(g *autoscaling.GroupSpec) { g.DefaultWarmup = 10 * time.Minute },
	} {
		m := newOutcomeModel(t, 1, outcome.Requests, 0)
		m.perSecond = 5
		m.edit(edit)
		m.run("set-desired web 3")
		if m.breakOne() {
			t.Errorf("%s: the instance was replaced within it", name)
		}
		m.passUntil(m.second + 480)
		if !m.breakOne() {
			t.Errorf("%s: the instance stays after it", name)
		}
	}
}
