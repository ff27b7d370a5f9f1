package virtual

import (
	"maps"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

// replace replaces the state as the API does.
func (w *World) replace(by fsm.Replacement) {
	w.t.Helper()
	if err := w.Leader().ReplaceState(w.t.Context(), by); err != nil {
		w.t.Fatal(err)
	}
}

// started returns when each machine that runs was made.
func (w *World) started() map[string]time.Time {
	all := map[string]time.Time{}
	for _, m := range w.machines() {
		if m.State == providers.MachineRunning {
			all[m.Instance] = m.CreateTime
		}
	}
	return all
}

// serves reports whether the group is as it should be, and how many instances are in service.
func (w *World) serves(group string, n int32) bool {
	v := w.Leader().View()
	g := v.GroupByID("default", group)
	counts := v.Counts(g.UID)
	return counts.Live == n && counts.ByState[autoscaling.InService] == n && counts.Unhealthy == 0 &&
		!assess.HasCondition(g, autoscaling.ConditionRestored)
}

// A leader that dies during a restore leaves the old state, and nothing that it has staged.
func TestARestoreEndsWithItsLeader(t *testing.T) {
	tier.Long(t)
	inWorld(t, Options{}, func(t *testing.T, w *World) {
		w.Group("web", 1, nil)
		w.Settle(time.Minute)
		saved := w.Leader().View()
		w.SetDesired("web", 2)
		w.Settle(time.Minute)
		leader := w.Leader()
		if err := saved.Stage(func(fn func(*fsm.Tx) error) error { return leader.Do(t.Context(), fn) }); err != nil {
			t.Fatal(err)
		}
		if err := leader.View().CheckStage(); err != nil {
			t.Fatal(err)
		}
		w.Kill(leader)
		w.Within(time.Minute, "the next leader deletes what was staged", func() bool { return w.Leader().View().CheckStage() != nil })
		w.RestartAll()
		w.Settle(time.Minute)
		if n := len(w.Instances("web")); n != 2 {
			t.Errorf("%d instances", n)
		}
	})
}

func TestARestoredStateHasNoEffectUntilItIsConfirmed(t *testing.T) {
	tier.Long(t)
	inWorld(t, Options{Pace: 20}, func(t *testing.T, w *World) {
		w.Group("web", 3, nil)
		w.Task("web", "tick", func(t *autoscaling.ScheduledTask) {
			desired := int32(3)
			t.Cron, t.Capacity = "0 * * * *", &autoscaling.Capacity{Desired: &desired}
		})
		w.Settle(time.Minute)
		saved, first := w.Leader().View(), w.started()
		w.SetDesired("web", 5)
		w.Settle(time.Minute)
		running := w.started()

		w.replace(upkeep.Restore(saved))
		effects := w.Books.Lines()
		w.Advance(65 * time.Minute) // the task was due
		w.Kill(w.Leader())
		w.RestartAll()
		w.Advance(time.Minute)
		if v := w.Leader().View(); v.Hold() == nil || !assess.HasCondition(v.GroupByID("default", "web"), autoscaling.ConditionRestored) {
			t.Error("the state is not held")
		}
		if now := w.Books.Lines(); now != effects {
			t.Errorf("there were effects:\n%s", now)
		}

		w.replace(upkeep.ConfirmRestore(true, upkeep.Listed{}))
		w.Within(time.Minute, "the three machines of the state serve", func() bool { return w.serves("web", 3) })
		w.Advance(10 * time.Minute)
		for _, i := range w.Instances("web") {
			if _, known := first[string(i.ID)]; !known {
				t.Errorf("%s was launched instead of an adopted machine", i.ID)
			}
		}
		if now := w.started(); !maps.Equal(now, running) {
			t.Errorf("machines were stopped or launched:\n%v\n%v", running, now)
		}

		w.replace(upkeep.Restore(saved))
		w.replace(upkeep.ConfirmRestore(false, upkeep.Listed{}))
		w.Within(time.Minute, "three new machines serve", func() bool { return w.serves("web", 3) })
		w.Advance(10 * time.Minute)
		now := w.started()
		for id, made := range running {
			if now[id] != made {
				t.Errorf("the abandoned machine %s was touched", id)
			}
		}
		if len(now) != len(running)+3 || len(w.Instances("web")) != 3 {
			t.Errorf("%d machines run, %d instances exist", len(now), len(w.Instances("web")))
		}
		w.EnsureSame()
		if broken := w.Leader().View().CheckInvariants(); len(broken) > 0 {
			t.Error(broken)
		}
	})
}

// The load rises while a restored state is held. The alarm sees it only after the state is confirmed.
func TestAlarmsOfAHeldStateAreSilent(t *testing.T) {
	tier.Long(t)
	inWorld(t, Options{Pace: 20}, func(t *testing.T, w *World) {
		w.Group("web", 2, func(s *autoscaling.GroupSpec) { s.DefaultCooldown, s.DefaultWarmup = 0, time.Second })
		w.Rule("web", "more", 2)
		w.Alarm("web", "high", "more", func(a *autoscaling.AlarmTask) { a.Comparison, a.Threshold = autoscaling.GreaterThan, 70 })
		w.Settle(time.Minute)
		state := func() (alarm autoscaling.AlarmState, desired int32) {
			v := w.Leader().View()
			g := v.GroupByID("default", "web")
			return v.AlarmTask(g.UID, "high").State, g.Desired
		}
		w.Within(time.Minute, "the alarm has data", func() bool { alarm, _ := state(); return alarm == autoscaling.AlarmOK })

		w.replace(upkeep.Restore(w.Leader().View()))
		if err := w.Cloud.SetLoad("namespaces/default/groups/web", 300); err != nil {
			t.Fatal(err)
		}
		w.Advance(2 * time.Minute)
		if alarm, desired := state(); alarm != autoscaling.AlarmOK || desired != 2 {
			t.Errorf("the alarm is in state %v and the desired capacity is %d while the state is held", alarm, desired)
		}
		w.replace(upkeep.ConfirmRestore(true, upkeep.Listed{}))
		w.Within(time.Minute, "the alarm sees the load", func() bool { alarm, _ := state(); return alarm == autoscaling.AlarmAlarm })
	})
}
