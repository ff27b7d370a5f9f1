package admission

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/fsm"
)

// BarrierOf returns the obstacle for which no instance of the group may be recorded now, or nil. An activity keeps what
// it has to launch in ToLaunch meanwhile, so that it takes no place on a host, and gets the version that is right
// by then.
func BarrierOf(r fsm.Reader, g *autoscaling.Group) *assess.Obstacle {
	if o := Predecessor(r, g, 0); o != nil {
		return o
	}
	return PreDeployBarrier(r, g)
}

// PreDeployBarrier is the part of BarrierOf that holds for jobs, too.
func PreDeployBarrier(r fsm.Reader, g *autoscaling.Group) *assess.Obstacle {
	if g.PreDeploy() == nil {
		return nil
	}
	v := assess.ConfigurationOf(r, g)
	needed := v != nil && g.NeedsPreDeploy(v.Digest)
	switch pending := versions.PendingPreDeploy(r, g) != nil; {
	case pending && needed, pending && g.Exclusive:
		return &assess.Obstacle{Kind: assess.ByPreDeploy, Why: DescribePreDeployWait(r, g)}
	case needed:
		why := note.PreDeployLacking(assess.RefOf(r, v).String(), g.PreDeploys.Failure)
		return &assess.Obstacle{Kind: assess.ByFailedPreDeploy, Why: why}
	}
	return nil
}

// WaitsAtBarrier reports whether the running activity can launch nothing now.
func WaitsAtBarrier(r fsm.Reader, a *autoscaling.Activity, now autoscaling.Time) bool {
	g := LaunchingFor(r.Group(a.Group), a)
	return a.ToLaunch > 0 && ObstacleOf(r, g, now, ^assess.Queueing).Waits()
}

// DescribePredecessor returns which machine an exclusive group may still have; "" if none, or if it is not exclusive.
// A record stays live until its machine is confirmed removed, or its host fenced. A backup that has stopped the group
// counts as such a machine.
func DescribePredecessor(r fsm.Reader, g *autoscaling.Group, except autoscaling.InstanceID) note.Note {
	if !g.Exclusive {
		return ""
	}
	next := r.Instance(g.UID, except)
	for i := range r.InstancesAndJobs(g.UID) {
		if i.ID == except || storage.HasFailedOver(r, i) || storage.MayJoin(r, g, next, i) {
			continue
		}
		h := r.Host(i.Provider, i.Host)
		switch {
		case h == nil || !h.IsSilent():
			return note.ExclusiveWaits(i.ID)
		case storage.FailsOver(r, i):
			return note.ExclusiveWaits(i.ID, note.HostIsSilent(h.ID))
		}
		return note.ExclusiveWaits(i.ID, note.ExclusiveNeedsFence(h.ID))
	}
	if j := assess.RunningBackup(r, g); j != nil && j.Job.Backup.StopDeadline != 0 {
		return note.BackupStops(j.ID)
	}
	if len(g.StandIns) > 0 {
		return note.ExclusiveUnrecorded(g.StandIns[0].MachineID, g.StandIns[0].Host)
	}
	return ""
}

// DescribePreDeployWait names the job that a deploy waits for, and what delays its start.
func DescribePreDeployWait(r fsm.Reader, g *autoscaling.Group) note.Note {
	if j := versions.RunningPreDeploy(r, g); j != nil {
		return note.PreDeployAwaited(j.ID, j.StatusReason)
	}
	return note.PreDeployAwaited("", cmp.Or(DescribeLaunchHold(g), DescribePredecessor(r, g, "")))
}
