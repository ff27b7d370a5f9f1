package scaling

import (
	"math"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

const trafficSpan = 2 * time.Second

// site is a group behind a queue, with requests as a fluid. It has the rule "cpu" unless a test sets others.
type site struct {
	*scaled
	arrivals float64       // a second
	each     float64       // what an instance completes in a second
	database float64       // what all of them can complete; 0: no limit
	cpuShare float64       // of a busy instance, in percent
	patience time.Duration // of the clients
	partial  bool

	serving  int32
	launches []autoscaling.Time // when each one serves
	queued   float64
	largest  int32
	reasons  []string // of each scale-out
}

func newSite(size int32, rules ...*autoscaling.Rule) *site {
	if rules == nil {
		rules = []*autoscaling.Rule{cpuRule(predictive)}
	}
	s := &site{
		scaled:   newScaled(size, rules...),
		arrivals: 2.5 * float64(size), each: 5, cpuShare: 1, patience: 5 * time.Second, serving: size,
	}
	s.Min = 2
	s.LaunchTime = 30 * time.Second
	s.HasAllotment = true
	return s
}

// settled runs the site at a size that its rule would not keep, until the usual arrivals are known.
func (s *site) settled() *site {
	least := s.Min
	s.Min = s.Desired
	s.run(time.Minute)
	s.Min = least
	return s
}

func (s *site) run(d time.Duration) {
	for range d / trafficSpan {
		s.time = s.time.Add(trafficSpan)
		s.SeeTraffic(s.time, s.serve())
		step := s.Raise
		if s.time >= s.Next() {
			step = s.Step
		}
		s.resize(step(s.time, s.Fleet, s.observe))
	}
}

func (s *site) serve() Traffic {
	seconds := trafficSpan.Seconds()
	capacity := s.each * float64(s.serving)
	if s.database > 0 {
		capacity = min(capacity, s.database)
	}
	t := Traffic{Span: trafficSpan, Arrivals: s.arrivals * seconds, Partial: s.partial}
	t.Completed = min(s.queued+t.Arrivals, capacity*seconds)
	s.queued += t.Arrivals - t.Completed
	t.LongWaits = max(0, s.queued-max(s.arrivals, capacity)*s.patience.Seconds())
	s.queued -= t.LongWaits
	t.Queued = s.queued
	if s.queued > 0 {
		t.Oldest = time.Duration(s.queued / max(s.arrivals, capacity) * float64(time.Second))
	}
	busy := t.Completed / seconds / max(s.each, 1e-9)
	s.seen["cpu"] = seenEach(s.cpuShare*busy/float64(s.serving), float64(s.serving))
	for len(s.launches) > 0 && s.launches[0] <= s.time {
		s.launches = s.launches[1:]
		s.serving++
	}
	t.Serving = float64(s.serving)
	return t
}

func (s *site) resize(to int32) {
	if to > s.Desired {
		s.reasons = append(s.reasons, s.Statuses()[0].Reason.String())
	}
	s.Desired = to
	s.largest = max(s.largest, to)
	s.serving = min(s.serving, to)
	s.launches = s.launches[:min(len(s.launches), int(to-s.serving))]
	for int(s.serving)+len(s.launches) < int(to) {
		s.launches = append(s.launches, s.time.Add(s.LaunchTime))
	}
}

func (s *site) want(t *testing.T, when string, least, most int32) {
	t.Helper()
	if s.Desired < least || s.Desired > most {
		t.Fatalf("%s desired is %d, want %d to %d: %s", when, s.Desired, least, most, s.Statuses()[0].Reason)
	}
}

func TestTenTimesTheRequestsGetTheirSizeInOneStep(t *testing.T) {
	s := newSite(2).settled()
	s.arrivals = 50
	s.run(8 * time.Second)
	s.want(t, "after 8 s", 13, 13)
	if want := "50 requests/s arrive and 2 instances complete 10, so 13 are needed"; s.reasons[0] != want {
		t.Errorf("the reason is %q, want %q", s.reasons[0], want)
	}
	s.run(9 * time.Minute)
	s.want(t, "after 9 min", 13, 13)
	if status := s.Statuses()[0]; s.largest != 13 || status.DemandSize != 13 || status.RequestTarget != 4 {
		t.Errorf("the largest size is %d, and the status %+v", s.largest, status)
	}
}

func TestASaturatedRuleTakesItsLoadFromTheQueue(t *testing.T) {
	s := newSite(2).settled()
	s.cpuShare = 100
	s.LaunchTime = 3 * time.Minute
	s.arrivals = 50
	s.run(2 * time.Minute)
	s.want(t, "while the instances launch", 13, 13)
	if status := s.Statuses()[0]; math.Abs(status.Load-1000) > 10 || status.RequestTarget != 0 {
		t.Errorf("the status is %+v, want the load 1000", status)
	}
	s.run(10 * time.Minute)
	if s.largest > 20 {
		t.Errorf("the group grew to %d, for 13 needed", s.largest)
	}
}

func TestABacklogIsNoLoad(t *testing.T) {
	s := newSite(2).settled()
	s.cpuShare = 100
	s.patience = time.Hour
	s.arrivals = 50
	s.run(5 * time.Minute)
	if s.largest > 20 || s.queued > 0 {
		t.Errorf("the group grew to %d, for 13 needed, and %v requests wait", s.largest, s.queued)
	}
}

func TestALaunchDoesNotDelayTheDemandSize(t *testing.T) {
	s := newSite(2).settled()
	s.resize(3)
	s.Launching = true
	s.arrivals = 25
	s.run(10 * time.Second)
	s.want(t, "beside another launch", 7, 7)
	s.arrivals = 50
	s.run(18 * time.Second)
	s.want(t, "after a further rise", 10, 13)
}

func TestSlowerRequestsGetADoublingAtATime(t *testing.T) {
	s := newSite(2).settled()
	s.each = 0.45
	s.run(50 * time.Second)
	s.want(t, "at first", 4, 4)
	s.run(40 * time.Second)
	s.want(t, "while the dependency may still recover", 4, 4)
	s.run(30 * time.Second)
	s.want(t, "once that has paid", 8, 8)
	if status := s.Statuses()[0]; !strings.Contains(s.reasons[0], "asks for 4 first") || status.RequestTarget != 0 {
		t.Errorf("the reasons are %q, and the status %+v", s.reasons, status)
	}
}

func TestWithoutUsualArrivalsOrResponsesTheBoundIsADoubling(t *testing.T) {
	fresh := newSite(2)
	fresh.arrivals = 50
	fresh.run(20 * time.Second)
	fresh.want(t, "without a history", 4, 4)

	hung := newSite(2).settled()
	hung.each = 0
	hung.arrivals = 50
	hung.run(8 * time.Minute)
	if hung.largest != 4 || hung.Desired != 2 || hung.GrowthDidNotHelp() == "" {
		t.Errorf("a group that hangs grew to %d and has %d: %q", hung.largest, hung.Desired, hung.GrowthDidNotHelp())
	}
}

func withSaturatedDatabase() *site {
	s := newSite(9)
	s.arrivals = 36
	s.settled()
	s.database = 15
	s.Min = 9 // until the queue holds the size
	s.run(10 * time.Second)
	s.Min = 2
	return s
}

func TestGrowthThatDoesNotPayIsRemoved(t *testing.T) {
	s := withSaturatedDatabase()
	s.run(4 * time.Minute)
	s.want(t, "after 4 min", 9, 9)
	want := "requests queue, but growing from 9 to 18 took the responses only from 15 to 15 a second"
	if got := s.GrowthDidNotHelp().String(); s.largest != 18 || got != want {
		t.Errorf("the group grew to %d, and the condition is %q", s.largest, got)
	}
	s.run(7 * time.Minute)
	s.want(t, "within the 10 min", 9, 9)
	s.run(time.Minute)
	s.want(t, "after them", 18, 18)
}

func TestTheLaunchOfAGroupDoesNotLowerItsUsualArrivals(t *testing.T) {
	s := newSite(9)
	s.Min = 9
	for range 30 {
		s.time = s.time.Add(trafficSpan)
		s.SeeTraffic(s.time, Traffic{Span: trafficSpan})
	}
	s.arrivals = 36
	s.run(40 * time.Second)
	s.database = 15
	s.run(20 * time.Second)
	s.want(t, "with slower requests", 18, 18)
}

func TestTheConditionEndsWithTheQueue(t *testing.T) {
	s := withSaturatedDatabase()
	s.run(4 * time.Minute)
	s.database = 0
	s.run(time.Minute)
	if got := s.GrowthDidNotHelp(); got != "" {
		t.Fatalf("the condition is %q", got)
	}
	s.arrivals = 72
	s.run(20 * time.Second)
	s.want(t, "in the next surge", 18, 18)
}

func TestWhatHelpedIsKept(t *testing.T) {
	s := newSite(2).settled()
	s.database = 20
	s.arrivals = 50
	s.run(5 * time.Minute)
	s.want(t, "with a database for four instances", 4, 4)
}

func TestColdInstancesHaveTimeToPay(t *testing.T) {
	s := newSite(2).settled()
	s.database = 11
	s.arrivals = 50
	s.run(80 * time.Second)
	s.database = 0
	s.run(4 * time.Minute)
	s.want(t, "after a slow start", 13, 13)
}

func TestASilentNodeNeitherLowersTheSizeNorFailsATrial(t *testing.T) {
	s := withSaturatedDatabase()
	s.run(20 * time.Second)
	s.partial = true
	s.arrivals = 18
	s.run(4 * time.Minute)
	if s.Desired != 18 || s.GrowthDidNotHelp() != "" {
		t.Errorf("desired is %d: %s", s.Desired, s.Statuses()[0].Reason)
	}
}

func TestABurstAddsLittleOrLeavesSoon(t *testing.T) {
	s := newSite(2).settled()
	s.patience = time.Hour
	s.arrivals = 125
	s.run(trafficSpan)
	s.arrivals = 5
	s.run(time.Minute)
	if s.largest != 2 {
		t.Errorf("a burst of 2 s grew the group to %d", s.largest)
	}
	s.patience = 5 * time.Second
	s.arrivals = 50
	s.run(8 * time.Second)
	s.arrivals = 5
	s.run(autoscaling.YoungDemand)
	s.want(t, "30 s after a burst of 8 s", 2, 4)
}

func TestTheSizeFallsWithTheArrivalsAndReturnsWithThem(t *testing.T) {
	s := newSite(2).settled()
	s.arrivals = 50
	s.run(2 * time.Minute)
	s.arrivals = 17
	s.run(3 * time.Minute)
	s.want(t, "at a third of the requests", 5, 5)
	s.arrivals = 24
	s.run(30 * time.Second)
	s.want(t, "before a queue forms", 6, 6)
}

func TestTheHoldDoublesIfOverloadReturns(t *testing.T) {
	s := newSite(2).settled()
	s.arrivals = 50
	s.run(12 * time.Minute)
	s.want(t, "after 12 min", 11, 12)
	s.run(6 * time.Minute)
	s.want(t, "after the overload has returned", 13, 13)
	if got := s.DemandSize().Hold; got != 20*time.Minute {
		t.Errorf("the hold is %v", got)
	}
	s.run(48 * time.Hour)
	if got := s.DemandSize().Hold; got != 8*time.Hour {
		t.Errorf("the hold is %v", got)
	}
	s.arrivals = 5
	s.run(17 * time.Hour)
	if got := s.DemandSize(); got != (autoscaling.DemandSize{}) || s.Desired != 2 {
		t.Errorf("desired is %d, and the demand size %+v", s.Desired, got)
	}
}

func TestTheDemandSizeObeysTheGroupAndTheRule(t *testing.T) {
	for name, c := range map[string]struct {
		change             func(*site, *autoscaling.Rule)
		desired, shown     int32
		reason             string
		isKeptForSuccessor bool
	}{
		"max size": {func(s *site, _ *autoscaling.Rule) { s.Max = 5 }, 5, 13, "max_size is 5", true},
		"a pause":  {func(s *site, _ *autoscaling.Rule) { s.Hold = "it is paused" }, 2, 13, "it is paused", true},
		"spare":    {func(_ *site, r *autoscaling.Rule) { r.Spare = 1 }, 14, 13, "and 1 spare", true},
		"observe":  {func(_ *site, r *autoscaling.Rule) { r.Observes = true }, 2, 13, "13 are needed", false},
		"off":      {func(_ *site, r *autoscaling.Rule) { r.IgnoresQueue = true }, 2, 0, "at target 80", false},
		"blind":    {func(_ *site, r *autoscaling.Rule) { r.ID = "unmeasured" }, 13, 13, "needs 13", true},
	} {
		rule := cpuRule()
		s := newSite(2, rule)
		c.change(s, rule)
		s.settled()
		s.arrivals = 50
		s.run(2 * time.Minute)
		status := s.Statuses()[0]
		isKept := s.DemandSize().Size > 0
		if s.Desired != c.desired || status.DemandSize != c.shown || isKept != c.isKeptForSuccessor ||
			!strings.Contains(status.Reason.String(), c.reason) {
			t.Errorf("%s: desired %d, demand size %d, kept %t: %s", name, s.Desired, status.DemandSize, isKept, status.Reason)
		}
	}
}

func TestTheDemandSizeStartsNoGroup(t *testing.T) {
	s := newSite(2).settled()
	s.arrivals = 50
	s.run(time.Minute)
	s.Min = 0
	s.Desired = 0
	s.seen["cpu"] = Observation{}
	s.expect(t, 0, 0)
}

func TestSenselessTrafficIsIgnored(t *testing.T) {
	s := newSite(2).settled()
	for _, bad := range []Traffic{{}, {Span: time.Second, Arrivals: math.NaN()}, {Span: time.Second, Completed: -1}} {
		s.SeeTraffic(s.time, bad)
	}
	s.arrivals = 50
	s.run(8 * time.Second)
	s.want(t, "after 8 s", 13, 13)
}

func latencySite() *site {
	s := newSite(4, &autoscaling.Rule{Meta: autoscaling.Meta{ID: "cpu"}, TargetTracking: autoscaling.NewLatencyRule(time.Second)})
	s.cpuShare = 5 // so that the metric is the requests that an instance completes
	s.Min = 4
	return s.settled()
}

func TestALatencyRuleLeavesSlowerRequestsToItsWitness(t *testing.T) {
	s := latencySite()
	s.each = 1
	s.run(3 * time.Minute)
	if got := s.DemandSize(); got.Size > 0 {
		t.Errorf("the demand size is %+v", got)
	}
}

func TestALatencyRuleLearnsWhatAnInstanceCompleted(t *testing.T) {
	s := latencySite()
	s.arrivals = 50
	s.run(3 * time.Minute)
	if _, belief := s.Belief(); belief.Capacity > s.each || s.Desired < 13 {
		t.Errorf("desired is %d, and the belief %+v", s.Desired, belief)
	}
}

// Nodes that share their hosts with overloaded instances stall, and count the requests of one sample in the next.
func TestOneStalledSampleDoesNotHideTheArrivals(t *testing.T) {
	s := newSite(2).settled()
	s.each = 0.45
	s.run(14 * time.Second)
	for _, arrivals := range []float64{0, 10} {
		s.arrivals = arrivals
		s.run(trafficSpan)
	}
	s.arrivals = 5
	s.run(10 * time.Second)
	if got := s.DemandSize().Arrivals; got != 5 {
		t.Errorf("the demand size is for %v requests a second, want 5", got)
	}
}

func TestGrowthThatStaysIsNotRepeated(t *testing.T) {
	s := withSaturatedDatabase()
	s.rules[0].rule.TargetTracking.DisableScaleIn = true
	s.run(time.Hour)
	if s.largest != 18 || s.GrowthDidNotHelp() == "" {
		t.Fatalf("the group grew to %d, and the condition is %q", s.largest, s.GrowthDidNotHelp())
	}
	s.database = 0
	s.arrivals = 150
	s.run(2 * time.Minute)
	s.want(t, "once the database has recovered", 30, 40)
}

func TestAnOldRateDoesNotHideSaturation(t *testing.T) {
	s := newSite(2).settled()
	s.cpuShare = 100
	s.arrivals = 50
	s.run(4 * time.Minute)
	before := s.Desired
	s.each = 1.5
	s.patience = time.Hour
	for range 90 { // clients that wait for each response send what is completed
		s.arrivals = s.each * float64(s.serving)
		s.queued = 3 * s.arrivals
		s.run(trafficSpan)
	}
	if s.Desired < 2*before {
		t.Errorf("desired went from %d to %d at 100 %% CPU: %s", before, s.Desired, s.Statuses()[0].Reason)
	}
}

func TestASizeForAHangEndsWithIt(t *testing.T) {
	s := newSite(2).settled()
	s.each = 0
	s.run(30 * time.Second)
	s.want(t, "while it hangs", 4, 4)
	s.each = 50
	s.run(4 * time.Minute)
	s.want(t, "afterwards", 2, 2)
}
