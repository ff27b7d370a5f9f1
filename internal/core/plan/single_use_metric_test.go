package plan_test

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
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
		rule.Revision++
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

// giveUncountedTasks lets the instances of the first version take a task that the metric does not count, and returns them.
func (w *runners) giveUncountedTasks() (ids []autoscaling.InstanceID) {
	w.t.Helper()
	for _, i := range w.instances() {
		if i.Version == 1 {
			ids = append(ids, i.ID)
		}
	}
	if len(ids) == 0 {
		w.t.Fatal("no instance has the first version")
	}
	clear(w.running)
	w.waiting = nil
	return ids
}

func (w *runners) wantInService(ids []autoscaling.InstanceID) {
	w.t.Helper()
	for _, id := range ids {
		if i := w.View().FindInstance(id); i.State != autoscaling.InService {
			w.t.Fatalf("%s is %s: %s", id, i.State, i.StatusReason)
		}
	}
}

func TestSingleUseKeepsLaterInstancesOfTheFormerQueuesVersion(t *testing.T) {
	steps := map[rune]func(*runners){
		'r': func(w *runners) { w.follow("redis://redis", "next") },
		'd': func(w *runners) { w.ExecAll("update-configuration web image=next") },
		'b': func(w *runners) { w.broken[2] = 0 },
		'w': func(w *runners) { w.pass(15 * time.Minute) },
	}
	for name, order := range map[string]string{
		"rule first": "brdw", "deploy first": "bdrw", "beside a good canary": "rd", "rule long before": "brwdw", "deploy long before": "bdwrw",
	} {
		t.Run(name, func(t *testing.T) {
			w := newRunners(t, nil)
			w.follow("redis://redis", "mail")
			w.pass(6 * time.Minute)
			for _, step := range order {
				steps[step](w)
				w.pass(2 * time.Second)
			}
			w.enqueue(3, time.Hour)
			w.pass(time.Minute)
			working := w.giveUncountedTasks()
			w.rules = plan.NewRules(w.Now)
			w.pass(20 * time.Minute)
			w.wantInService(working)
		})
	}
}

func TestSingleUseTrustsAMetricThatIsPutBack(t *testing.T) {
	w := newRunners(t, func(g *autoscaling.GroupSpec) { g.Min = 2 })
	w.follow("redis://redis", "mail")
	w.pass(6 * time.Minute)
	w.broken[2] = 0
	w.follow("redis://redis", "next")
	w.ExecAll("update-configuration web image=next")
	w.pass(2 * time.Minute)
	w.wantRefresh(autoscaling.RefreshRolledBack)
	working := w.giveUncountedTasks()
	w.ExecAll("update web min=0")
	w.pass(15 * time.Minute)
	w.wantInService(working)

	w.follow("redis://redis", "mail")
	w.pass(time.Second)
	w.ExecAll("update-configuration web image=mended")
	w.pass(10 * time.Minute)
	w.enqueue(4, time.Hour)
	w.pass(time.Minute)
	clear(w.running)
	w.pass(10 * time.Minute)
	if n := len(w.instances()); n != len(working) {
		t.Fatalf("%d instances are left, want only those from before the change", n)
	}
}

func TestSingleUseTrustsAMetricThatChangesWithoutADeploy(t *testing.T) {
	w := newRunners(t, nil)
	w.pass(time.Minute)
	w.follow("redis://redis", "next")
	w.pass(time.Minute)
	w.enqueue(2, time.Hour)
	w.pass(time.Minute)
	clear(w.running)
	w.pass(12 * time.Minute)
	w.want(0, 2, 0)
}

func TestSingleUseKeepsTheTasksAtAFormerAddressInASecret(t *testing.T) {
	w := newRunners(t, nil)
	w.follow("", "mail")
	setURL := func(version int64) {
		w.Write(func(tx *fsm.Tx) {
			source := *tx.MetricSource("default", "queue")
			source.URLSecret = "url"
			tx.PutMetricSource(&source)
			tx.PutSecret(&autoscaling.Secret{Namespace: "default", ID: "url", Version: version})
		})
	}
	setURL(1)
	w.enqueue(2, time.Hour)
	w.pass(time.Minute)
	working := w.giveUncountedTasks()
	setURL(2)
	w.pass(20 * time.Minute)
	w.wantInService(working)
}

func TestSingleUseNamesInstancesThatKeepANewQueueWaiting(t *testing.T) {
	w := newRunners(t, func(g *autoscaling.GroupSpec) { g.Min = 2 })
	w.pass(6 * time.Minute)
	w.broken[1] = 24 * time.Hour // it takes no task of the next queue
	w.follow("redis://redis", "next")
	w.ExecAll("update-configuration web image=next")
	w.pass(10 * time.Minute)
	w.enqueue(2, time.Minute)
	w.pass(20 * time.Minute)
	if len(w.waiting) == 0 {
		t.Fatal("no task waits")
	}
	w.wantDoctor("FORMER_QUEUE", "instance remove")
}

func TestSingleUseKeepsATaskThatReachesTheFormerQueueDuringTheDeploy(t *testing.T) {
	w := newRunners(t, func(g *autoscaling.GroupSpec) {
		g.Min = 2
		g.Rollout.CheckpointDelay = 10 * time.Minute
	})
	w.pass(6 * time.Minute)
	w.follow("redis://redis", "next")
	w.ExecAll("update-configuration web image=next")
	w.pass(20 * time.Second)
	working := w.giveUncountedTasks()
	w.pass(20 * time.Minute)
	w.wantRefresh(autoscaling.RefreshSuccessful)
	w.wantInService(working)
}

func TestSingleUseKeepsTheTasksOfARollbackAfterASecondChange(t *testing.T) {
	for _, pause := range []time.Duration{2 * time.Minute, 15 * time.Minute} {
		w := newRunners(t, nil)
		w.pass(time.Minute)
		w.follow("redis://redis", "typo")
		w.ExecAll("update-configuration web image=next")
		w.pass(15 * time.Minute)
		w.follow("redis://redis", "next")
		w.pass(pause)
		w.MustDo(func(tx *fsm.Tx) error {
			_, err := w.Ops.RollbackGroup(tx, control.GroupRequest{Name: runnersName})
			return err
		})
		w.pass(time.Minute)
		w.enqueue(2, time.Hour)
		w.pass(time.Minute)
		working := w.giveUncountedTasks()
		w.pass(20 * time.Minute)
		w.wantInService(working)
	}
}
