package scaling

import (
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

var midnight = autoscaling.TimeOf(time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC))

const tick = autoscaling.DefaultRulePeriod

type ruleOption func(*autoscaling.Rule)

func ruleWith(id string, r autoscaling.Rule, options []ruleOption) *autoscaling.Rule {
	r.ID = id
	for _, o := range options {
		o(&r)
	}
	return &r
}

// cpuRule has the target 80 and is not predictive.
func cpuRule(options ...ruleOption) *autoscaling.Rule {
	return ruleWith("cpu", autoscaling.Rule{TargetTracking: &autoscaling.TrackingRule{
		Metric: autoscaling.Metric{Source: autoscaling.MetricSourceProvider, Name: autoscaling.MetricCPU},
		Target: 80, Headroom: 3, Period: tick, ScaleInWindow: time.Minute,
	}}, options)
}

func predictive(r *autoscaling.Rule) { r.TargetTracking.Predictive = true }

// queueRule has one instance for 10 jobs.
func queueRule(options ...ruleOption) *autoscaling.Rule {
	return ruleWith("queue", autoscaling.Rule{Load: &autoscaling.LoadRule{
		Metric: autoscaling.Metric{Source: "push", Name: "jobs"}, PerInstance: 10, Period: tick, ScaleInWindow: time.Minute, IdleAfter: 2 * time.Minute,
	}}, options)
}

func immediately(r *autoscaling.Rule) { r.Load.ScaleInWindow = 0 }

// morningRule keeps 6 from 00:01 to 00:02.
func morningRule(options ...ruleOption) *autoscaling.Rule {
	return ruleWith("morning", autoscaling.Rule{Window: &autoscaling.WindowRule{Cron: "1 0 * * *", Duration: time.Minute, Capacity: 6}}, options)
}

func seenTotal(load float64) Observation {
	return Observation{Value: load, Serving: 1, Known: true}
}

func seenEach(value, serving float64) Observation {
	return Observation{Value: value, Serving: serving, Known: true}
}

// scaled is a group that follows its Scaler.
type scaled struct {
	*Scaler
	time autoscaling.Time
	Fleet
	seen map[string]Observation // by rule
}

func newScaled(desired int32, rules ...*autoscaling.Rule) *scaled {
	g := &scaled{
		Scaler: NewScaler(autoscaling.Never), time: midnight, seen: map[string]Observation{},
		Fleet: Fleet{Desired: desired, Max: 100, LaunchTime: 3 * time.Minute},
	}
	g.SetRules(rules)
	return g
}

func (g *scaled) observe(r *autoscaling.Rule) Observation { return g.seen[r.ID] }

// steps returns desired after each of n periods.
func (g *scaled) steps(n int) (desired []int32) {
	for range n {
		g.time = g.time.Add(tick)
		g.Desired = g.Step(g.time, g.Fleet, g.observe)
		desired = append(desired, g.Desired)
	}
	return desired
}

func (g *scaled) expect(t *testing.T, want ...int32) {
	t.Helper()
	if got := g.steps(len(want)); !slices.Equal(got, want) {
		t.Fatalf("desired is %v, want %v; %+v", got, want, g.Statuses())
	}
}

func (g *scaled) expectStatus(t *testing.T, id string, state autoscaling.RuleState, reason string) {
	t.Helper()
	statuses := g.Statuses()
	i := slices.IndexFunc(statuses, func(s autoscaling.RuleStatus) bool { return s.Rule == id })
	if i < 0 || statuses[i].State != state || !strings.Contains(statuses[i].Reason.String(), reason) {
		t.Fatalf("rule %s is not %s with %q: %+v", id, state, reason, statuses)
	}
}

func TestATrackingRuleScalesOutImmediatelyAndInAfterItsWindow(t *testing.T) {
	g := newScaled(4, cpuRule())
	g.seen["cpu"] = seenEach(80, 4)
	g.expect(t, 4)
	g.seen["cpu"] = seenEach(90, 8)
	g.expect(t, 9)
	g.expectStatus(t, "cpu", autoscaling.RuleTracking, "load 720, which at target 80 needs 9")
	g.seen["cpu"] = seenEach(20, 8)
	g.expect(t, 9, 9, 9, 3) // 2 would be exactly at the target
	g.expectStatus(t, "cpu", autoscaling.RuleTracking, "needs 2; keeps 3, since scale-in needs room for 28 more load")
	g.seen["cpu"] = seenEach(0, 3)
	g.expect(t, 3, 3, 3, 1)
}

func TestASaturatedMetricCountsMoreAndDoublesAfterAMinute(t *testing.T) {
	g := newScaled(8, cpuRule())
	g.seen["cpu"] = seenEach(100, 8)
	g.expect(t, 10, 10, 10, 10, 10) // without an allotment, CPU has no ceiling
	g.HasAllotment = true
	g.expect(t, 13, 13, 13, 20)
	g.expectStatus(t, "cpu", autoscaling.RuleTracking, "saturated at 100, so the load is an estimate; load 1000 + reserve 600")
}

func TestALoadRuleIsExact(t *testing.T) {
	for _, c := range []struct {
		load, perInstance float64
		want              int32
	}{{20, 10, 2}, {20.001, 10, 3}, {0.07, 0.01, 7}, {1e-9, 10, 1}, {3e12, 1e12, 3}, {1e29, 1e-9, 100}} {
		g := newScaled(0, queueRule(func(r *autoscaling.Rule) { r.Load.PerInstance = c.perInstance }))
		g.seen["queue"] = seenTotal(c.load)
		g.expect(t, c.want)
	}
}

func TestALoadRuleReachesZeroOnlyWhenIdle(t *testing.T) {
	g := newScaled(0, queueRule(immediately))
	g.seen["queue"] = seenTotal(0)
	g.expect(t, 0)
	g.seen["queue"] = seenTotal(25)
	g.expect(t, 3)
	g.seen["queue"] = seenTotal(0)
	g.expect(t, 1, 1, 1, 1)
	g.expectStatus(t, "queue", autoscaling.RuleTracking, "keeps 1 until the metric has been 0 for 2m")

	// A job between two periods starts the wait again.
	g.Raise(g.time.Add(time.Second), g.Fleet, func(*autoscaling.Rule) Observation { return seenTotal(1) })
	g.expect(t, 1, 1, 1, 1, 1, 1, 1, 1, 0)
}

func TestRaiseOnlyRaisesAndOnlyByLoadRules(t *testing.T) {
	g := newScaled(2, cpuRule(), queueRule(immediately))
	g.seen["cpu"], g.seen["queue"] = seenEach(10, 2), seenTotal(20)
	g.expect(t, 2)
	next := g.Next()
	g.seen["cpu"], g.seen["queue"] = seenEach(90, 20), seenTotal(70)
	if g.Desired = g.Raise(g.time+1, g.Fleet, g.observe); g.Desired != 7 || g.Decision().Winner != "queue" {
		t.Fatalf("desired is %d by %+v", g.Desired, g.Decision())
	}
	g.seen["queue"] = seenTotal(1)
	if got := g.Raise(g.time+2, g.Fleet, g.observe); got != 7 || g.Next() != next {
		t.Fatalf("desired is %d, and the next step is at %v", got, g.Next())
	}
}

func TestTheLargestActiveRecommendationWinsWithinTheBounds(t *testing.T) {
	observer := queueRule(func(r *autoscaling.Rule) { r.ID, r.Observes = "trial", true })
	g := newScaled(1, observer, queueRule(func(r *autoscaling.Rule) { r.Spare = 2 }), cpuRule())
	g.seen["cpu"], g.seen["queue"], g.seen["trial"] = seenEach(70, 4), seenTotal(30), seenTotal(500)
	g.expect(t, 5)
	g.expectStatus(t, "queue", autoscaling.RuleTracking, "load 30, which at 10 per instance needs 3, and 2 spare")
	g.expectStatus(t, "trial", autoscaling.RuleObserving, "needs 50")
	want := []autoscaling.Recommendation{
		{Rule: "cpu", Value: 70, Load: 280, Forecast: 280, Capacity: 4}, {Rule: "queue", Value: 30, Load: 30, Forecast: 30, Capacity: 5},
	}
	if d := g.Decision(); d.Winner != "queue" || d.Clamp != "" || !slices.Equal(d.Recommendations, want) {
		t.Errorf("%+v", d)
	}

	g.Max, g.seen["queue"] = 8, seenTotal(200)
	g.expect(t, 8, 8)
	g.expectStatus(t, "queue", autoscaling.RuleHeld, "max_size is 8")
	if floor, objection := g.Floor(g.time); floor != 8 || objection != "" || g.Decision().Clamp != "MAX_SIZE" || g.AtMaxSince() != g.time.Add(-tick) {
		t.Errorf("floor %d (%s), at max since %v, %+v", floor, objection, g.AtMaxSince(), g.Decision())
	}

	g.Min, g.seen["queue"], g.seen["trial"] = 7, seenTotal(1), Observation{} // an observer does not object
	g.expect(t, 8, 8, 8, 7)
	if g.Decision().Clamp != "MIN_SIZE" || g.AtMaxSince() != autoscaling.Never {
		t.Errorf("at max since %v, %+v", g.AtMaxSince(), g.Decision())
	}
}

func TestUnknownIsAnObjection(t *testing.T) {
	for objection, o := range map[string]Observation{
		"rule cpu is blind (the source is down)":     {Why: "the source is down"},
		"rule cpu knows only a lower bound":          {Value: 1, Serving: 9, Known: true, LowerBound: true},
		"the value NaN":                              seenEach(math.NaN(), 9),
		"the value -1":                               seenEach(-1, 9),
		"the value +Inf":                             seenEach(math.Inf(1), 9),
		"the value 5 is not a valid load":            seenEach(5, 0),
		"of a serving capacity of NaN is not a vali": seenEach(5, math.NaN()),
	} {
		g := newScaled(9, cpuRule(), queueRule(immediately))
		g.seen["cpu"], g.seen["queue"] = o, seenTotal(10)
		g.expect(t, 9, 9, 9, 9, 9, 9)
		g.expectStatus(t, "queue", autoscaling.RuleHeld, objection)
		if floor, why := g.Floor(g.time); floor != 9 || !strings.Contains(why.String(), objection) {
			t.Errorf("floor %d (%s), want %q", floor, why, objection)
		}
		g.seen["queue"] = seenTotal(110)
		g.expect(t, 11)
		g.seen["cpu"], g.seen["queue"] = seenEach(1, 9), seenTotal(10)
		g.expect(t, 9, 9, 9, 1) // the blind rule had recommended 9
	}
}

func TestALowerBoundScalesOut(t *testing.T) {
	g := newScaled(2, cpuRule(predictive))
	g.seen["cpu"] = Observation{Value: 90, Serving: 4, Known: true, LowerBound: true, Why: "all instances are warming"}
	g.expect(t, 7)
	g.expectStatus(t, "cpu", autoscaling.RuleTracking, "only a lower bound (all instances are warming)")
}

func TestABlindRuleFollowsItsPolicyAndNeverShrinks(t *testing.T) {
	for policy, want := range map[autoscaling.BlindPolicy]int32{
		{Policy: autoscaling.BlindHold}: 5, {Policy: autoscaling.BlindMax}: 100,
		{Policy: autoscaling.BlindFallback, Capacity: 8}: 8, {Policy: autoscaling.BlindFallback, Capacity: 2}: 5,
	} {
		policy.After = 2 * tick
		g := newScaled(5, cpuRule(func(r *autoscaling.Rule) { r.WhenBlind = &policy }))
		g.expect(t, 5, 5, want, want)
		g.expectStatus(t, "cpu", autoscaling.RuleBlind, "whenBlind ("+string(policy.Policy))
		if since := g.Statuses()[0].Since; since != midnight.Add(tick) {
			t.Errorf("blind since %v", since)
		}
	}
}

func TestTheFleetObjectsAndHolds(t *testing.T) {
	g := newScaled(5, queueRule(immediately))
	g.Objection, g.seen["queue"] = note.Text("an alarm is blind"), seenTotal(10)
	g.expect(t, 5)
	g.expectStatus(t, "queue", autoscaling.RuleHeld, "desired stays 5, since an alarm is blind")
	g.seen["queue"] = seenTotal(60)
	g.expect(t, 6)
	g.Hold, g.seen["queue"] = note.Text("paused"), seenTotal(90)
	g.expect(t, 6)
	g.expectStatus(t, "queue", autoscaling.RuleHeld, "needs 9; desired stays 6, since paused")
	g.Hold, g.Objection, g.seen["queue"] = "", "", seenTotal(10)
	g.expect(t, 1)
}

func TestAnOutsideChangeCountsAsARecommendation(t *testing.T) {
	g := newScaled(2, queueRule())
	g.seen["queue"] = seenTotal(20)
	g.steps(5)
	g.Desired = 9
	g.expect(t, 9, 9, 9, 9)
	g.expectStatus(t, "queue", autoscaling.RuleTracking, "keeps 9, which was desired less than 1m")
	g.expect(t, 2)
	g.Desired = 1
	g.expect(t, 2)
}

func TestDisableScaleInLeavesScaleInToOthers(t *testing.T) {
	onlyOut := cpuRule(func(r *autoscaling.Rule) { r.TargetTracking.DisableScaleIn = true })
	g := newScaled(9, onlyOut)
	g.seen["cpu"], g.seen["queue"] = seenEach(20, 9), seenTotal(10)
	g.expect(t, 9, 9, 9, 9, 9, 9)
	g.expectStatus(t, "cpu", autoscaling.RuleTracking, "disable_scale_in")
	if floor, _ := g.Floor(g.time); floor != 3 {
		t.Errorf("floor %d", floor)
	}
	g.SetRules([]*autoscaling.Rule{onlyOut, queueRule(immediately)})
	g.expect(t, 3)
}

func TestMaxScaleInLimitsEachWindow(t *testing.T) {
	for limit, want := range map[autoscaling.ScaleInLimit][]int32{
		{Count: 4, Window: 2 * tick}:    {6, 6, 2, 2, 1},
		{Percent: 35, Window: 2 * tick}: {7, 7, 5, 5, 4, 4, 3, 3, 2, 2, 1},
	} {
		g := newScaled(10, queueRule(immediately, func(r *autoscaling.Rule) { r.MaxScaleIn = &limit }))
		g.seen["queue"] = seenTotal(1)
		g.expect(t, want[0])
		g.expectStatus(t, "queue", autoscaling.RuleTracking, "max_scale_in keeps")
		g.expect(t, want[1:]...)
	}
}

func TestANewScalerRecallsTheWindowOfMaxScaleIn(t *testing.T) {
	g := newScaled(6, queueRule(immediately, func(r *autoscaling.Rule) { r.MaxScaleIn = &autoscaling.ScaleInLimit{Count: 4, Window: time.Minute} }))
	g.Recall(midnight.Add(-tick), 10)
	g.seen["queue"] = seenTotal(1)
	g.expect(t, 6, 6, 2)
}

func TestANewLeaderWaitsForSamples(t *testing.T) {
	for rule, periods := range map[*autoscaling.Rule]int{cpuRule(predictive): 20, cpuRule(): 5} {
		g := newScaled(9)
		g.Scaler = NewScaler(midnight)
		g.SetRules([]*autoscaling.Rule{rule})
		g.seen["cpu"] = seenEach(1, 9)
		g.expect(t, 9)
		if _, why := g.Floor(g.time); !strings.Contains(why.String(), "rule cpu needs the samples until") {
			t.Errorf("objection %q", why)
		}
		if got := slices.Index(g.steps(30), 1) + 2; got != periods {
			t.Errorf("it scales in after %d periods, want %d", got, periods)
		}
	}
}

func TestAWindowRaisesHoldsAndReleases(t *testing.T) {
	g := newScaled(3, morningRule())
	g.Min = 1
	g.expect(t, 3, 3, 3)
	g.expectStatus(t, "morning", autoscaling.RuleTracking, "closed until 2026-03-02T00:01:00Z")
	g.expect(t, 6, 6, 6, 6)
	g.expectStatus(t, "morning", autoscaling.RuleTracking, "keeps 6 until 2026-03-02T00:02:00Z")
	g.Hold = note.Text("paused")
	g.expect(t, 6)
	g.Hold = ""
	g.expect(t, 1)
	g.Desired = 4
	g.expect(t, 4, 4)
}

func TestOthersTakeOverWhenAWindowEnds(t *testing.T) {
	g := newScaled(3, morningRule())
	g.Handover.IsTaken = true
	g.expect(t, 3, 3, 3, 6, 6, 6, 6)
	during, _ := g.Floor(g.time)
	if atEnd, objection := g.Floor(g.time.Add(tick)); during != 6 || atEnd != 0 || objection != "" {
		t.Errorf("the floor is %d, and %d at the end (%s)", during, atEnd, objection)
	}
	g.expect(t, 6, 6)
	g = newScaled(2, morningRule(), queueRule())
	g.seen["queue"] = seenTotal(20)
	g.expect(t, 2, 2, 2, 6, 6, 6, 6, 2)
}

func TestANewLeaderReleasesAWindowThatHasJustEndedWithoutAnActivity(t *testing.T) {
	for desired, want := range map[int32]int32{6: 0, 5: 5} {
		g := newScaled(desired, morningRule())
		g.time = midnight.Add(3 * time.Minute)
		g.expect(t, want)
	}
}

func TestANewLeaderReleasesWhatAWindowHasSet(t *testing.T) {
	for _, c := range []struct{ fromWindow, scheduled, want int32 }{{6, 0, 0}, {6, 4, 4}, {0, 0, 6}} {
		g := newScaled(6, morningRule())
		g.time, g.FromWindow, g.Handover.Scheduled = midnight.Add(time.Hour), c.fromWindow, c.scheduled
		g.expect(t, c.want)
	}
}

func TestEachRuleIsObservedOnceInItsPeriod(t *testing.T) {
	s := NewScaler(autoscaling.Never)
	if s.Next() != autoscaling.Never {
		t.Error("a Scaler without rules has work")
	}
	rules := func() []*autoscaling.Rule {
		return []*autoscaling.Rule{cpuRule(), queueRule(func(r *autoscaling.Rule) { r.Load.Period = 2 * time.Second })}
	}
	s.SetRules(rules())
	calls := map[string]int{}
	for now := midnight; now < midnight.Add(time.Minute); now = s.Next().Add(time.Millisecond) {
		s.Step(now, Fleet{}, func(r *autoscaling.Rule) Observation { calls[r.ID]++; return Observation{} })
		s.SetRules(rules())
	}
	if calls["cpu"] != 4 || calls["queue"] != 30 {
		t.Error(calls)
	}
}
