package scaling

import (
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// daily is 10 at midnight and 40 at noon.
func daily(since time.Duration) float64 {
	return noisy(40-30*(since%day-12*time.Hour).Abs().Hours()/12, since)
}

func shareOfDaily(share float64) func(time.Duration) float64 {
	return func(since time.Duration) float64 { return share * daily(since) }
}

// atNoon returns a group at the peak of its second day.
func atNoon(options ...ruleOption) *served {
	g := newServed(15, cpuRule(append(options, predictive)...))
	g.HasAllotment = true
	g.run(day+12*time.Hour, daily)
	g.overload = 0
	return g
}

// failOver continues with a new Scaler, from what a leader stores.
func (g *served) failOver(t *testing.T) {
	t.Helper()
	rule := g.rules[0].rule
	for _, outage := range g.Outages() {
		g.learned.Outage = outage
	}
	g.Scaler = NewScaler(g.time)
	g.SetRules([]*autoscaling.Rule{rule})
	if !g.Restore(rule, &g.learned, g.learnedSlots()) {
		t.Fatal("nothing was restored")
	}
}

func TestTheLoadThatReturnsAfterAnOutageIsServed(t *testing.T) {
	for _, length := range []time.Duration{10 * time.Minute, 30 * time.Minute, 55 * time.Minute} {
		for name, inTheMiddle := range map[string]func(*served){
			"nothing":                  func(*served) {},
			"a new leader":             func(g *served) { g.failOver(t) },
			"a part of the load":       func(g *served) { g.run(time.Minute, shareOfDaily(0.6)) },
			"all of it, and a leader":  func(g *served) { g.run(time.Minute, daily); g.failOver(t) },
			"four minutes of no value": func(g *served) { g.run(4*time.Minute, noLoadKnown) },
		} {
			g := atNoon()
			end := g.time.Add(length)
			g.run(length/2, shareOfDaily(0.1))
			inTheMiddle(g)
			g.run(end.Sub(g.time), shareOfDaily(0.1))
			g.expectStatus(t, "cpu", g.rules[0].state, "looks like an outage")
			if g.run(15*time.Minute, daily); g.overload > 0 {
				t.Errorf("%v with %s: overloaded for %v", length, name, g.overload)
			}
			if g.learned.Outage != (autoscaling.Outage{}) {
				t.Errorf("%v with %s: %+v is still stored", length, name, g.learned.Outage)
			}
		}
	}
}

func TestALoadThatStaysLowIsFollowedAfterAnHour(t *testing.T) {
	for _, failover := range []time.Duration{tick, 30 * time.Minute, time.Hour - tick} {
		g := atNoon()
		held := g.run(failover, shareOfDaily(0.1))
		g.failOver(t)
		held = append(held, g.run(time.Hour-failover, shareOfDaily(0.1))...)
		g.run(time.Minute, shareOfDaily(0.1))
		g.failOver(t)
		if g.run(6*time.Minute, shareOfDaily(0.1)); slices.Min(held) < 48 || g.Desired > 12 {
			t.Errorf("a new leader after %v: %d instances in the hour, and %d after it", failover, slices.Min(held), g.Desired)
		}
	}
}

func TestAnOutageInTheFutureHoldsNothing(t *testing.T) {
	g := atNoon()
	g.learned.Outage = autoscaling.Outage{Since: g.time.Add(day), Load: 4000}
	g.failOver(t)
	if g.run(62*time.Minute, shareOfDaily(0.1)); g.Desired > 12 {
		t.Errorf("%d instances: %s", g.Desired, g.Statuses()[0].Reason)
	}
}

func TestAnOutageTeachesNothing(t *testing.T) {
	g := atNoon()
	g.run(50*time.Minute, shareOfDaily(0.4))
	if g.run(day+time.Hour, daily); g.overload > 0 {
		t.Errorf("overloaded for %v", g.overload)
	}
	for start, slot := range g.learnedSlots() {
		if usual := 100 * daily(start.Sub(midnight)); float64(slot.Load) < 0.8*usual {
			t.Fatalf("slot %v has the load %v instead of %v", start, slot.Load, usual)
		}
	}
}

func TestOtherFallsAreFollowedWithinMinutes(t *testing.T) {
	closing := func(since time.Duration) float64 { // in the middle of a slot
		if since%day > 12*time.Hour+2*time.Minute {
			return 4
		}
		return 40
	}
	dailyFall := newServed(50, cpuRule(predictive))
	dailyFall.run(2*day+12*time.Hour+2*time.Minute, closing)
	firstDay := newServed(50, cpuRule(predictive))
	firstDay.run(12*time.Hour, flat(40))
	for name, g := range map[string]*served{
		"a fall that comes each day": dailyFall,
		"the first day":              firstDay,
		"a short window":             atNoon(func(r *autoscaling.Rule) { r.TargetTracking.ScaleInWindow = 30 * time.Second }),
	} {
		if g.run(5*time.Minute, flat(4)); g.Desired > 30 {
			t.Errorf("%s: %d instances: %s", name, g.Desired, g.Statuses()[0].Reason)
		}
	}
}
