package scheduler

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
)

// uncountedQueue has a length, and no reply to other queries.
type uncountedQueue struct{ fakeQueue }

func (q *uncountedQueue) Query(ctx context.Context, query string) (float64, error) {
	if query == "length" {
		return q.fakeQueue.Query(ctx, query)
	}
	<-ctx.Done()
	return 0, errors.New("no reply")
}

func TestARuleScalesAlthoughItsCountersCannotBeRead(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		f := newFixture(t, options{})
		queue := &uncountedQueue{}
		f.scheduler.MetricSources = map[string]providers.MetricSource{"queue": queue}
		queue.has(3)
		f.configure()
		f.lead()
		defer f.resign()
		g := f.group("web", 1, func(s *autoscaling.GroupSpec) { s.Max = 3 })
		f.must(func(tx *fsm.Tx) error {
			load := &autoscaling.LoadRule{
				Metric:      autoscaling.Metric{Source: "queue", Statistic: autoscaling.StatisticAverage},
				PerInstance: 1, Period: 2 * time.Second,
			}
			rule, err := f.ops.CreateRule(tx, control.CreateChildRequest[autoscaling.Rule]{
				Parent: control.GroupName{Namespace: "default", ID: "web"}, NewMeta: control.NewMeta{ID: "queue"},
				Record: autoscaling.Rule{Load: load},
			})
			if err != nil {
				return err
			}
			counting := *rule
			counting.Load = new(*load)
			counting.Load.Metric.Query = "length"
			counting.Load.Failed = "failed"
			counting.Load.Ended = "ended"
			tx.PutRule(&counting)
			return nil
		})
		f.eventually(20*time.Second, "a scale-out", func() bool { return f.inState(g, autoscaling.InService) == 3 })
		queue.has(1)
		f.eventually(2*time.Minute, "a scale-in", func() bool { return f.inState(g, autoscaling.InService) == 1 })
	})
}
