package scaling

import (
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

func automatic(r *autoscaling.Rule) {
	r.Load = &autoscaling.LoadRule{Metric: r.Load.Metric, PerInstance: r.Load.PerInstance, AutoPeriod: true, AutoWindow: true}
}

// idleTime returns how long the second worker stays after its task has ended, that long into the run.
func idleTime(rule *autoscaling.Rule, launchTime, end time.Duration, changes ...func(*Fleet)) time.Duration {
	g := newScaled(2, rule)
	g.LaunchTime = launchTime
	for _, change := range changes {
		change(&g.Fleet)
	}
	for at := time.Duration(0); ; at += time.Second {
		g.seen["queue"] = seenTotal(20)
		if at >= end {
			g.seen["queue"] = seenTotal(10)
		}
		g.Raise(midnight.Add(at), g.Fleet, g.observe)
		if g.Step(midnight.Add(at), g.Fleet, g.observe) < 2 {
			return at - end
		}
	}
}

func TestAnAutomaticWindowFollowsTheLaunchTime(t *testing.T) {
	for launchTime, window := range map[time.Duration]time.Duration{
		time.Second: 30 * time.Second, 10 * time.Second: 30 * time.Second, 25 * time.Second: 50 * time.Second, time.Hour: 75 * time.Second,
	} {
		if idle := idleTime(queueRule(automatic), launchTime, 2*time.Minute); idle != window {
			t.Errorf("with launches of %s, a worker is idle for %s; want %s", launchTime, idle, window)
		}
	}
}

func TestAnAutomaticWindowIsLongWhereAScaleInHasAPrice(t *testing.T) {
	check := &autoscaling.BusyCheck{Metric: "busy"}
	for name, c := range map[string]struct {
		spec   autoscaling.GroupSpec
		window time.Duration
	}{
		"a busy check":        {autoscaling.GroupSpec{BusyCheck: check}, 30 * time.Second},
		"no busy check":       {autoscaling.GroupSpec{}, 75 * time.Second},
		"a limit of launches": {autoscaling.GroupSpec{BusyCheck: check, MaxLaunchesPerHour: 60}, 75 * time.Second},
	} {
		idle := idleTime(queueRule(automatic), time.Second, 2*time.Minute, func(f *Fleet) { f.IsScaleInCostly = c.spec.IsScaleInCostly() })
		if idle != c.window {
			t.Errorf("with %s, a worker is idle for %s; want %s", name, idle, c.window)
		}
	}
}

func TestOnlyALongGapInTheDataRestartsTheIdleTime(t *testing.T) {
	const idleAfter, gapStart = 5 * time.Minute, 2 * time.Minute
	failedQuery := seenTotal(0)
	failedQuery.LowerBound = true
	for _, inGap := range []Observation{{}, failedQuery} {
		for gap, want := range map[time.Duration]time.Duration{10 * time.Second: idleAfter, tick: gapStart + tick + idleAfter} {
			g := newScaled(1, queueRule(automatic, func(r *autoscaling.Rule) { r.Load.IdleAfter = idleAfter }))
			var at time.Duration
			observe := func(*autoscaling.Rule) Observation {
				if at >= gapStart && at < gapStart+gap {
					return inGap
				}
				return seenTotal(0)
			}
			for g.Step(midnight.Add(at), g.Fleet, observe) > 0 {
				at += time.Second
			}
			if at != want {
				t.Errorf("after %s of %+v, the last worker leaves at %s; want %s", gap, inGap, at, want)
			}
		}
	}
}

func TestOnlyALongGapInTheDataRestartsTheWindow(t *testing.T) {
	failedQuery := seenTotal(10)
	failedQuery.LowerBound = true
	for _, inGap := range []Observation{{}, failedQuery} {
		for gap, shrinks := range map[time.Duration]bool{5 * time.Second: true, 10 * time.Second: true, tick: false} {
			g := newScaled(4, queueRule(automatic))
			for at := time.Duration(0); at < 5*time.Minute; at += time.Second {
				before, isInGap := g.Desired, at%time.Minute >= time.Minute-gap
				g.seen["queue"] = seenTotal(10)
				if isInGap {
					g.seen["queue"] = inGap
				}
				g.Desired = g.Step(midnight.Add(at), g.Fleet, g.observe)
				if isInGap && g.Desired < before {
					t.Errorf("it shrinks at %s, in a gap of %s", at, gap)
				}
			}
			if (g.Desired == 1) != shrinks {
				t.Errorf("with %s of %+v in each minute, the size is %d", gap, inGap, g.Desired)
			}
		}
	}
}

func TestAWorkerThatLaunchesSlowlyStaysAsLongAsWithTheFixedDefaults(t *testing.T) {
	for end := 2 * time.Minute; end < 2*time.Minute+tick; end += time.Second {
		fixed := idleTime(queueRule(), 3*time.Minute, end)
		if idle := idleTime(queueRule(automatic), 3*time.Minute, end); idle < fixed {
			t.Errorf("after a task that ends at %s, it leaves in %s, and with the fixed defaults in %s", end, idle, fixed)
		}
	}
}

func TestAPredictiveRuleShrinksSlowlyInItsFirstHour(t *testing.T) {
	short := func(r *autoscaling.Rule) { r.TargetTracking.ScaleInWindow = 30 * time.Second }
	for name, c := range map[string]struct {
		rule  *autoscaling.Rule
		age   time.Duration
		holds bool
	}{
		"new":                     {cpuRule(predictive), 20 * time.Minute, true},
		"with a history":          {cpuRule(predictive), 2 * time.Hour, false},
		"new with a short window": {cpuRule(predictive, short), 20 * time.Minute, false},
		"new and not predictive":  {cpuRule(), 20 * time.Minute, false},
	} {
		g := newServed(25, c.rule)
		g.run(c.age, flat(20))
		before := g.Desired
		sizes := g.run(newRuleWindow-tick, flat(15)) // too small a fall for a dip
		if holds := slices.Min(sizes) == before; holds != c.holds {
			t.Errorf("%s: from %d, the sizes are %v", name, before, sizes)
		}
		if c.holds {
			g.expectStatus(t, "cpu", g.rules[0].state, "of the last 4m0s, since the rule is in its first hour")
		}
		if g.run(time.Minute, flat(15)); g.Desired >= before {
			t.Errorf("%s: it still has %d", name, g.Desired)
		}
	}
}
