package scheduler

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// Of many instances, only those whose usage leads to decisions are measured often.
func TestGroupsThatActOnUsageAreMeasuredOften(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := newFixture(t, options{})
		f.configure()
		f.lead()
		defer f.resign()
		groups := map[string]autoscaling.UID{}
		for _, id := range []string{"shown", "pushed", "compared", "disabled", "least-busy"} {
			groups[id] = f.group(id, 2, func(s *autoscaling.GroupSpec) {
				if id == "least-busy" {
					s.TerminationPolicies = []autoscaling.TerminationRule{autoscaling.TerminateLeastBusy}
				}
			})
		}
		for id, change := range map[string]func(*autoscaling.AlarmTask){
			"pushed":   func(a *autoscaling.AlarmTask) { a.Metric.Name = "requests" },
			"compared": func(a *autoscaling.AlarmTask) {},
			"disabled": func(a *autoscaling.AlarmTask) { a.Disabled = true },
		} {
			f.ruleAndAlarm(id)
			f.must(func(tx *fsm.Tx) error {
				a := *tx.AlarmTask(groups[id], "busy")
				a.Metric.Source, a.Metric.Name = autoscaling.MetricSourceProvider, autoscaling.MetricCPU
				if change(&a); a.Metric.Name == "requests" {
					a.Metric.Source = autoscaling.MetricSourcePush
				}
				tx.PutAlarmTask(&a)
				return nil
			})
		}
		f.eventually(10*time.Second, "ten in service", func() bool {
			n := 0
			for _, g := range groups {
				n += f.inState(g, autoscaling.InService)
			}
			return n == 10
		})
		measured := func(all bool) (found []autoscaling.UID) {
			for _, g := range (&term{Scheduler: f.scheduler}).measured(all) {
				found = append(found, g.uid)
			}
			return found
		}
		often := measured(false)
		if len(often) != 2 || !slices.Contains(often, groups["compared"]) || !slices.Contains(often, groups["least-busy"]) {
			t.Errorf("measured often: %v of %v", often, groups)
		}
		if got := measured(true); len(got) != 5 {
			t.Errorf("measured now and then: %v of %v", got, groups)
		}
		time.Sleep(5 * time.Second)
		for _, i := range f.instances(groups["least-busy"]) {
			if _, known := f.scheduler.Samples.Load(i.ID); !known {
				t.Errorf("the load of %s is unknown", i.ID)
			}
		}
	})
}

// receiving is a cloud whose running machines receive data.
type receiving struct {
	providers.Compute
	perSecond atomic.Int64
}

func (r *receiving) Usage(ctx context.Context, host, cluster string) ([]providers.Usage, error) {
	usages, err := r.Compute.(providers.UsageReporter).Usage(ctx, host, cluster)
	for n := range usages {
		usages[n].NetworkIn = float64(r.perSecond.Load())
	}
	return usages, err
}

func TestAGroupFollowsWhatItReceives(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		cloud := &receiving{Compute: newCloud(t)}
		f := newFixture(t, options{cloud: cloud})
		f.configure()
		f.lead()
		defer f.resign()
		g := f.group("web", 1, func(s *autoscaling.GroupSpec) { s.DefaultCooldown, s.Max = time.Second, 3 })
		f.scaleBy("web", autoscaling.Metric{Source: autoscaling.MetricSourceProvider, Name: autoscaling.MetricNetworkIn})
		serving := func(n int) func() bool {
			return func() bool { return f.inState(g, autoscaling.InService) == n }
		}
		f.eventually(10*time.Second, "in service", serving(1))
		cloud.perSecond.Store(1e9)
		f.eventually(time.Minute, "more for a gigabyte per second", serving(3))
		cloud.perSecond.Store(1)
		f.eventually(time.Minute, "less for a byte per second", serving(1))
	})
}
