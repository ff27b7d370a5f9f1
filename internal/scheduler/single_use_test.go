package scheduler

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
)

func singleUseInZoneA(s *autoscaling.GroupSpec) {
	inZones("a")(s)
	s.BusyCheck = nil
	s.SingleUse = true
	s.MaxInstanceLifetime = time.Hour
}

// wantTasksBlamed expects a finding that names tasks as the cause, and advises no command that they would hold too.
func (w *taskGroup) wantTasksBlamed(kind string) {
	w.t.Helper()
	r := w.View().Reader
	all := explain.GroupFindings(r, r.Group(w.uid), w.Now())
	matches := func(f explain.Finding) bool {
		return f.Kind == kind && strings.Contains(f.Problem+f.Cause, "may have a task") && f.Command == "asctl instance list work"
	}
	if !slices.ContainsFunc(all, matches) {
		w.t.Fatalf("no %s that blames tasks in %+v", kind, all)
	}
}

func TestSingleUseInstanceIsOutdatedForItsTask(t *testing.T) {
	withTaskGroupOn(t, taskHosts, 1, singleUseInZoneA, func(_ *testing.T, w *taskGroup) {
		w.give("task", w.first...)
		w.deploy("v2")
		time.Sleep(20 * time.Minute)
		w.wantTasksBlamed(explain.KindOutdated)
	})
}

func TestSingleUseInstancesStayUntilADrainIsForced(t *testing.T) {
	withTaskGroupOn(t, taskHosts, 2, singleUseInZoneA, func(_ *testing.T, w *taskGroup) {
		w.give("task", w.first...)
		w.edit(func(s *autoscaling.GroupSpec) {
			inZones("a b")(s)
			s.ZoneRebalance = true
		})
		w.after(5*time.Minute, 2, 0, 0)
		w.wantTasksBlamed("ZONE_IMBALANCE")
		w.drain("h1", nil)
		w.after(5*time.Minute, 2, 0, 0)
		w.drain("h1", func(r *control.DrainHostRequest) {
			r.Force = true
			r.Deadline = w.Now().Add(time.Minute)
		})
		w.after(3*time.Minute, 2, 0, 2)
	})
}

func TestSingleUseInstanceDelaysARebootUnderABacklog(t *testing.T) {
	withTaskGroupOn(t, taskHosts, 1, singleUseInZoneA, func(_ *testing.T, w *taskGroup) {
		w.drain("h1", forReboot)
		w.edit(func(s *autoscaling.GroupSpec) { s.Max = 2 })
		w.setDesired("work", 2)
		w.after(time.Minute, 1, 0, 0)
		w.wantReboot(false, "may have a task")
	})
}

func TestSingleUseInstanceDelaysTheMoveOfItsVolume(t *testing.T) {
	withSaving(t, asItIs, func(t *testing.T, s *saving) {
		ruled{s.fixture, s.g}.changeGroup(func(g *autoscaling.Group) { singleUseInZoneA(&g.GroupSpec) })
		s.editGroup(func(g *autoscaling.GroupSpec) {
			g.Exclusive = false
			g.SharedVolumes = []string{"data"}
		})
		was := s.instance()
		s.accepted(func(tx *fsm.Tx) (*autoscaling.Activity, error) { return s.ops.MoveVolume(tx, moveToH2) })
		time.Sleep(3 * time.Minute)
		if s.View().FindInstance(was.ID).State != autoscaling.InService {
			t.Error(s.dump())
		}
	})
}

func TestSingleUseKeepsATaskThatBeganWithoutALeader(t *testing.T) {
	for round := range 10 { // the schedule races with the rules' first evaluation
		withTaskGroupOn(t, taskHosts, 1, singleUseInZoneA, func(t *testing.T, w *taskGroup) {
			w.edit(func(s *autoscaling.GroupSpec) { s.Min = 1 })
			w.createRule("work", "tasks", autoscaling.Rule{Load: &autoscaling.LoadRule{
				Metric:      autoscaling.Metric{Source: "push", Name: "tasks", Statistic: autoscaling.StatisticAverage},
				PerInstance: 1, Period: 15 * time.Second, ScaleInWindow: time.Minute, IdleAfter: time.Minute,
			}})
			for range 12 {
				time.Sleep(10 * time.Second)
				w.putSample(w.uid, "tasks", 0)
			}
			w.resign()
			if !w.View().Group(w.uid).Uses().IsIdle {
				t.Fatal("the group is not idle")
			}
			w.must(func(tx *fsm.Tx) error {
				night := autoscaling.ScheduledTask{StartTime: tx.Now().Add(time.Minute), LaunchWindow: time.Hour}
				night.Capacity = &autoscaling.Capacity{Min: new(int32(0)), Max: new(int32(0))}
				_, err := w.ops.CreateScheduledTask(tx, control.CreateChildRequest[autoscaling.ScheduledTask]{
					Parent: taskGroupName, NewMeta: control.NewMeta{ID: "night"}, Record: night,
				})
				return err
			})
			w.give("task", w.first...)
			time.Sleep(2 * time.Minute)
			if round == 0 { // a request comes before the new leader's first write
				w.edit(func(s *autoscaling.GroupSpec) { s.Min = 0 })
				w.setDesired("work", 0)
			}
			w.lead()
			w.after(time.Minute, 1, 0, 0)
			w.wantDesired(w.uid, 0, "after the schedule")
		})
	}
}
