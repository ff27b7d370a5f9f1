package scheduler

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/control"
	"github.com/asctl/as/internal/fsm"
)

func singleUseInZoneA(s *autoscaling.GroupSpec) {
	inZones("a")(s)
	s.BusyCheck = nil
	s.SingleUse = true
	s.MaxInstanceLifetime = time.Hour
}

func TestSingleUseInstancesStayUntilADrainIsForced(t *testing.T) {
	withTaskGroupOn(t, taskHosts, 2, singleUseInZoneA, func(_ *testing.T, w *taskGroup) {
		w.give("task", w.first...)
		w.edit(func(s *autoscaling.GroupSpec) {
			inZones("a b")(s)
			s.ZoneRebalance = true
		})
		w.after(5*time.Minute, 2, 0, 0)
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
