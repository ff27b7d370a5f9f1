package scheduler

import (
	"context"
	"errors"
	"math"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/scaling"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// watchWith gives the group a rule that changes nothing, and returns a function that returns what it observes.
func (f *fixture) watchWith(g autoscaling.UID, rule autoscaling.Rule) func() scaling.Observation {
	rule.ID, rule.Group, rule.Observes = "watch", g, true
	f.must(func(tx *fsm.Tx) error { tx.PutRule(&rule); return nil })
	return func() scaling.Observation {
		v := f.View()
		return plan.Observe(v.Reader, v.Group(g), &rule, f.Now(), f.scheduler.current.Load().alarmInputs())
	}
}

func trackCPU(period time.Duration) autoscaling.Rule {
	cpu := autoscaling.Metric{Source: autoscaling.MetricSourceProvider, Name: autoscaling.MetricCPU}
	return autoscaling.Rule{TargetTracking: &autoscaling.TrackingRule{Metric: cpu, Target: 80, Period: period}}
}

// sharedCPU is a cloud whose instances in service share a load of 240 %. Like a real one it reports averages since the
// previous call. The calls to host h1 hang while hangs is set.
type sharedCPU struct {
	*simtest.Cloud
	serving func() int32
	before  atomic.Int32
	hangs   atomic.Bool
}

func (c *sharedCPU) Usage(ctx context.Context, host, cluster string) ([]providers.Usage, error) {
	if host == "h1" && c.hangs.Load() {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	usages, err := c.Cloud.Usage(ctx, host, cluster)
	now := max(c.serving(), 1)
	before := max(c.before.Swap(now), 1)
	for n := range usages {
		usages[n].CPUPercent = (240/float64(before) + 240/float64(now)) / 2
	}
	return usages, err
}

func (c *sharedCPU) shareIn(f *fixture) {
	c.serving = func() (all int32) {
		for g := range f.View().LiveGroups() {
			all += f.View().Counts(g.UID).Serving
		}
		return all
	}
}

func TestRuleSeesTheSameLoadWhileTheGroupChanges(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := &sharedCPU{Cloud: newCloud(t)}
		f := newFixture(t, options{cloud: cloud})
		cloud.shareIn(f)
		f.configure()
		f.lead()
		defer f.resign()
		g := f.group("web", 2, func(s *autoscaling.GroupSpec) { s.DefaultWarmup = 20 * time.Second })
		observe := f.watchWith(g, trackCPU(time.Second))
		time.Sleep(10 * time.Second)
		if o := observe(); !o.Known || !o.LowerBound || o.Value != 120 || !strings.Contains(o.Why.String(), "warming") {
			t.Errorf("while all warm up: %+v", o)
		}
		time.Sleep(20 * time.Second)
		for _, desired := range []int32{8, 3} {
			f.setDesired("web", desired)
			for range 120 {
				time.Sleep(250 * time.Millisecond)
				if o := observe(); !o.Known || o.LowerBound || math.Abs(o.Value*o.Serving-240) > 0.01 {
					t.Fatalf("on the way to %d: %+v", desired, o)
				}
			}
			if o := observe(); o.Serving != float64(desired) {
				t.Errorf("with %d: %+v", desired, o)
			}
		}
	})
}

func TestHostThatHangsMakesUsageALowerBound(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := &sharedCPU{Cloud: cloudWithHosts(t, simHosts{"h1": {Zone: "default", Instances: 2}, "h2": {Zone: "default", Instances: 2}})}
		f := hostedBy(t, cloud)
		cloud.shareIn(f)
		f.lead()
		defer f.resign()
		g := f.group("web", 4, func(s *autoscaling.GroupSpec) { s.DefaultWarmup = time.Second })
		observe := f.watchWith(g, trackCPU(2*time.Second))
		time.Sleep(30 * time.Second)
		cloud.hangs.Store(true)
		for range 20 {
			if time.Sleep(time.Second); !observe().Known {
				t.Fatalf("the other host is not measured: %+v", observe())
			}
		}
		if o := observe(); !o.LowerBound || o.Value*o.Serving != 240 || !strings.Contains(o.Why.String(), "a host") {
			t.Errorf("while it hangs: %+v", o)
		}
		cloud.hangs.Store(false)
		f.eventually(time.Minute, "whole measurements", func() bool { o := observe(); return o.Known && !o.LowerBound })
	})
}

func TestMetricThatNoHostMeasuresIsNoObjection(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := newCloud(t)
		f := newFixture(t, options{cloud: cloud})
		f.configure()
		f.lead()
		defer f.resign()
		g := f.group("web", 1, func(s *autoscaling.GroupSpec) { s.DefaultWarmup = time.Second })
		f.scaleBy("web", autoscaling.Metric{Source: autoscaling.MetricSourceProvider, Name: autoscaling.MetricCPUPressure})
		for _, outage := range []bool{false, true, false} {
			cloud.Outage(outage)
			time.Sleep(time.Minute)
			v := f.View()
			if got := plan.AlarmObjection(v.Reader, v.Group(g), f.Now(), f.scheduler.current.Load().alarmInputs()); (got != "") != outage {
				t.Errorf("outage %t: %q", outage, got)
			}
		}
	})
}

func TestSourceIsAskedForAGroupWithoutAlarms(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := newFixture(t, options{})
		queue := &fakeQueue{}
		queue.has(50)
		f.scheduler.MetricSources = map[string]providers.MetricSource{"queue": queue}
		f.configure()
		f.lead()
		defer f.resign()
		observe := f.watchWith(f.group("web", 0, nil), autoscaling.Rule{
			Load: &autoscaling.LoadRule{Metric: autoscaling.Metric{Source: "queue"}, PerInstance: 10, Period: 15 * time.Second},
		})
		time.Sleep(5 * time.Second)
		if o := observe(); !o.Known || o.LowerBound || o.Value != 50 {
			t.Errorf("%+v", o)
		}
	})
}

func TestSourceThatIsDownHoldsTheScaleInOfOtherAlarms(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := newFixture(t, options{})
		queue := &fakeQueue{}
		queue.has(500)
		f.scheduler.MetricSources = map[string]providers.MetricSource{"queue": queue}
		f.configure()
		f.lead()
		defer f.resign()
		g := f.group("web", 5, func(s *autoscaling.GroupSpec) { s.DefaultCooldown, s.Min, s.Max = time.Second, 1, 5 })
		f.scaleByQueue("web")
		f.must(func(tx *fsm.Tx) error {
			idle := *tx.AlarmTask(g, "short")
			idle.Metric.Source, idle.Metric.Name = autoscaling.MetricSourcePush, "busy"
			tx.PutAlarmTask(&idle)
			return nil
		})
		stayIdle := func(seconds int) {
			for range seconds {
				f.scheduler.Samples.Put(g, []metrics.Sample{{Metric: "busy"}})
				time.Sleep(time.Second)
			}
		}
		stayIdle(60)
		queue.set(func(context.Context) (float64, error) { return 0, errors.New("connection refused") })
		stayIdle(60)
		f.wantDesired(g, 5, "while the source is down")
		queue.set(func(ctx context.Context) (float64, error) { <-ctx.Done(); return 0, ctx.Err() })
		f.lead()
		stayIdle(60)
		f.wantDesired(g, 5, "while a new leader waits for it")
		queue.has(500)
		stayIdle(90)
		f.wantDesired(g, 5, "when it is back")
		queue.has(50)
		stayIdle(90)
		f.wantDesired(g, 1, "when the queue is short")
	})
}

// halfReadBalancer has a second process that is silent while silent is set.
type halfReadBalancer struct {
	*busyBalancer
	silent atomic.Bool
}

func (b *halfReadBalancer) Traffic(ctx context.Context, pool string) ([]providers.Traffic, error) {
	all, err := b.busyBalancer.Traffic(ctx, pool)
	if b.silent.Load() {
		all[1] = providers.Traffic{Process: all[1].Process, Silent: true}
	}
	return all, err
}

func TestSilentProcessScalesOutButNotIn(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := newFixture(t, options{})
		edge := &halfReadBalancer{busyBalancer: &busyBalancer{fakeBalancer: f.balancer, since: time.Now()}}
		f.scheduler.Balancers["edge"] = edge
		edge.silent.Store(true)
		edge.set(200, nil)
		f.configure()
		f.lead()
		defer f.resign()
		g := f.group("web", 1, func(s *autoscaling.GroupSpec) {
			withPoolAndList(s)
			s.DefaultCooldown, s.Min, s.Max = time.Second, 1, 3
		})
		f.scaleBy("web", autoscaling.Metric{Source: autoscaling.MetricSourceBalancer, Name: autoscaling.MetricRequests})
		time.Sleep(time.Minute)
		f.wantDesired(g, 3, "with 200 requests per second that can be read")
		edge.set(1, nil)
		time.Sleep(time.Minute)
		f.lead()
		time.Sleep(time.Minute)
		f.wantDesired(g, 3, "while the process is silent")
		edge.silent.Store(false)
		time.Sleep(time.Minute)
		f.wantDesired(g, 1, "when it reports again")
	})
}
