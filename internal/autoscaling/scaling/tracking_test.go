package scaling

import (
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

func pushed(r *autoscaling.Rule) { r.TargetTracking.Metric.Source = autoscaling.MetricSourcePush }

func flat(load float64) func(time.Duration) float64 {
	return func(time.Duration) float64 { return load }
}

// shows is a load that gives the metric a value, whatever serves.
func (g *served) shows(value float64) func(time.Duration) float64 {
	return func(time.Duration) float64 { return value / g.unit * float64(slices.Min(g.ordered)) }
}

func TestAnIncidentIsNeitherRememberedNorStored(t *testing.T) {
	for name, incident := range map[string]func(*served){
		"one absurd sample":       func(g *served) { g.run(tick, flat(1e4)) },
		"absurd for ten minutes":  func(g *served) { g.run(10*time.Minute, flat(1e4)) },
		"tenfold for two minutes": func(g *served) { g.run(2*time.Minute, flat(30)) },
		"stuck":                   func(g *served) { g.HasAllotment = true; g.run(20*time.Minute, g.shows(100)) },
		"stuck at a low max size": func(g *served) {
			g.HasAllotment, g.Max = true, 7
			g.run(20*time.Minute, g.shows(100))
		},
		"stuck, and mended slowly": func(g *served) {
			g.HasAllotment = true
			g.run(20*time.Minute, g.shows(100))
			g.run(2*time.Minute, g.shows(50))
		},
		"no load": func(g *served) { g.run(3*time.Minute, flat(0)) },
	} {
		for _, age := range []time.Duration{7 * time.Minute, 3*time.Hour - tick} {
			g := newServed(5, cpuRule(predictive))
			g.Max, g.LaunchTime = 50, 30*time.Second
			g.run(age, flat(3))
			incident(g)
			g.run(2*time.Minute, flat(3))
			if largest := slices.Max(g.run(25*time.Hour, flat(3))); largest > 6 {
				t.Errorf("%s after %v: up to %d instances afterwards", name, age, largest)
			}
			for start, slot := range g.learnedSlots() {
				if slot.Load > 301 || slot.Shortfall > 1 {
					t.Errorf("%s after %v: slot %v has %+v", name, age, start, slot)
					break
				}
			}
		}
	}
}

func TestALastingStepIsStoredWithoutAGap(t *testing.T) {
	g := newServed(5, cpuRule(predictive))
	g.HasAllotment = true
	g.run(time.Hour-time.Minute, flat(3))
	g.run(time.Hour+time.Minute, flat(9))
	if len(g.slots) != 24 {
		t.Errorf("%d slots in two hours", len(g.slots))
	}
}

func TestABurstThatRecursDailyIsLearned(t *testing.T) {
	burst := func(since time.Duration) float64 {
		if (since%day - 9*time.Hour).Abs() < 2*time.Minute {
			return 20
		}
		return 3
	}
	g := newServed(5, cpuRule(predictive))
	g.run(2*day, burst)
	if before := g.run(9*time.Hour-5*time.Minute, burst); before[len(before)-1] < 12 {
		t.Errorf("%d instances before the third burst", before[len(before)-1])
	}
}

func TestADipOfThreeMinutesIsOutlasted(t *testing.T) {
	for _, low := range []float64{0, 2, 5} {
		g := newServed(13, cpuRule(predictive))
		g.run(2*time.Hour, steady(10))
		g.run(3*time.Minute, flat(low))
		g.expectStatus(t, "cpu", autoscaling.RuleTracking, "in case the load returns")
		if g.run(time.Hour, steady(10)); g.overload > 0 {
			t.Errorf("overloaded for %v after a dip to %g", g.overload, low)
		}
		g = newServed(13, cpuRule(predictive))
		g.run(2*time.Hour, steady(10))
		if g.run(5*time.Minute, flat(low)); g.Desired > 10 {
			t.Errorf("%d instances after five minutes at %g", g.Desired, low)
		}
	}
}

func TestAConstantMetricBelowItsTargetAddsOneInstanceAtMost(t *testing.T) {
	for _, value := range []float64{45, 66.6, 70, 79} {
		for _, size := range []int32{1, 2, 10, 50} {
			for _, rule := range []*autoscaling.Rule{cpuRule(predictive), cpuRule(predictive, pushed)} {
				g := newServed(size, rule)
				g.LaunchTime = tick
				if largest := slices.Max(g.run(26*time.Hour, g.shows(value))); largest > size+1 {
					t.Errorf("%s at %g: from %d to %d", rule.TargetTracking.Metric.Source, value, size, largest)
				}
			}
		}
	}
}

func TestARuleSaysThatItStoppedAndGrowsAgainAboveItsTarget(t *testing.T) {
	g := newServed(2, cpuRule(predictive))
	g.LaunchTime = tick
	wavering := func(since time.Duration) float64 { return g.shows(noisy(70, since))(since) }
	g.run(5*time.Minute, wavering)
	g.expectStatus(t, "cpu", autoscaling.RuleTracking, "stopped growing at 3")
	if largest := slices.Max(g.run(3*time.Hour, wavering)); largest != 3 {
		t.Errorf("up to %d instances", largest)
	}
	if g.run(2*time.Minute, g.shows(81)); g.Desired < 6 {
		t.Errorf("%d instances above the target", g.Desired)
	}
}

func TestALaggingMeanIsNotMultipliedByNewInstances(t *testing.T) {
	g := newScaled(4, cpuRule(pushed))
	for _, o := range []Observation{seenEach(150, 4), seenEach(150, 8), seenEach(110, 8), seenEach(75, 8)} {
		g.seen["cpu"] = o
		g.expect(t, 8)
	}
	g.seen["cpu"] = seenEach(150, 8) // a rise is real
	g.expect(t, 15)
	g.seen["cpu"] = seenEach(150, 15) // and so is a value that stays
	g.expect(t, 15, 15, 15, 15, 15, 29)
}

func TestALowerBoundKeepsItsReserve(t *testing.T) {
	g := newScaled(2, cpuRule(predictive))
	g.seen["cpu"] = Observation{Value: 76.5, Serving: 2, Known: true, LowerBound: true}
	g.expect(t, 3)
}

func TestTheProfileFollowsTheClocksOfItsTimeZone(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	local := func(since time.Duration) float64 {
		return rushHour(time.Duration(midnight.Add(since).Std().In(berlin).Hour()) * time.Hour)
	}
	for month, change := range map[time.Month]int{time.March: 29, time.October: 25} {
		rule := cpuRule(predictive)
		rule.TargetTracking.TimeZone = berlin.String()
		g := newServed(13, rule)
		g.time = autoscaling.TimeOf(time.Date(2026, month, change-3, 0, 0, 0, 0, berlin))
		g.run(3*day, local)
		g.overload = 0
		if g.run(day, local); g.overload > 0 {
			t.Errorf("overloaded for %v in %v", g.overload, month)
		}
	}
}

func TestARuleNamesWhatKeepsMoreThanItNeeds(t *testing.T) {
	g := newScaled(2, cpuRule())
	g.seen["cpu"] = seenEach(35, 2)
	g.expect(t, 2)
	g.expectStatus(t, "cpu", autoscaling.RuleTracking, "needs 1; keeps 2, since scale-in needs room for 23.5 more load")
	g.Min = 2
	g.expect(t, 2)
	g.expectStatus(t, "cpu", autoscaling.RuleTracking, "needs 1; the group's minimum is 2")
	g.Min, g.seen["cpu"] = 1, seenEach(5, 2)
	g.expect(t, 2)
	g.expectStatus(t, "cpu", autoscaling.RuleTracking, "keeps 2, the highest recommendation of the last 1m")
}

func TestAPushedMetricThatFollowsTheSizeIsBelieved(t *testing.T) {
	g := newScaled(4, cpuRule(pushed))
	for _, serving := range []float64{5, 4, 5, 4, 5, 4} {
		g.seen["cpu"] = seenEach(300/serving, serving)
		g.steps(1)
	}
	g.seen["cpu"] = seenEach(100, 8)
	g.expect(t, 10)
}

func TestSaturationDoublesOnceForEachLaunch(t *testing.T) {
	g := newScaled(8, cpuRule())
	g.HasAllotment, g.seen["cpu"] = true, seenEach(100, 8)
	g.expect(t, 13, 13, 13, 20)
	g.seen["cpu"] = seenEach(100, 13)
	g.expect(t, 21)
	g.seen["cpu"] = seenEach(100, 20)
	g.expect(t, 50)
}

func TestTheCPUOfStartingInstancesIsNoLoadUnlessRequestsSaySo(t *testing.T) {
	for name, c := range map[string]struct {
		before, after float64
		counted       bool
		growsAt       int // the period
	}{
		"work from a queue": {0, 0, true, 8},
		"more requests":     {5, 10, true, 0},
		"the first ones":    {0, 5, true, 0},
		"as many as before": {5, 5.5, true, 8},
		"no balancer":       {0, 0, false, 0},
	} {
		g := newScaled(2, cpuRule(predictive))
		g.Min, g.HasAllotment = 2, true
		o := Observation{Value: 10, Serving: 2, Known: true, Requests: c.before, CountsRequests: c.counted}
		g.seen["cpu"] = o
		g.steps(20)
		o.Value, o.Requests, o.Warming, o.LowerBound = 100, c.after, true, true
		g.seen["cpu"] = o
		if got := slices.IndexFunc(g.steps(20), func(desired int32) bool { return desired > 2 }); got != c.growsAt {
			t.Errorf("%s: it grows in period %d, want %d", name, got, c.growsAt)
		}
	}
}
