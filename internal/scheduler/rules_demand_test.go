package scheduler

import (
	"context"
	"math"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

// queueingShop is the group "web" of two instances that complete 5 requests a second each, and its balancer on two
// nodes. Clients wait 5 s. The metric of its rule "idle" shows none of the load.
type queueingShop struct {
	*fakeBalancer
	f ruled

	mu       sync.Mutex
	arrivals float64 // a second
	database float64 // the most that all instances complete in a second
	counted  time.Time
	half     providers.Queue // the counts of each node
}

func (s *queueingShop) Traffic(context.Context, string) ([]providers.Traffic, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	seconds := time.Since(s.counted).Seconds()
	s.counted = time.Now()
	q := &s.half
	arrived := s.arrivals / 2 * seconds
	completed := min(q.Queued+arrived, min(5*float64(s.f.serving()), s.database)/2*seconds)
	left := max(0, q.Queued+arrived-completed-5*s.arrivals/2)
	q.Arrivals += arrived
	q.Completed += completed
	q.LongWaits += left
	q.Queued += arrived - completed - left
	q.Oldest = time.Duration(q.Queued / (s.arrivals / 2) * float64(time.Second))
	q.Waits = make([]uint64, providers.LatencyBuckets)
	q.Waits[providers.LatencyBucket(5*time.Second)] = uint64(q.LongWaits)
	queues := map[string]providers.Queue{string(s.f.web): *q}
	return []providers.Traffic{
		{Process: "a", Requests: uint64(q.Arrivals), Queues: queues},
		{Process: "b", Requests: uint64(q.Arrivals), Queues: queues},
	}, nil
}

func (s *queueingShop) offer(arrivals, database float64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.arrivals = arrivals
	s.database = database
}

func (s *queueingShop) run(d time.Duration) { s.f.serve(1, d) }

func (s *queueingShop) metric(name string) float64 {
	m := autoscaling.Metric{Source: autoscaling.MetricSourceBalancer, Name: name}
	return s.f.scheduler.Samples.Level(s.f.web, metrics.Window{Metric: m, Period: rulePeriod, Until: s.f.Now()}).Newest
}

func (s *queueingShop) condition() string {
	return s.f.condition(s.f.web, autoscaling.ConditionGrowthDidNotHelp)
}

func withQueueingShop(t *testing.T, test func(*testing.T, *queueingShop)) {
	limits := hoursOfRules
	limits.UsageInterval = 2 * time.Second
	spec := func(g *autoscaling.GroupSpec) {
		withPoolAndList(g)
		g.Min = 2
		g.Max = 40
	}
	withRules(t, options{limits: limits, quick: true}, 20*time.Second, 2, spec, func(t *testing.T, f ruled) {
		s := &queueingShop{fakeBalancer: f.balancer, f: f, counted: time.Now()}
		s.offer(5, math.Inf(1))
		f.resign()
		f.scheduler.Balancers["edge"] = s
		f.lead()
		f.createRule("web", "idle", tracks(80, false))
		s.run(3 * time.Minute)
		test(t, s)
	})
}

func TestAQueueSizesItsGroupAndOutlastsTheLeader(t *testing.T) {
	tier.Long(t)
	withQueueingShop(t, func(t *testing.T, s *queueingShop) {
		s.offer(50, math.Inf(1))
		s.run(10 * time.Second)
		if s.f.desired() != 13 || s.f.status("idle").DemandSize != 13 {
			t.Fatalf("desired is %d after 10 s: %+v", s.f.desired(), s.f.status("idle"))
		}
		explains := func(a *autoscaling.Activity) bool {
			return strings.Contains(a.Cause.String(), "50 requests/s arrive and 2 instances complete 10, so 13 are needed")
		}
		if s.f.countActivities(explains) != 1 {
			t.Error("no activity has the arithmetic")
		}
		queued := s.metric(autoscaling.MetricQueued)
		completed := s.metric(autoscaling.MetricCompleted)
		wait := s.metric(autoscaling.MetricQueueTimeP99)
		if math.Abs(queued-250) > 1 || math.Abs(completed-10) > 0.1 || math.Abs(wait-5) > 2 {
			t.Errorf("%v are queued for %v s, and %v completed", queued, wait, completed)
		}

		for range 3 {
			s.f.resign()
			s.f.succeed()
			s.run(3 * time.Minute)
		}
		if s.f.serving() != 13 || s.f.countActivities(isScaleIn) > 0 {
			t.Errorf("%d serve after three failovers, with %d scale-ins", s.f.serving(), s.f.countActivities(isScaleIn))
		}
		s.offer(5, math.Inf(1))
		s.run(time.Hour)
		if d := s.f.View().Group(s.f.web).DemandSize; d != nil || s.f.desired() != 2 {
			t.Errorf("an hour after the surge desired is %d, and the demand size %+v", s.f.desired(), d)
		}
	})
}

func TestAFailoverAtTheStartOfASurgeStillTakesOneStep(t *testing.T) {
	tier.Long(t)
	withQueueingShop(t, func(t *testing.T, s *queueingShop) {
		s.offer(50, math.Inf(1))
		time.Sleep(3 * time.Second)
		s.f.lead()
		before := s.f.desired()
		s.run(15 * time.Second)
		if before != 2 || s.f.desired() != 13 {
			t.Errorf("desired went from %d to %d: %s", before, s.f.desired(), s.f.status("idle").Reason)
		}
	})
}

func TestALaunchInAnOverloadIsNoLaunchTime(t *testing.T) {
	tier.Long(t)
	withQueueingShop(t, func(t *testing.T, s *queueingShop) {
		s.offer(50, math.Inf(1))
		s.run(10 * time.Second)
		s.f.resign() // nothing finishes the launches
		time.Sleep(3 * time.Minute)
		s.f.succeed()
		s.run(time.Minute)
		view := s.f.View()
		if got := assess.LaunchTime(view.Reader, view.Group(s.f.web)); s.f.serving() < 13 || got > 30*time.Second {
			t.Errorf("%d serve, and the launch time is %v", s.f.serving(), got)
		}
	})
}

func TestGrowthDidNotHelpEndsWithItsGrounds(t *testing.T) {
	tier.Long(t)
	idle := control.ChildName{Namespace: "default", Group: "web", ID: "idle"}
	update := func(change func(*autoscaling.Rule)) func(*queueingShop) {
		return func(s *queueingShop) {
			s.f.must(func(tx *fsm.Tx) error {
				req := control.UpdateChildRequest[autoscaling.Rule]{Name: idle, Record: *tx.Rule(s.f.web, "idle")}
				change(&req.Record)
				_, err := s.f.ops.UpdateRule(tx, req)
				return err
			})
		}
	}
	for name, end := range map[string]func(*queueingShop){
		"the queue is gone": func(s *queueingShop) { s.offer(5, math.Inf(1)) },
		"deleted": func(s *queueingShop) {
			s.f.must(func(tx *fsm.Tx) error { return s.f.ops.DeleteRule(tx, control.ChildRequest{Name: idle}) })
		},
		"reset":     update(func(r *autoscaling.Rule) { r.Resets++ }),
		"disabled":  update(func(r *autoscaling.Rule) { r.Disabled = true }),
		"observing": update(func(r *autoscaling.Rule) { r.Observes = true }),
		"off":       update(func(r *autoscaling.Rule) { r.IgnoresQueue = true }),
	} {
		t.Run(name, func(t *testing.T) {
			withQueueingShop(t, func(t *testing.T, s *queueingShop) {
				s.offer(5, 2)
				s.run(4 * time.Minute)
				if s.condition() == "" || s.f.desired() != 2 || s.f.countActivities(isScaleIn) != 1 {
					t.Fatalf("desired is %d, and the condition %q", s.f.desired(), s.condition())
				}
				end(s)
				s.run(time.Minute)
				if s.condition() != "" {
					t.Errorf("the condition stays: %s", s.condition())
				}
			})
		})
	}
}

func TestQueuesAreSummedAcrossRestartsAndDelays(t *testing.T) {
	tier.Long(t)
	start := time.Now()
	key := poolKey{"edge", "web"}
	counts := func(age time.Duration, arrivals float64) providers.Traffic {
		return providers.Traffic{Age: age, Queues: map[string]providers.Queue{"g": {Arrivals: arrivals, Queued: 1}}}
	}
	before := reading{start, map[string]providers.Traffic{
		"steady": counts(0, 100), "restarted": counts(0, 900), "late": counts(0, 100), "first": {}, "silent": counts(0, 100),
	}}
	now := reading{start.Add(2 * time.Second), map[string]providers.Traffic{
		"steady": counts(0, 110), "restarted": counts(0, 10), "late": counts(time.Second, 105), "first": counts(0, 10),
		"silent": {Silent: true},
	}}
	g := &autoscaling.Group{Meta: autoscaling.Meta{UID: "g"}}
	g.Balancers = []autoscaling.BalancerRef{{Provider: "edge", Pool: "web", Port: 80}, {Provider: "edge", Pool: "web", Port: 81}}
	got := queueBetween(map[poolKey]reading{key: before}, map[poolKey]reading{key: now}, g)
	if got.Arrivals != 40 || got.Queued != 4 || got.Span != 2*time.Second {
		t.Errorf("%+v, want 10 arrivals and 1 queued on each of four nodes", got.Traffic)
	}
}
