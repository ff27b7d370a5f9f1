package disruption_test

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

const now = controltest.Start

// scene is an instance in service on a host, whose check answers busy if its group has one.
type scene struct {
	g      autoscaling.Group
	i      autoscaling.Instance
	h      autoscaling.Host
	answer autoscaling.BusyAnswer
	asked  int
}

type change func(*scene)

func newScene(changes ...change) *scene {
	s := &scene{}
	s.g.UID = "workers"
	s.g.ID = "workers"
	s.g.MaxInstanceLifetime = 6 * time.Hour
	s.h = autoscaling.Host{Provider: "docker", ID: "h1", Drain: &autoscaling.HostDrain{StartTime: now}}
	s.i = autoscaling.Instance{
		InstanceSpec: &autoscaling.InstanceSpec{Group: s.g.UID, Provider: "docker"}, ID: "i-1", Host: "h1",
		State: autoscaling.InService, Served: true, MachineRunning: true, CreateTime: now,
	}
	s.answer = autoscaling.BusyAnswer{State: autoscaling.Busy, Time: now, Since: now}
	for _, c := range changes {
		c(s)
	}
	return s
}

func (s *scene) answers(*autoscaling.Instance) autoscaling.BusyAnswer {
	s.asked++
	return s.answer
}

// read calls f with a state that has the scene's records. Nothing is committed, so they need not be complete.
func (s *scene) read(t *testing.T, f func(fsm.Reader)) {
	t.Helper()
	w := controltest.New()
	err := w.Machine.Begin(1, now, w.IDs()).Run(func(tx *fsm.Tx) error {
		tx.PutGroup(&s.g)
		tx.PutHost(&s.h)
		f(tx.Reader)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func (s *scene) decide(t *testing.T, cause disruption.Cause, after time.Duration) (v disruption.Verdict) {
	t.Helper()
	s.read(t, func(r fsm.Reader) { v = disruption.NewDecider(r, &s.g, now.Add(after), s.answers).Decide(&s.i, cause) })
	return v
}

func protection(s *scene) { s.i.Protect(autoscaling.Never) }
func job(s *scene)        { s.i.ProtectForJobs(now.Add(time.Minute)) }
func task(s *scene)       { s.i.ProtectSelf(now.Add(time.Minute)) }
func singleUse(s *scene)  { s.g.SingleUse = true }
func busy(s *scene)       { s.g.BusyCheck = &autoscaling.BusyCheck{Metric: "busy", MaxBusyTime: time.Hour} }

func staleTask(s *scene) {
	task(s)
	s.i.Stopped = true
}

// closedWindow opens an hour from now.
func closedWindow(s *scene) {
	s.g.MaintenanceWindow = &autoscaling.MaintenanceWindow{Cron: "0 9 * * *", Duration: time.Hour}
}

func unchanged(*scene)    {}
func canary(s *scene)     { s.i.Canary = true }
func keeps(s *scene)      { s.g.KeepProtectedUnhealthy = true }
func forcedOut(s *scene)  { s.i.ChangeTrouble(func(t *autoscaling.Trouble) { t.ForcedOut = true }) }
func skipsHooks(s *scene) { s.g.SkipHooks = true }

func deadlineIn(d time.Duration) change {
	return func(s *scene) {
		deadline := &autoscaling.RemovalDeadline{Time: now.Add(d), DrainTime: now.Add(d / 2)}
		s.i.ChangeTrouble(func(t *autoscaling.Trouble) { t.RemovalDeadline = deadline })
	}
}

func forcedDrain(s *scene) {
	s.h.Drain.Force = true
	s.h.Drain.Deadline = now
}

func removedHost(s *scene) {
	forcedDrain(s)
	s.h.Bought.Group = s.g.UID
	s.h.Bought.Leaving = true
}

func goneHost(s *scene) {
	s.h.Fenced = true
	s.h.Drain.Remove = true
}

var (
	holds   = []change{protection, job, task, staleTask, singleUse, busy, closedWindow}
	actions = []string{"go", "finish", "standby", "bounded", "wait", "skip"}
)

func TestEachCellOfTheTable(t *testing.T) {
	rows := []struct {
		name  string
		cause disruption.Cause
		scene change
		want  string // for each of the holds
	}{
		{"scale-in", disruption.ScaleIn, unchanged, "skip wait wait wait wait bounded go"},
		{"scale-in of a canary", disruption.ScaleIn, canary, "go wait wait go wait bounded go"},
		{"warm-up", disruption.Warmup, unchanged, "skip skip skip skip go finish go"},
		{"sleep", disruption.Sleep, unchanged, "wait wait wait wait go finish go"},
		{"giving way", disruption.GiveWay, unchanged, "skip skip skip go skip finish go"},
		{"rebalance", disruption.Rebalance, unchanged, "skip skip skip skip skip wait go"},
		{"zone rebalance", disruption.ZoneRebalance, unchanged, "skip skip skip skip skip wait wait"},
		{"deploy", disruption.Deploy, unchanged, "skip wait wait wait skip finish go"},
		{"rollback", disruption.Rollback, unchanged, "go standby standby go standby finish go"},
		{"age", disruption.Age, unchanged, "go wait wait go go finish wait"},
		{"health", disruption.Health, unchanged, "go go go go go finish go"},
		{"health with keepProtectedUnhealthy", disruption.Health, keeps, "wait wait wait wait go finish go"},
		{"optional repair", disruption.OptionalRepair, unchanged, "go wait wait go go finish go"},
		{"silence", disruption.Silence, unchanged, "skip wait wait go skip finish go"},
		{"drain", disruption.Drain, unchanged, "skip wait wait wait wait finish go"},
		{"reboot", disruption.Reboot, unchanged, "go bounded bounded go bounded bounded go"},
		{"give back", disruption.GiveBack, unchanged, "wait wait wait wait wait wait wait"},
		{"drain that a host group forces", disruption.Drain, removedHost, "go go go go bounded finish go"},
		{"stop of a writer", disruption.WriterStop, unchanged, "skip go skip skip wait wait go"},
		{"restore", disruption.Restore, unchanged, "go go go go go finish go"},
		{"relocation", disruption.Relocation, unchanged, "go go go go wait wait go"},
		{"unconfirmed start", disruption.UnconfirmedStart, unchanged, "go wait wait go bounded finish go"},
		{"unseen start", disruption.UnseenStart, unchanged, "wait wait wait wait bounded finish go"},
		{"request", disruption.Request, unchanged, "go go go go go finish go"},
		{"request with a deadline", disruption.Request, deadlineIn(time.Hour), "go bounded finish go finish finish go"},
		{"request past its deadline", disruption.Request, deadlineIn(0), "go go go go go go go"},
		{"deletion", disruption.Deletion, unchanged, "go go go go go finish go"},
		{"careful deletion", disruption.CarefulDeletion, unchanged, "go skip skip go go finish go"},
		{"end of a node", disruption.NodeEnd, unchanged, "go wait wait go wait finish go"},
		{"cleanup", disruption.Cleanup, unchanged, "go go go go go finish go"},
		{"drain of a host that is gone", disruption.Drain, goneHost, "go go go go go finish go"},
		{"forced drain", disruption.Drain, forcedDrain, "go go go go go go go"},
		{"forced request", disruption.Request, forcedOut, "go go go go go go go"},
		{"deletion without hooks", disruption.Deletion, skipsHooks, "go go go go go go go"},
	}
	seen := map[disruption.Cause]bool{}
	for _, row := range rows {
		var got []string
		for _, hold := range holds {
			v := newScene(row.scene, hold).decide(t, row.cause, 0)
			got = append(got, actions[v.Action])
			if cause, hasDecided := v.Row(); hasDecided {
				seen[cause] = true
			}
			if mayGo := v.Action <= disruption.Finish; v.MayGo() != mayGo || (v.Why() == "") != mayGo {
				t.Errorf("%s: %s, but MayGo is %v and the reason %q", row.name, actions[v.Action], v.MayGo(), v.Why())
			}
		}
		if strings.Join(got, " ") != row.want {
			t.Errorf("%s: got %v, want %s", row.name, got, row.want)
		}
		if v := newScene(row.scene).decide(t, row.cause, 0); v.Action != disruption.Go || !v.MayGo() {
			t.Errorf("%s: an instance without a hold gets %s", row.name, actions[v.Action])
		}
	}
	if want := disruption.CauseCount - 1; len(seen) != want { // no hold has an effect on force
		t.Errorf("the cases reach %d rows of the table, want %d", len(seen), want)
	}
}

func TestVerdictsOverTimeAndOfSeveralHolds(t *testing.T) {
	idle := func(s *scene) { s.answer.State = autoscaling.Idle }
	surplus := func(s *scene) { s.g.BusySurplusSince = now }
	initial := func(s *scene) { s.i.State = autoscaling.Initial }
	failing := func(s *scene) {
		s.answer.State = autoscaling.BusyUnknown
		s.answer.Since = now.Add(-disruption.BusyFailureLimit)
	}
	forcedSoon := func(s *scene) {
		forcedDrain(s)
		s.h.Drain.Deadline = now.Add(time.Second)
	}
	for _, c := range []struct {
		name  string
		cause disruption.Cause
		scene []change
		after time.Duration
		want  string
		end   time.Duration // 0: none
	}{
		{"the strictest hold wins", disruption.Deploy, []change{protection, task, busy}, 0, "skip", 0},
		{"a hold that the cause ignores hides no other", disruption.Age, []change{protection, task}, 0, "wait", time.Minute},
		{"an idle instance goes", disruption.ScaleIn, []change{busy, idle}, 0, "go", 0},
		{"an idle answer grows old", disruption.ScaleIn, []change{busy, idle}, time.Minute, "bounded", 0},
		{"a scale-in waits for maxBusyTime", disruption.ScaleIn, []change{busy, surplus}, time.Minute, "bounded", time.Hour},
		{"and no longer", disruption.ScaleIn, []change{busy, surplus}, time.Hour, "finish", time.Hour},
		{"nor for a check that keeps failing", disruption.ScaleIn, []change{busy, failing}, 0, "finish", 0},
		{"nothing holds a launch without a machine", disruption.ScaleIn, []change{protection, initial}, 0, "go", 0},
		{"a reboot waits for maxBusyTime", disruption.Reboot, []change{busy}, 0, "bounded", time.Hour},
		{"a reboot ends its wait", disruption.Reboot, []change{busy}, time.Hour, "go", 0},
		{"a reboot still waits for the other hold", disruption.Reboot, []change{busy, task}, time.Hour, "bounded", 48 * time.Hour},
		{"a removed host waits for the lifetime", disruption.Drain, []change{removedHost, singleUse}, 0, "bounded", 6 * time.Hour},
		{"and no longer", disruption.Drain, []change{removedHost, singleUse}, 6 * time.Hour, "go", 0},
		{"a forced drain ends a protection", disruption.Drain, []change{protection, forcedSoon}, 0, "skip", time.Second},
		{"a job holds until the drain for a deadline", disruption.Request, []change{job, deadlineIn(time.Minute)}, 0, "bounded", time.Minute / 2},
		{"and no longer", disruption.Request, []change{job, deadlineIn(time.Minute)}, time.Minute / 2, "go", 0},
		{"age waits for the window", disruption.Age, []change{closedWindow}, 0, "wait", time.Hour},
		{"and goes once it is open", disruption.Age, []change{closedWindow}, time.Hour, "go", 0},
	} {
		v := newScene(c.scene...).decide(t, c.cause, c.after)
		end := autoscaling.Never
		if c.end != 0 {
			end = now.Add(c.end)
		}
		if actions[v.Action] != c.want || v.End != end {
			t.Errorf("%s: got %s until %v, want %s until %v", c.name, actions[v.Action], v.End, c.want, end)
		}
	}
}

func TestAnAnswerIsReadOnlyByACauseThatWaitsForIt(t *testing.T) {
	s := newScene(busy)
	s.decide(t, disruption.Deploy, 0)
	if s.asked != 0 {
		t.Errorf("a deploy has read %d answers", s.asked)
	}
	s.decide(t, disruption.ScaleIn, 0)
	if s.asked != 1 {
		t.Errorf("a scale-in has read %d answers", s.asked)
	}
}

func TestNoRemedyEndsAProtectionWithoutNamingTheTaskBehindIt(t *testing.T) {
	for _, cause := range []disruption.Cause{disruption.ScaleIn, disruption.Drain, disruption.Deploy} {
		for _, hold := range []change{task, job} {
			s := newScene(protection, hold)
			s.read(t, func(r fsm.Reader) {
				advice, command := disruption.Decide(r, &s.g, &s.i, cause, now).Remedy(r)
				if strings.Contains(command, "unprotect") || !strings.HasPrefix(advice, "let its ") {
					t.Errorf("cause %d: %s: %s", cause, advice, command)
				}
			})
		}
	}
}

func TestAChosenInstanceMayFinish(t *testing.T) {
	s := newScene(busy)
	s.read(t, func(r fsm.Reader) {
		if v := disruption.Decide(r, &s.g, &s.i, disruption.ScaleIn, now); v.Action != disruption.Finish {
			t.Errorf("got %s", actions[v.Action])
		}
	})
}

func TestNoCallerCanMakeAVerdictThatLetsAnInstanceGo(t *testing.T) {
	changed := newScene(task).decide(t, disruption.ScaleIn, 0)
	changed.Action = disruption.Go
	if changed.MayGo() || (disruption.Verdict{}).MayGo() {
		t.Error("the instance may go")
	}
}

func TestDecidingAllocatesNothing(t *testing.T) {
	for n, hold := range holds {
		s := newScene(hold)
		s.read(t, func(r fsm.Reader) {
			d := disruption.NewDecider(r, &s.g, now, s.answers)
			allocations := testing.AllocsPerRun(10, func() {
				d.Decide(&s.i, disruption.ScaleIn)
				d.Decide(&s.i, disruption.Deploy).Why()
			})
			if allocations > 0 {
				t.Errorf("hold %d: %v allocations", n, allocations)
			}
		})
	}
}

func TestMayFinishLeavesTheCallersCopyOnTheStack(t *testing.T) {
	s := newScene()
	s.read(t, func(r fsm.Reader) {
		allocations := testing.AllocsPerRun(10, func() {
			c := s.i
			disruption.MayFinish(r, &s.g, &c, now)
		})
		if allocations > 0 {
			t.Errorf("%v allocations", allocations)
		}
	})
}
