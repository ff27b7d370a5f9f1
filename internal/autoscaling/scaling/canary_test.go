package scaling

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// growing is a group of two instances that may fail their requests. Each completes 10 a second, and its rule follows the
// arrivals. Instances launch and stop within a sample, and requests beyond their capacity are lost.
type growing struct {
	*scaled
	arrivals float64
	// fails returns the share of requests that an instance fails; the oldest has the index 0.
	fails                        func(index int, age time.Duration) float64
	partial, stopping, protected bool

	entered []autoscaling.Time
	sizes   []int32 // each desired capacity
}

func newGrowing() *growing {
	rule := cpuRule()
	s := &growing{scaled: newScaled(2, rule), arrivals: 10, entered: make([]autoscaling.Time, 2)}
	s.Min = 2
	s.MaxErrorPercent = autoscaling.DefaultRollout().MaxErrorPercent
	s.fails = beyond(3)
	s.run(2 * time.Minute)
	s.arrivals = 47
	return s
}

// beyond stands for a database that takes the connections of this many instances.
func beyond(instances float64) func(int, time.Duration) float64 {
	return func(index int, _ time.Duration) float64 { return min(max(float64(index+1)-instances, 0), 1) }
}

func (s *growing) run(d time.Duration) {
	for range d / trafficSpan {
		s.time = s.time.Add(trafficSpan)
		s.SeeTraffic(s.time, s.serve())
		step := s.Raise
		if s.time >= s.Next() {
			step = s.Step
		}
		if to := step(s.time, s.Fleet, s.observe); to != s.Desired {
			s.Desired = to
			s.sizes = append(s.sizes, to)
		}
		for len(s.entered) < int(s.Desired) {
			s.entered = append(s.entered, s.time)
		}
		s.entered = s.entered[:s.Desired]
	}
}

func (s *growing) serve() Traffic {
	size := float64(len(s.entered))
	t := Traffic{
		Span: trafficSpan, Arrivals: s.arrivals * trafficSpan.Seconds(), Serving: size,
		CountsInstances: true, Partial: s.partial, IsStopping: s.stopping,
	}
	responses := min(t.Arrivals/size, 10*trafficSpan.Seconds())
	for index, entered := range s.entered {
		age := s.time.Sub(entered)
		errors := responses * s.fails(index, age)
		t.Instances = append(t.Instances, InstanceTraffic{
			Age: age, Capacity: 1, IsProtected: s.protected && index >= 2, Good: responses - errors, Errors: errors,
		})
		t.Completed += responses - errors
	}
	s.seen["cpu"] = seenEach(10*s.arrivals/size, size)
	return t
}

// wantSizes checks the desired capacities since its last call.
func (s *growing) wantSizes(t *testing.T, when string, want ...int32) {
	t.Helper()
	if !slices.Equal(s.sizes, want) {
		t.Fatalf("%s the sizes were %v, want %v: %s", when, s.sizes, want, s.Statuses()[0].Reason)
	}
	s.sizes = nil
}

func TestFailingInstancesLeaveOneAtATime(t *testing.T) {
	s := newGrowing()
	s.Shortage = "db has no free connection"
	s.run(time.Minute)
	if !s.Decision().NewestFail {
		t.Error("a scale-in would take the instances that work")
	}
	s.run(3 * time.Minute)
	s.wantSizes(t, "at first", 6, 5, 4, 3)
	const want = "after growing from 2 to 6, the new instances failed 75 % of their requests and the old ones 0 %; " +
		"db has no free connection; the rules ask for at most 3 until"
	if got := s.GrowthDidNotHelp().String(); !strings.HasPrefix(got, want) {
		t.Errorf("the condition is %q", got)
	}
	s.run(8 * time.Minute)
	s.wantSizes(t, "in the hold")
	s.run(22 * time.Minute)
	s.wantSizes(t, "with one retry, and twice the hold,", 4, 3)
	s.fails = beyond(100)
	s.run(10 * time.Minute)
	s.wantSizes(t, "with a larger database", 4, 6)
	if s.Growth() != (autoscaling.Growth{}) {
		t.Errorf("%+v is left", s.Growth())
	}
}

func TestAnInstanceThatServedVisitorsIsPutBack(t *testing.T) {
	s := newGrowing()
	s.fails = beyond(3.8)
	s.run(8 * time.Minute)
	s.wantSizes(t, "in all", 6, 5, 4, 3, 4)
}

func TestFewerVisitorsPutNothingBack(t *testing.T) {
	s := newGrowing()
	for s.Growth().Limit.Size != 4 {
		s.run(trafficSpan)
	}
	s.arrivals = 20
	s.run(time.Minute)
	s.wantSizes(t, "in all", 6, 5, 4, 3)
}

func TestTheCanaryRemovesNothingWithoutProof(t *testing.T) {
	failsIf := func(condition func(int, time.Duration) bool) func(int, time.Duration) float64 {
		return func(index int, age time.Duration) float64 {
			if condition(index, age) {
				return 1
			}
			return 0
		}
	}
	for name, change := range map[string]func(*growing){
		"all fail alike": func(s *growing) { s.fails = func(int, time.Duration) float64 { return 0.4 } },
		"a cold start": func(s *growing) {
			s.fails = failsIf(func(_ int, age time.Duration) bool { return age < 50*time.Second })
		},
		"an outage in the second minute": func(s *growing) {
			begins := s.time.Add(100 * time.Second)
			s.fails = failsIf(func(int, time.Duration) bool { return s.time > begins })
		},
		"protection":        func(s *growing) { s.protected = true },
		"a refresh":         func(s *growing) { s.Refreshing = true },
		"a silent node":     func(s *growing) { s.partial = true },
		"fromQueue is off":  func(s *growing) { s.rules[0].rule.IgnoresQueue = true },
		"scale-in is off":   func(s *growing) { s.rules[0].rule.TargetTracking.DisableScaleIn = true },
		"the minimum":       func(s *growing) { s.Min = 6 },
		"errors are normal": func(s *growing) { s.MaxErrorPercent = 100 },
	} {
		s := newGrowing()
		change(s)
		s.run(time.Hour)
		s.wantSizes(t, "with "+name, 6)
	}
}

func TestARemovalIsJudgedOnceTheInstanceHasStopped(t *testing.T) {
	s := newGrowing()
	s.stopping = true
	s.run(5 * time.Minute)
	s.wantSizes(t, "while it runs", 6, 5)
	s.stopping = false
	s.run(time.Minute)
	s.wantSizes(t, "afterwards", 4, 3)
}

func TestAVersionOrAResetEndsTheHold(t *testing.T) {
	for name, end := range map[string]func(*growing){
		"a new version": func(s *growing) { s.Version = "2" },
		"a reset": func(s *growing) {
			rule := *s.rules[0].rule
			rule.Resets++
			s.SetRules([]*autoscaling.Rule{&rule})
		},
	} {
		s := newGrowing()
		s.run(4 * time.Minute)
		end(s)
		s.run(20 * time.Second)
		s.wantSizes(t, "with "+name, 6, 5, 4, 3, 6)
		if got := s.GrowthDidNotHelp(); got != "" {
			t.Errorf("after %s the condition is %q", name, got)
		}
	}
}

func TestANewLeaderContinuesTheCanaryAtAnyMoment(t *testing.T) {
	for after := trafficSpan; after < 4*time.Minute; after += trafficSpan {
		s := newGrowing()
		s.run(after)
		growth := s.Growth()
		rule := s.rules[0].rule
		s.Scaler = NewScaler(s.time)
		s.RestoreGrowth(&growth)
		s.SetRules([]*autoscaling.Rule{rule})
		s.run(5*time.Minute - after)
		s.wantSizes(t, "with a failover after "+after.String(), 6, 5, 4, 3)
	}
}

func TestAHoldKeepsASizeThatAPersonSets(t *testing.T) {
	s := newGrowing()
	s.run(4 * time.Minute)
	s.Desired = 5
	s.run(5 * time.Minute)
	s.wantSizes(t, "in all", 6, 5, 4, 3)
}

func TestALimitEndsAlthoughASilentNodeStopsItsRetry(t *testing.T) {
	s := newGrowing()
	s.run(14*time.Minute + 20*time.Second)
	s.partial = true
	s.run(10 * time.Minute)
	s.wantSizes(t, "in all", 6, 5, 4, 3, 4, 6)
}

func TestANewLeaderRemovesFailingInstancesDespiteALongScaleInWindow(t *testing.T) {
	s := newGrowing()
	s.run(time.Minute)
	growth := s.Growth()
	rule := *s.rules[0].rule
	rule.TargetTracking.ScaleInWindow = time.Hour
	s.Scaler = NewScaler(s.time)
	s.RestoreGrowth(&growth)
	s.SetRules([]*autoscaling.Rule{&rule})
	s.run(4 * time.Minute)
	s.wantSizes(t, "in all", 6, 5, 4, 3)
}

func TestARemovalWaitsForTheScaleInWindowOfASizeThatAPersonSets(t *testing.T) {
	s := newGrowing()
	s.run(110 * time.Second)
	s.Desired = 7
	s.run(50 * time.Second)
	s.wantSizes(t, "in the window", 6)
	s.run(2 * time.Minute)
	s.wantSizes(t, "afterwards", 6, 5, 4, 3)
}

func TestARefreshEndsWhatWasKnownOfTheInstancesBeforeIt(t *testing.T) {
	s := newGrowing()
	s.run(110 * time.Second)
	s.Refreshing = true
	s.run(time.Minute)
	if s.Decision().NewestFail {
		t.Error("a scale-in would take the instances of the refresh")
	}
	s.fails = beyond(100)
	s.Refreshing = false
	s.run(5 * time.Minute)
	s.wantSizes(t, "in all", 6)
}
