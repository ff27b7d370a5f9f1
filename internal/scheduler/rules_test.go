package scheduler

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

func TestASampleRaisesALoadRuleImmediately(t *testing.T) {
	tier.Long(t)
	withRules(t, options{}, 0, 0, nil, func(t *testing.T, f ruled) {
		f.createRule("web", "jobs", followsLoad(20))
		time.Sleep(time.Second)
		f.putSample(f.web, "m", 41)
		f.eventually(20*time.Millisecond, "three are desired", func() bool { return f.desired() == 3 })
		f.putSample(f.web, "m", 1000)
		f.eventually(20*time.Millisecond, "ten are desired", func() bool { return f.desired() == 10 })

		a := slices.Collect(f.View().Activities(f.web))[0]
		d := a.Decision
		if a.Trigger.Kind != autoscaling.TriggerRule || !strings.HasSuffix(a.Trigger.Rule, "rule/web/jobs") ||
			d.Winner != "jobs" || d.Clamp != "MAX_SIZE" || d.Recommendations[0].Capacity != 50 ||
			!strings.HasPrefix(a.Cause.String(), "rule jobs recommended 50: desired 3 → 10, not 50, because of max_size") {
			t.Errorf("the activity has the trigger %+v, the decision %+v and the cause %q", a.Trigger, d, a.Cause)
		}
		f.push(f.web, 0, 5*time.Second, 4*time.Minute)
		f.wantDesired(f.web, 1, "before idle_after")
		f.push(f.web, 0, 5*time.Second, 2*time.Minute)
		f.wantDesired(f.web, 0, "after idle_after")
		if until := f.View().Group(f.web).CooldownUntil; until != 0 {
			t.Errorf("the rule started a cooldown until %s", until)
		}
	})
}

func TestSteadyRulesWriteOnlySlots(t *testing.T) {
	tier.Long(t)
	withRules(t, options{limits: hoursOfRules}, 0, 4, nil, func(t *testing.T, f ruled) {
		f.createRule("web", "cpu", tracks(80, true))
		f.serve(260, 31*time.Minute)
		writes, passes, event := f.writes(), f.passes(), f.View().LastEvent()
		f.serve(260, 20*time.Minute)
		if f.writes()-writes > 8 || f.passes() != passes || f.View().LastEvent() != event {
			t.Errorf("four slots took %d writes and %v passes\n%s", f.writes()-writes, f.passes()-passes, f.story(event))
		}
		history := slices.Collect(f.View().History(f.web))
		want := autoscaling.HistorySlot{Start: history[0].Start.Add(45 * time.Minute), Load: 260, PeakLoad: 260, Recommendation: 4, Desired: 4, InService: 4}
		if len(history) != 10 || history[9] != want {
			t.Errorf("the history is %+v", history)
		}

		f.must(func(tx *fsm.Tx) error {
			_, err := f.ops.DeleteGroup(tx, control.DeleteGroupRequest{Name: webGroup, Force: true})
			return err
		})
		time.Sleep(2 * autoscaling.Slot)
		if v := f.View(); v.Learned(f.web, "cpu") != nil || len(slices.Collect(v.History(f.web))) > 0 || f.scheduler.RuleStatuses(f.web) != nil {
			t.Error("the deleted group has slots or statuses")
		}
	})
}

func TestHeldRulesSayWhyAndRecordNoRefusal(t *testing.T) {
	tier.Long(t)
	suspend := func(p autoscaling.Process) func(ruled, bool) {
		return func(f ruled, on bool) {
			f.changeGroup(func(g *autoscaling.Group) {
				if g.Suspended = nil; on {
					g.Suspended = []autoscaling.Process{p}
				}
			})
		}
	}
	for name, c := range map[string]struct {
		hold   func(f ruled, on bool)
		to     int32
		reason string
	}{
		"launches":     {suspend(autoscaling.ProcessLaunch), 8, "LAUNCH"},
		"terminations": {suspend(autoscaling.ProcessTerminate), 2, "TERMINATE"},
		"alarms":       {suspend(autoscaling.ProcessAlarm), 8, "ALARM"},
		"pause": {func(f ruled, on bool) {
			f.changeGroup(func(g *autoscaling.Group) {
				if g.State = autoscaling.GroupActive; on {
					g.State = autoscaling.GroupPaused
				}
			})
		}, 2, "paused"},
		"cooldown": {func(f ruled, on bool) {
			f.changeGroup(func(g *autoscaling.Group) {
				if g.CooldownUntil, g.CooldownScope = f.Now().Add(time.Hour), autoscaling.CooldownAlarms; on {
					g.CooldownScope = autoscaling.CooldownAll
				}
			})
		}, 8, "cool"},
		"dependency": {func(f ruled, on bool) {
			f.changeGroup(func(g *autoscaling.Group) {
				if g.AccessLists = nil; on {
					g.AccessLists = []autoscaling.AccessListRef{{Provider: "files", List: "gone"}}
				}
			})
		}, 8, "gone"},
	} {
		t.Run(name, func(t *testing.T) {
			withRules(t, options{}, 0, 4, nil, func(t *testing.T, f ruled) {
				f.createRule("web", "jobs", followsLoad(10))
				f.push(f.web, 40, 5*time.Second, 20*time.Second)
				c.hold(f, true)
				f.push(f.web, 10*float64(c.to), 5*time.Second, 2*time.Minute)
				since := f.status("jobs").Since
				f.push(f.web, 10*float64(c.to), 5*time.Second, 2*time.Minute)
				if s := f.status("jobs"); s.State != autoscaling.RuleHeld || s.Since != since || s.Capacity != c.to ||
					!strings.Contains(s.Reason.String(), c.reason) {
					t.Errorf("the status is %+v: %s", s, s.Reason)
				}
				f.wantDesired(f.web, 4, "while the rule is held")
				c.hold(f, false)
				f.push(f.web, 10*float64(c.to), 5*time.Second, 20*time.Second)
				f.wantDesired(f.web, c.to, "afterwards")
				if f.countActivities(isRejected) > 0 {
					t.Errorf("a refusal was recorded\n%s", f.story(0))
				}
			})
		})
	}
}

func TestAnOutdatedDecisionDoesNoHarm(t *testing.T) {
	tier.Long(t)
	setDesired := func(n int32) func(ruled) { return func(f ruled) { f.setDesired("web", n) } }
	for name, c := range map[string]struct {
		to, want  int32
		meanwhile func(ruled)
	}{
		"in":                    {2, 2, func(ruled) {}},
		"in after a raise":      {2, 9, setDesired(9)},
		"in after a lowering":   {2, 1, setDesired(1)},
		"in after up and down":  {2, 4, func(f ruled) { f.setDesired("web", 9); f.setDesired("web", 4) }},
		"in after another rule": {2, 4, func(f ruled) { f.createRule("web", "cpu", tracks(80, true)) }},
		"out after a raise":     {6, 9, setDesired(9)},
		"out after a lowering":  {6, 6, setDesired(1)},
		"out above a new max":   {8, 5, func(f ruled) { f.changeGroup(func(g *autoscaling.Group) { g.Max = 5 }) }},
		"out after a pause":     {8, 4, func(f ruled) { f.changeGroup(func(g *autoscaling.Group) { g.State = autoscaling.GroupPaused }) }},
		"out without the rule": {8, 4, func(f ruled) {
			f.must(func(tx *fsm.Tx) error { tx.DeleteRule(f.web, "jobs"); return nil })
		}},
	} {
		f := ruled{fixture: newRuleFixture(t, options{})}
		f.web = f.group("web", 4, nil)
		rules := []*autoscaling.Rule{f.createRule("web", "jobs", followsLoad(10))}
		change := control.RuleChange{Group: f.View().Group(f.web), Rules: rules, To: c.to, Decision: &autoscaling.Decision{Winner: "jobs"}}
		c.meanwhile(f)
		f.must(func(tx *fsm.Tx) error { f.ops.ApplyRuleChange(tx, change); return nil })
		if f.desired() != c.want || f.countActivities(isRejected) > 0 {
			t.Errorf("%s: desired is %d, want %d\n%s", name, f.desired(), c.want, f.story(0))
		}
	}
}

func TestAnAlarmScalesInDownToTheLargestRecommendation(t *testing.T) {
	tier.Long(t)
	withRules(t, options{}, 0, 9, func(s *autoscaling.GroupSpec) { s.DefaultCooldown = 0 }, func(t *testing.T, f ruled) {
		f.createRule("web", "day", keepsWindow("0 0 * * *", time.Hour, 4))
		f.alarm("web", "low", -3, func(a *autoscaling.AlarmTask) {
			a.Period, a.Comparison, a.Threshold = 10*time.Second, autoscaling.LessThan, 10
		})
		f.push(f.web, 1, 5*time.Second, 5*time.Minute)
		f.wantDesired(f.web, 4, "in the window")
		if f.countActivities(isRejected) > 0 || f.countActivities(isScaleIn) != 2 {
			t.Errorf("want 9 → 6 → 4 without a refusal\n%s", f.story(0))
		}
	})
}

func TestAScheduleLowersDesiredDownToTheLargestRecommendation(t *testing.T) {
	tier.Long(t)
	for name, c := range map[string]struct {
		after    time.Duration
		sizes    autoscaling.Capacity
		want     int32
		wantsMax int32
	}{
		"in the window":        {time.Minute, autoscaling.Capacity{Desired: new(int32(1))}, 4, 10},
		"with a lower max":     {time.Minute, autoscaling.Capacity{Desired: new(int32(1)), Max: new(int32(3))}, 3, 3},
		"when the window ends": {2 * time.Minute, autoscaling.Capacity{Desired: new(int32(1))}, 1, 10},
	} {
		t.Run(name, func(t *testing.T) {
			withRules(t, options{}, 0, 9, nil, func(t *testing.T, f ruled) {
				f.createRule("web", "day", keepsWindow("0 0 * * *", 2*time.Minute, 4))
				f.scheduleSizes(c.after, c.sizes)
				time.Sleep(c.after + time.Second)
				f.wantDesired(f.web, c.want, "after the run")
				if is := f.View().Group(f.web).Max; is != c.wantsMax {
					t.Errorf("max is %d", is)
				}
			})
		})
	}
}

func TestAScheduleWaitsForABlindRule(t *testing.T) {
	tier.Long(t)
	withRules(t, options{}, 0, 9, nil, func(t *testing.T, f ruled) {
		rule := tracks(80, false)
		rule.TargetTracking.DisableScaleIn = true
		f.createRule("web", "cpu", rule)
		f.scheduleSizes(time.Minute, autoscaling.Capacity{Desired: new(int32(5)), Max: new(int32(8))})
		time.Sleep(3 * time.Minute)
		f.wantDesired(f.web, 8, "while the rule is blind")
		f.serve(100, 2*time.Minute)
		f.wantDesired(f.web, 5, "after the rule has seen a low load")
	})
}

// The group has no continuous rule.
func TestNoTaskScalesInWhileASourceThatCouldForbidItIsDown(t *testing.T) {
	tier.Long(t)
	withRules(t, options{}, 0, 5, func(s *autoscaling.GroupSpec) { s.Min, s.Max, s.DefaultCooldown = 1, 5, 0 }, func(t *testing.T, f ruled) {
		queue := &fakeQueue{}
		queue.has(500)
		f.resign()
		f.scheduler.MetricSources = map[string]providers.MetricSource{"queue": queue}
		f.lead()
		f.alarm("web", "queue", 1, func(a *autoscaling.AlarmTask) {
			a.Metric = autoscaling.Metric{Source: "queue", Statistic: autoscaling.StatisticAverage}
			a.Period, a.Comparison, a.Threshold = 10*time.Second, autoscaling.GreaterThan, 100
		})
		f.alarm("web", "idle", -1, func(a *autoscaling.AlarmTask) {
			a.Period, a.Comparison, a.Threshold = 10*time.Second, autoscaling.LessThan, 10
		})
		f.push(f.web, 1, 5*time.Second, time.Minute)
		queue.set(func(context.Context) (float64, error) {
			return 0, providers.Errorf(providers.Unavailable, "connection refused")
		})
		f.scheduleSizes(time.Minute, autoscaling.Capacity{Desired: new(int32(2))})
		f.push(f.web, 1, 5*time.Second, 3*time.Minute)
		f.lead()
		f.push(f.web, 1, 5*time.Second, time.Minute)
		f.wantDesired(f.web, 5, "while the source is down")
		queue.has(50)
		f.push(f.web, 1, 5*time.Second, 2*time.Minute)
		f.wantDesired(f.web, 1, "after the source is back")
	})
}

func TestAWindowRaisesAndReleasesAGroupWithoutOtherRules(t *testing.T) {
	tier.Long(t)
	withRules(t, options{}, 0, 1, func(s *autoscaling.GroupSpec) { s.Min = 1 }, func(t *testing.T, f ruled) {
		f.createRule("web", "day", keepsWindow("2 0 * * *", 10*time.Minute, 6))
		for _, c := range []struct {
			after time.Duration
			want  int32
		}{{2*time.Minute - time.Second, 1}, {time.Second, 6}, {10*time.Minute - time.Second, 6}, {time.Second, 1}} {
			time.Sleep(c.after)
			synctest.Wait()
			f.wantDesired(f.web, c.want, "at "+f.Now().String())
		}
	})
}

func TestDesiredDoesNotFollowTheCapacityUnderAnActiveRule(t *testing.T) {
	tier.Long(t)
	w := controltest.New()
	g := &autoscaling.Group{Meta: autoscaling.Meta{UID: "g", Namespace: "default", ID: "g"}}
	g.State, g.DesiredMode = autoscaling.GroupActive, autoscaling.DesiredFollows
	for _, c := range []struct{ observes, disabled, follows bool }{{}, {observes: true, follows: true}, {disabled: true, follows: true}} {
		rule := followsLoad(1)
		rule.Group, rule.ID, rule.Observes, rule.Disabled = g.UID, "jobs", c.observes, c.disabled
		w.Write(func(tx *fsm.Tx) { tx.PutGroup(g); tx.PutRule(&rule) })
		if follows := assess.DesiredFollows(w.View().Reader, g); follows != c.follows {
			t.Errorf("%+v: %v", c, follows)
		}
	}
}

func TestAMetricThatRisesWithEachInstanceEndsAtMaxSize(t *testing.T) {
	tier.Long(t)
	withRules(t, options{limits: hoursOfRules, quick: true}, 20*time.Second, 2, func(s *autoscaling.GroupSpec) { s.Max = 30 }, func(t *testing.T, f ruled) {
		f.createRule("web", "latency", tracks(80, true))
		var since autoscaling.Time
		for n := range 30 * 12 {
			if n%50 == 49 {
				f.lead()
			}
			f.putSample(f.web, "m", 90+5*float64(f.serving()))
			time.Sleep(5 * time.Second)
			synctest.Wait()
			if live := f.View().Counts(f.web).Live; live > 30 {
				t.Fatalf("%d instances exist", live)
			}
			if since == 0 && f.desired() == 30 {
				since = f.Now()
			}
		}
		if s := f.status("latency"); f.serving() != 30 || s.State != autoscaling.RuleHeld || !strings.Contains(s.Reason.String(), "max_size") {
			t.Errorf("%d serve, and the rule is %s: %s", f.serving(), s.State, s.Reason)
		}
		if held := f.View().HeldAtMaxSince(f.web, f.Now()); held.Sub(since).Abs() > autoscaling.Slot {
			t.Errorf("the group has been at max size since %s, and the state says %s", since, held)
		}
		f.serve(100, 2*autoscaling.Slot)
		f.changeGroup(func(g *autoscaling.Group) { g.Max = 1000 })
		f.serve(100, autoscaling.Slot+time.Second)
		if held := f.View().HeldAtMaxSince(f.web, f.Now()); held != 0 {
			t.Errorf("below max size, the state says %s", held)
		}
	})
}
