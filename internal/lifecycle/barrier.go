package lifecycle

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// Barrier is why no instance of a group may be recorded now. An activity keeps what it has to launch in ToLaunch
// meanwhile, so that it takes no place on a host, and gets the version that is right by then.
type Barrier struct {
	Reason string // of the condition BELOW_DESIRED
	Why    note.Note
	// Failed says that only a caller can lift the barrier. Activities fail instead of waiting.
	Failed bool
}

// BarrierOf returns the barrier to the group's next launch, or nil.
func BarrierOf(r fsm.Reader, g *autoscaling.Group) *Barrier {
	if why := DescribePredecessor(r, g, ""); why != "" {
		return &Barrier{Reason: "EXCLUSIVE", Why: why}
	}
	return PreDeployBarrier(r, g)
}

// PreDeployBarrier is the part of BarrierOf that holds for jobs, too.
func PreDeployBarrier(r fsm.Reader, g *autoscaling.Group) *Barrier {
	if g.PreDeploy() == nil {
		return nil
	}
	v := ConfigurationOf(r, g)
	needed := v != nil && g.NeedsPreDeploy(v.Digest)
	switch pending := PendingPreDeploy(r, g) != nil; {
	case pending && needed, pending && g.Exclusive:
		return &Barrier{Reason: "PRE_DEPLOY", Why: DescribePreDeployWait(r, g)}
	case needed:
		why := note.PreDeployLacking(RefOf(r, v).String(), g.PreDeploys.Failure)
		return &Barrier{Reason: "PRE_DEPLOY_FAILED", Why: why, Failed: true}
	}
	return nil
}

// Waits reports whether launches wait for the barrier, which may be nil.
func (b *Barrier) Waits() bool { return b != nil && !b.Failed }

// stopsAtBarrier reports whether a barrier holds or fails what the activity has to launch. a is the caller's own copy.
func stopsAtBarrier(r fsm.Reader, g *autoscaling.Group, a *autoscaling.Activity) bool {
	b := BarrierOf(r, launchingFor(g, a))
	if b != nil && b.Failed {
		n := instancesFor(r, g, a.ToLaunch)
		a.Launches, a.LaunchesFailed, a.ToLaunch, a.Message = a.Launches+n, a.LaunchesFailed+n, 0, b.Why
	}
	return b != nil
}

// WaitsAtBarrier reports whether the running activity can launch nothing now.
func WaitsAtBarrier(r fsm.Reader, a *autoscaling.Activity, now autoscaling.Time) bool {
	g := launchingFor(r.Group(a.Group), a)
	return a.ToLaunch > 0 && cmp.Or(BarrierOf(r, g), HostBarrier(r, g, now)).Waits()
}

// DescribePredecessor returns which machine an exclusive group may still have; "" if none, or if it is not exclusive.
// A record stays live until its machine is confirmed removed, or its host fenced.
func DescribePredecessor(r fsm.Reader, g *autoscaling.Group, except autoscaling.InstanceID) note.Note {
	if !g.Exclusive {
		return ""
	}
	for i := range r.InstancesAndJobs(g.UID) {
		if i.ID == except {
			continue
		}
		if h := r.Host(i.Provider, i.Host); h != nil && h.IsSilent() {
			return note.ExclusiveWaits(i.ID, note.ExclusiveNeedsFence(h.ID))
		}
		return note.ExclusiveWaits(i.ID)
	}
	if len(g.StandIns) > 0 {
		return note.ExclusiveUnrecorded(g.StandIns[0].MachineID, g.StandIns[0].Host)
	}
	return ""
}
