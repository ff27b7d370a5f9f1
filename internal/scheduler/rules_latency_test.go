package scheduler

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/test/tier"
)

// slowShop is the group "web" with the latency rule "fast", and its balancer, which passes on 100 requests a second.
type slowShop struct {
	*fakeBalancer
	f                     ruled
	isSlow, isWitnessSlow atomic.Bool
	entry                 atomic.Int32 // the node that gets the requests

	counted time.Time
	nodes   [2]struct{ others, witness providers.ResponseCounts }
}

func (s *slowShop) Traffic(context.Context, string) (all []providers.Traffic, _ error) {
	count := func(c *providers.ResponseCounts, n uint64, isSlow bool) {
		if c.Requests += n; isSlow {
			c.Slow += n
		}
	}
	names, entry, status := []string{"a", "b"}, s.entry.Load(), s.status()
	for ; time.Since(s.counted) >= time.Second; s.counted = s.counted.Add(time.Second) {
		var alone uint64
		if status.WitnessNode == names[entry] {
			alone = 5
		}
		count(&s.nodes[entry].witness, alone, s.isWitnessSlow.Load())
		count(&s.nodes[entry].others, 100-alone, s.isSlow.Load())
	}
	for n, c := range s.nodes {
		counts := providers.Responses{ByInstance: map[string]providers.ResponseCounts{"i": c.others}, Witness: c.witness}
		all = append(all, providers.Traffic{
			Process: names[n], Requests: c.others.Requests + c.witness.Requests,
			Responses: map[string]providers.Responses{string(s.f.web): counts},
		})
	}
	return all, nil
}

func (s *slowShop) status() autoscaling.LatencyStatus {
	if status := s.f.View().Group(s.f.web).Latency; status != nil {
		return *status
	}
	return autoscaling.LatencyStatus{}
}

func (s *slowShop) hasWitness() bool { return s.status().Witness != "" }

func (s *slowShop) hasCondition() bool {
	return assess.HasCondition(s.f.View().Group(s.f.web), autoscaling.ConditionLatencyNotFromLoad)
}

func (s *slowShop) isCalm() bool { return !s.hasWitness() && !s.hasCondition() }

func (s *slowShop) await(within time.Duration, what string, so func() bool) {
	s.f.t.Helper()
	for end := time.Now().Add(within); !so(); time.Sleep(time.Second) {
		if time.Now().After(end) {
			s.f.t.Fatalf("not within %v: %s; desired %d, status %+v", within, what, s.f.desired(), s.status())
		}
	}
}

func (s *slowShop) slowDownDependency() {
	s.isSlow.Store(true)
	s.isWitnessSlow.Store(true)
	s.await(10*time.Minute, "the condition", s.hasCondition)
}

var fastRule = control.ChildName{Namespace: "default", Group: "web", ID: "fast"}

func (s *slowShop) updateRule(change func(*autoscaling.Rule)) {
	s.f.must(func(tx *fsm.Tx) error {
		req := control.UpdateChildRequest[autoscaling.Rule]{Name: fastRule, Record: *tx.Rule(s.f.web, "fast")}
		change(&req.Record)
		_, err := s.f.ops.UpdateRule(tx, req)
		return err
	})
}

func withSlowShop(t *testing.T, maxSize int32, test func(*testing.T, *slowShop)) {
	limits := hoursOfRules
	limits.UsageInterval = 5 * time.Second
	spec := func(g *autoscaling.GroupSpec) { withPoolAndList(g); g.Min, g.Max = 3, maxSize }
	withRules(t, options{limits: limits, quick: true}, 0, 3, spec, func(t *testing.T, f ruled) {
		s := &slowShop{fakeBalancer: f.balancer, f: f, counted: time.Now()}
		f.resign()
		f.scheduler.Balancers["edge"] = s
		f.lead()
		f.createRule("web", "fast", autoscaling.Rule{TargetTracking: autoscaling.NewLatencyRule(time.Second)})
		time.Sleep(2 * time.Minute)
		test(t, s)
	})
}

func TestAnEpisodeOutlastsItsLeaderNodeAndWitness(t *testing.T) {
	tier.Long(t)
	withSlowShop(t, 20, func(t *testing.T, s *slowShop) {
		s.slowDownDependency()
		was := s.status()
		s.f.resign()
		s.f.succeed()
		s.entry.Store(1)
		s.await(time.Minute, "the other node sends", func() bool { return s.status().WitnessNode == "b" })
		if is := s.status(); is.Witness != was.Witness || is.Belief.Capacity != was.Belief.Capacity || !s.hasCondition() {
			t.Errorf("the next leader has %+v, want %+v", is, was)
		}
		kill(t, s.f.cloud.(*simtest.Cloud), was.Witness)
		s.await(5*time.Minute, "another witness", func() bool { return s.hasWitness() && s.status().Witness != was.Witness })
		s.isSlow.Store(false)
		s.isWitnessSlow.Store(false)
		s.await(8*time.Minute, "the end of the episode", s.isCalm)
	})
}

func TestWitnessAndConditionEndWithTheirGrounds(t *testing.T) {
	tier.Long(t)
	for name, end := range map[string]func(*slowShop){
		"deleted": func(s *slowShop) {
			s.f.must(func(tx *fsm.Tx) error { return s.f.ops.DeleteRule(tx, control.ChildRequest{Name: fastRule}) })
		},
		"reset":     func(s *slowShop) { s.updateRule(func(r *autoscaling.Rule) { r.Resets++ }) },
		"disabled":  func(s *slowShop) { s.updateRule(func(r *autoscaling.Rule) { r.Disabled = true }) },
		"observing": func(s *slowShop) { s.updateRule(func(r *autoscaling.Rule) { r.Observes = true }) },
		"no instances": func(s *slowShop) {
			s.f.changeGroup(func(g *autoscaling.Group) { g.Min, g.Max = 0, 0 })
			s.f.setDesired("web", 0)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withSlowShop(t, 20, func(_ *testing.T, s *slowShop) {
				s.slowDownDependency()
				end(s)
				s.await(20*time.Second, "neither witness nor condition", s.isCalm)
			})
		})
	}
}

func TestANewObjectiveIsNotJudgedByTheCountsOfTheOldOne(t *testing.T) {
	tier.Long(t)
	withSlowShop(t, 20, func(t *testing.T, s *slowShop) {
		s.slowDownDependency()
		time.Sleep(6 * time.Second)
		s.isSlow.Store(false)
		s.isWitnessSlow.Store(false)
		s.updateRule(func(r *autoscaling.Rule) { r.TargetTracking = autoscaling.NewLatencyRule(time.Minute) })
		time.Sleep(2 * time.Minute)
		if b := s.status().Belief; b.Exceeded != 0 || b.Capacity == 0 || !s.isCalm() {
			t.Errorf("the belief is %+v", b)
		}
	})
}

func TestAnOverloadedGroupAtMaxSizeGetsItsWitnessBack(t *testing.T) {
	tier.Long(t)
	withSlowShop(t, 3, func(_ *testing.T, s *slowShop) {
		s.isSlow.Store(true)
		s.await(10*time.Minute, "a witness", s.hasWitness)
		s.await(3*time.Minute, "all instances serve", s.isCalm)
	})
	withSlowShop(t, 3, func(_ *testing.T, s *slowShop) { s.slowDownDependency() })
}
