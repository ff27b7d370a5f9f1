package moves_test

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/moves"
	"github.com/asctl/as/internal/fsm"
)

func TestAGroupWaitsForItsVolumeAndFollowsIt(t *testing.T) {
	w := newWorld(t)
	w.editGroup(func(g *autoscaling.Group) { g.DesiredMode = autoscaling.DesiredFollows })
	w.moveUntil(autoscaling.MoveCopying, "data")
	w.report(moves.Progressed(2 << 20))
	w.expect(w.outcome("db"), "IN_PROGRESS [] [] copied 2 MiB of 8 MiB")
	w.expect(w.deleteGroup().Message, "is being moved")
	w.report(moves.Copied)
	w.expect(w.cancel(), "is copied")
	w.report(moves.Switched(true))
	w.expect(w.outcome("db"), "SUCCESSFUL [h2] []")
	w.expect(w.View().VolumeHome("sim", "data").Store, "store-h2")
	w.expect(w.View().VolumeOwner("sim", "data", "h2").Group, "db")
}

func TestVolumesMoveAlongTheChainOfTheirGroups(t *testing.T) {
	w := newWorld(t)
	w.group("web", sharing("files"), "files:/files")
	w.group("worker", sharing("files", "queue"), "files:/files", "queue:/queue")
	w.group("mail", sharing("queue"), "queue:/queue")
	w.moveUntil(autoscaling.MoveSwitching, "files", "queue")
	w.expect(w.tryMove(request("queue", "h2")), "is being moved")
	w.report(moves.Switched(true))
	for group, host := range map[string]string{"web": "h2", "worker": "h2", "mail": "h2", "db": "h1"} {
		w.expect(w.outcome(group), "SUCCESSFUL ["+host+"]")
	}
}

func TestAMoveEndsWhateverGoesWrong(t *testing.T) {
	edit := func(id string, edit func(*autoscaling.Host)) func(*world) {
		return func(w *world) {
			w.editHost(id, edit)
			w.report(nil)
		}
	}
	reports := func(all ...moves.Report) func(*world) {
		return func(w *world) {
			for _, r := range all {
				w.report(r)
			}
		}
	}
	cancel := func(w *world) { w.expect(w.cancel(), "<nil>") }
	fence := func(h *autoscaling.Host) { h.Fence(controltest.Start) }
	lost := moves.Failed("lost", false)
	for _, test := range []struct {
		phase    autoscaling.MovePhase
		accident func(*world)
		want     string
	}{
		{autoscaling.MoveChecking, cancel, "CANCELLED [h1] []"},
		{autoscaling.MoveStopping, cancel, "CANCELLED [h1] []"},
		{autoscaling.MoveCopying, cancel, "CANCELLED [h1] [DISCARD h2]"},
		{autoscaling.MoveStopping, func(w *world) {
			w.Advance(61 * time.Minute)
			w.report(nil)
		}, "has not stopped"},
		{autoscaling.MoveCopying, reports(lost, lost), "IN_PROGRESS [] [] trying again: lost"},
		{autoscaling.MoveCopying, reports(lost, lost, lost), "FAILED [h1] [DISCARD h2]"},
		{autoscaling.MoveCopying, edit("h2", fence), "FAILED [h1]"},
		{autoscaling.MoveCopying, edit("h2", func(h *autoscaling.Host) { h.Store = "new" }), "has lost its data"},
		{autoscaling.MoveSwitching, reports(moves.Switched(false)), "SUCCESSFUL [h2] [MARK h1]"},
		{autoscaling.MoveReverting, reports(moves.Reverted), "FAILED [h1] [MARK h2] the data stays on host h1: broken"},
		{autoscaling.MoveReverting, reports(lost, lost, lost), "switching to the copy on host h2"},
		{autoscaling.MoveSwitching, reports(moves.Outdated, lost, lost, lost), "trying again"},
		{autoscaling.MoveSwitching, edit("h1", fence), "IN_PROGRESS"},
		{autoscaling.MoveSwitching, func(w *world) {
			w.editHost("h1", fence)
			edit("h2", fence)(w)
		}, "FAILED"},
	} {
		t.Run(string(test.phase)+" "+test.want, func(t *testing.T) {
			w := newWorld(t)
			w.moveUntil(test.phase, "data")
			test.accident(w)
			w.expect(w.outcome("db"), test.want)
		})
	}
}

func TestAMoveWaitsForAFinishingWorker(t *testing.T) {
	w := newWorld(t)
	w.group("worker", func(s *autoscaling.GroupSpec) {
		sharing("files")(s)
		s.BusyCheck = &autoscaling.BusyCheck{Metric: "busy", MaxBusyTime: 3 * time.Hour}
	}, "files:/files")
	w.moveUntil(autoscaling.MoveStopping, "files")
	w.Advance(3 * time.Hour)
	w.report(nil)
	w.expect(w.outcome("worker"), "IN_PROGRESS")
}

func TestTheReportOfACancelledMoveDoesNotCountForTheNext(t *testing.T) {
	w := newWorld(t)
	w.moveUntil(autoscaling.MoveCopying, "data")
	first := w.move()
	w.expect(w.cancel(), "<nil>")
	w.moveUntil(autoscaling.MoveCopying, "data")
	w.Write(func(tx *fsm.Tx) { first.Advance(tx, moves.Copied) })
	w.expect(w.move().Phase, "COPYING")
}

func TestAnActivityWithoutItsMoveEnds(t *testing.T) {
	w := newWorld(t)
	before := *w.View().VolumeHome("sim", "data")
	w.moveUntil(autoscaling.MoveCopying, "data")
	w.Write(moves.EndForgotten)
	w.expect(w.outcome("db"), "IN_PROGRESS")
	w.Write(func(tx *fsm.Tx) { tx.PutVolumeHome(&before) })
	w.Write(moves.EndForgotten)
	w.expect(w.outcome("db"), "CANCELLED [h1] [] the state was restored")
}

func TestAMoveThatCannotWorkIsRefused(t *testing.T) {
	for want, prepare := range map[string]func(*world, *control.VolumeRequest){
		`host "h9" does not exist`:    func(_ *world, req *control.VolumeRequest) { req.Host = "h9" },
		"is on host h1 already":       func(_ *world, req *control.VolumeRequest) { req.Host = "sim/h1" },
		"follows a volume date":       func(_ *world, req *control.VolumeRequest) { req.Volume = "date" },
		"no group of namespace other": func(_ *world, req *control.VolumeRequest) { req.Namespace = "other" },
		"is being moved to host h2":   func(w *world, _ *control.VolumeRequest) { w.moveUntil(autoscaling.MoveChecking, "data") },
		"h1 does not": func(w *world, _ *control.VolumeRequest) {
			w.editHost("h1", func(h *autoscaling.Host) { h.UnreachableSince = w.Now })
		},
		"paused": func(w *world, _ *control.VolumeRequest) {
			w.editGroup(func(g *autoscaling.Group) { g.State = autoscaling.GroupPaused })
		},
		"do not allow host h2": func(w *world, _ *control.VolumeRequest) {
			w.editGroup(func(g *autoscaling.Group) { g.Zones = []autoscaling.Zone{{Name: "a"}} })
			w.editHost("h2", func(h *autoscaling.Host) { h.Zone = "b" })
		},
		"lacks the capacity": func(w *world, req *control.VolumeRequest) {
			w.group("web", sharing("files"), "files:/files")
			w.group("worker", sharing("files"), "files:/files")
			w.editHost("h2", func(h *autoscaling.Host) { h.Capacity.Instances = 1 })
			req.Volume = "files"
		},
	} {
		t.Run(want, func(t *testing.T) {
			w := newWorld(t)
			req := request("data", "h2")
			prepare(w, &req)
			w.expect(w.tryMove(req), want)
		})
	}
}
