package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// BarrierOf returns the obstacle for which no instance of the group may be recorded now, or nil. An activity keeps what
// it has to launch in ToLaunch meanwhile, so that it takes no place on a host, and gets the version that is right
// by then.
func BarrierOf(r fsm.Reader, g *autoscaling.Group) *Obstacle {
	if o := predecessor(r, g, 0); o != nil {
		return o
	}
	return PreDeployBarrier(r, g)
}

// PreDeployBarrier is the part of BarrierOf that holds for jobs, too.
func PreDeployBarrier(r fsm.Reader, g *autoscaling.Group) *Obstacle {
	if g.PreDeploy() == nil {
		return nil
	}
	v := ConfigurationOf(r, g)
	needed := v != nil && g.NeedsPreDeploy(v.Digest)
	switch pending := PendingPreDeploy(r, g) != nil; {
	case pending && needed, pending && g.Exclusive:
		return &Obstacle{Kind: ByPreDeploy, Why: DescribePreDeployWait(r, g)}
	case needed:
		why := note.PreDeployLacking(RefOf(r, v).String(), g.PreDeploys.Failure)
		return &Obstacle{Kind: ByFailedPreDeploy, Why: why}
	}
	return nil
}

// Waits reports whether launches wait for the obstacle. At one that only a caller can lift, activities fail instead.
func (o *Obstacle) Waits() bool { return o.Is(^ByFailedPreDeploy) }

// stopsAtBarrier reports whether a barrier holds or fails what the activity has to launch. a is the caller's own copy.
func stopsAtBarrier(r fsm.Reader, g *autoscaling.Group, a *autoscaling.Activity) bool {
	b := BarrierOf(r, launchingFor(g, a))
	if b.Is(ByFailedPreDeploy) {
		n := instancesFor(r, g, a.ToLaunch)
		a.Launches, a.LaunchesFailed, a.ToLaunch, a.Message = a.Launches+n, a.LaunchesFailed+n, 0, b.Why
	}
	return b != nil
}

// WaitsAtBarrier reports whether the running activity can launch nothing now.
func WaitsAtBarrier(r fsm.Reader, a *autoscaling.Activity, now autoscaling.Time) bool {
	g := launchingFor(r.Group(a.Group), a)
	return a.ToLaunch > 0 && ObstacleOf(r, g, now, ^Queueing).Waits()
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
		if i.ID == except || HasFailedOver(r, i) || mayJoin(r, g, next, i) {
			continue
		}
		h := r.Host(i.Provider, i.Host)
		switch {
		case h == nil || !h.IsSilent():
			return note.ExclusiveWaits(i.ID)
		case FailsOver(r, i):
			return note.ExclusiveWaits(i.ID, note.HostIsSilent(h.ID))
		}
		return note.ExclusiveWaits(i.ID, note.ExclusiveNeedsFence(h.ID))
	}
	if j := RunningBackup(r, g); j != nil && j.Job.Backup.StopDeadline != 0 {
		return note.BackupStops(j.ID)
	}
	if len(g.StandIns) > 0 {
		return note.ExclusiveUnrecorded(g.StandIns[0].MachineID, g.StandIns[0].Host)
	}
	return ""
}
