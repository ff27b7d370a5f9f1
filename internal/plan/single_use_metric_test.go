package plan_test

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/plan"
)

// follow points the rule at a list in a Redis.
func (w *runners) follow(url, list string) {
	w.Write(func(tx *fsm.Tx) {
		source := &autoscaling.MetricSource{URL: url}
		source.Namespace = "default"
		source.ID = "queue"
		tx.PutMetricSource(source)
		rule := *tx.Rule(w.Group("web").UID, "tasks")
		rule.Load = new(*rule.Load)
		rule.Load.Metric = autoscaling.Metric{Source: "queue", Query: "LLEN " + list, Statistic: autoscaling.StatisticAverage}
		tx.PutRule(&rule)
	})
}

func TestSingleUseKeepsTheTasksOfAFormerQueue(t *testing.T) {
	for url, list := range map[string]string{"redis://redis": "next", "redis://valkey": "mail"} {
		w := newRunners(t, nil)
		w.follow("redis://redis", "mail")
		w.enqueue(2, time.Hour)
		w.pass(time.Minute)
		clear(w.running) // the next queue does not count them
		w.follow(url, list)
		w.ExecAll("update-configuration web image=next")
		w.rules = plan.NewRules(w.Now)
		w.pass(10 * time.Minute)
		w.want(0, 3, 2) // only the canary is known to be idle
		w.wantRefresh(autoscaling.RefreshSuccessful)
		w.wantDoctor()
	}
}

func TestSingleUseReplacesTheIdleInstancesOfAFormerQueue(t *testing.T) {
	w := newRunners(t, func(g *autoscaling.GroupSpec) { g.Min = 2 })
	w.pass(6 * time.Minute)
	w.follow("redis://redis", "next")
	w.ExecAll("update web min=0")
	w.pass(7 * time.Minute)
	w.want(0, 2, 0)
}
