package scheduler

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
)

func replacesSilent(s *autoscaling.GroupSpec) {
	s.Min = s.Max
	s.BusyCheck.ReplaceSilent = true
	s.BusyCheck.MaxBusyTime = time.Hour
}

// withWorkers has a group of two under a load, whose version has answered.
func withWorkers(t *testing.T, change func(*autoscaling.GroupSpec), test func(*testing.T, *taskGroup)) {
	withTaskGroup(t, 2, change, func(t *testing.T, w *taskGroup) {
		w.createRule("work", "queue", followsLoad(1))
		w.loadFor(time.Minute, 2)
		test(t, w)
	})
}

// successors returns the live instances that the group did not start with.
func (w *taskGroup) successors() []*autoscaling.Instance {
	return slices.DeleteFunc(w.instances(w.uid), func(i *autoscaling.Instance) bool { return i.CreateTime <= w.first[1].CreateTime })
}

func (w *taskGroup) wantSuccessors(n int) {
	w.t.Helper()
	if got := len(w.successors()); got != n {
		w.t.Fatalf("%d successors, want %d\n%s", got, n, w.dump())
	}
}

// wantStall takes "" for no finding, or else its severity and a part of its command.
func (w *taskGroup) wantStall(severity explain.Severity, command string) {
	w.t.Helper()
	r := w.View().Reader
	all := explain.StallFindings(r, r.Groups(""), w.scheduler.BusyAnswer, w.scheduler.Progress, w.Now())
	if command == "" && len(all) == 0 {
		return
	}
	if command == "" || len(all) != 1 || all[0].Severity != severity || !strings.Contains(all[0].Command, command) {
		w.t.Fatalf("found %+v, want %v with %q", all, severity, command)
	}
}

func TestSilentWorkerIsReplacedBesideALongTask(t *testing.T) {
	for _, doing := range []string{"hang", "fail"} {
		withWorkers(t, replacesSilent, func(t *testing.T, w *taskGroup) {
			w.give(doing, w.first[0])
			w.give("task", w.first[1])
			w.loadFor(5*time.Minute, 2)
			w.wantSuccessors(0)
			w.loadFor(2*time.Minute, 2)
			w.wantSuccessors(1)
			w.loadFor(5*time.Minute, 2)
			w.after(0, 2, 1, 0)
			w.wantStall(0, "")
			if !w.View().Instance(w.uid, w.first[0].ID).IsFinishing() {
				t.Fatal(w.dump())
			}
		})
	}
}

func TestSilentWorkersStayThroughAnOutageOfTheSource(t *testing.T) {
	withWorkers(t, replacesSilent, func(_ *testing.T, w *taskGroup) {
		w.give("fail", w.first...)
		w.loadFor(time.Minute, 2)
		time.Sleep(10 * time.Minute)
		w.loadFor(4*time.Minute, 2)
		w.wantSuccessors(0)
		w.give("", w.first[1])
		w.loadFor(3*time.Minute, 2)
		w.wantSuccessors(1)
	})
}

func TestSilentWorkersStayWithAMistypedCheck(t *testing.T) {
	withWorkers(t, replacesSilent, func(_ *testing.T, w *taskGroup) {
		w.give("fail", w.first...) // first, or the new check could get an answer
		w.edit(func(s *autoscaling.GroupSpec) {
			s.BusyCheck = &autoscaling.BusyCheck{Command: []string{"bsuy"}, MaxBusyTime: time.Hour, ReplaceSilent: true}
		})
		w.loadFor(15*time.Minute, 2)
		w.wantSuccessors(0)
		w.wantStall(explain.Warning, "--check-busy")
	})
}

func TestSilentSuccessorStopsTheReplacementsUnderAnyLeader(t *testing.T) {
	withWorkers(t, replacesSilent, func(_ *testing.T, w *taskGroup) {
		w.failChecks.Store(true)
		w.loadFor(15*time.Minute, 2)
		w.resign()
		w.lead()
		w.loadFor(15*time.Minute, 2)
		w.wantSuccessors(1)
		w.wantStall(explain.Warning, "--force")

		w.give("fail", w.first...)
		w.failChecks.Store(false)
		w.loadFor(3*time.Minute, 2)
		w.wantSuccessors(2)
	})
}

func TestSilentExclusiveWorkerIsNamedForRemoval(t *testing.T) {
	exclusive := func(s *autoscaling.GroupSpec) {
		replacesSilent(s)
		s.Exclusive = true
	}
	withTaskGroup(t, 1, exclusive, func(_ *testing.T, w *taskGroup) {
		w.createRule("work", "queue", followsLoad(1))
		w.loadFor(time.Minute, 1)
		w.give("hang", w.first...)
		w.loadFor(10*time.Minute, 1)
		w.after(0, 0, 1, 0)
		w.wantStall(explain.Warning, "instance remove work/"+string(w.first[0].ID)+" --force")
		w.remove(w.first[0], true)
		w.loadFor(time.Minute, 1)
		w.after(0, 1, 0, 1)
	})
}

func TestScaleInTakesASilentWorkerBeforeAnIdleOne(t *testing.T) {
	for _, doing := range []string{"hang", "fail"} {
		for silent := range 2 {
			withWorkers(t, nil, func(t *testing.T, w *taskGroup) {
				w.give(doing, w.first[silent])
				w.loadFor(7*time.Minute, 2)
				w.loadFor(3*time.Minute, 1)
				w.after(0, 1, 1, 0)
				if !w.View().Instance(w.uid, w.first[silent].ID).IsFinishing() {
					t.Fatal(w.dump())
				}
			})
		}
	}
}

func TestStalledQueueIsANoticeWhileChecksAnswer(t *testing.T) {
	withWorkers(t, replacesSilent, func(_ *testing.T, w *taskGroup) {
		w.loadFor(3*time.Minute, 3)
		w.wantStall(0, "")
		w.loadFor(2*time.Minute, 3)
		w.wantStall(explain.Notice, "--check-busy")
		w.loadFor(4*time.Minute, 2)
		w.wantStall(0, "")
		w.give("task", w.first[0])
		w.loadFor(6*time.Minute, 2)
		w.wantStall(0, "")
	})
}

func TestQueueThatTheRuleDoesNotCountIsFoundAtSizeZero(t *testing.T) {
	for query, isFound := range map[string]bool{
		`LLEN celery + LLEN "celery\x06\x163" + HLEN unacked`: true,
		`LLEN rq:queue:email + LLEN rq:queue:exports`:         true,
		`LLEN "rq:queue:mail" + llen bull:exports:wait`:       false,
		`sum(tasks)`: false,
	} {
		withTaskGroup(t, 1, nil, func(t *testing.T, w *taskGroup) {
			w.print("as-queues: mail exports\n")
			w.setQuery(w.createRule("work", "queue", followsLoad(1)), query)
			time.Sleep(5 * time.Second)
			w.edit(func(s *autoscaling.GroupSpec) {
				s.Max = 0
				s.Desired = 0
			})
			w.after(3*time.Minute, 0, 0, 0)
			r := w.View().Reader
			found := slices.ContainsFunc(explain.GroupFindings(r, r.Group(w.uid), w.Now()), func(f explain.Finding) bool {
				return f.Kind == explain.KindQueueNotCounted && strings.Contains(f.Advice, "names: [exports, mail]")
			})
			if found != isFound {
				t.Errorf("%s: found is %v", query, found)
			}
		})
	}
}

// setQuery changes the stored rule, since the fixture has no source that takes queries.
func (w *taskGroup) setQuery(rule *autoscaling.Rule, query string) {
	changed := *rule
	changed.Load = new(*rule.Load)
	changed.Load.Metric.Query = query
	w.must(func(tx *fsm.Tx) error {
		tx.PutRule(&changed)
		return nil
	})
}
