package admission

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/autoscaling/volumes"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/fsm"
)

// A lifecycle hook can run a job, a one-off machine, for which a launching or terminating instance waits. The job needs quota and
// room on a host like any instance, and the waiting instance may hold the last of either, so that neither can continue. This
// file has the rules against that deadlock: a job borrows the quota and room of its waiting instance once that instance's machine
// has stopped, and callers ask beforehand whether a replacement would leave its own job no room.

// NeedsPlaceOfKept reports whether j, the unplaced job of a launching hook, lacks quota or room that its group could free. The
// caller then releases the failed instances that the group's hooks keep for a person to inspect. It reports false if removing
// a warm instance would do.
func NeedsPlaceOfKept(r fsm.Reader, j *autoscaling.Instance, now autoscaling.Time) bool {
	waiting := r.Instance(j.Job.Hook.Group, j.Job.Hook.Instance)
	if waiting == nil || waiting.State != autoscaling.PendingWait {
		return false
	}
	s := StartOfJob(r, j, now)
	if len(s.WarmToPreempt(1)) > 0 {
		return false
	}
	sharesFullHosts := waiting.Provider == j.Provider && s.DescribeLack() != ""
	return sharesFullHosts || RoomInQuota(r, s.g) == 0
}

// IsForOwnHosts reports whether the job runs on the hosts of the same host group whose hook has started it. No host is rented
// for such a job, since the new host would pass the hook too, and start another job.
func IsForOwnHosts(r fsm.Reader, j *autoscaling.Instance) bool {
	hosts := r.HostGroup(j.Provider)
	return j.Job.Hook != nil && hosts != nil && hosts.UID == j.Job.Hook.Group
}

// lenderOf returns the instance that waits for the job if its machine has ended, or nil. The job may use its quota and its place.
func lenderOf(r fsm.Reader, j *autoscaling.Instance) *autoscaling.Instance {
	if j.Job.Hook == nil {
		return nil
	}
	if i := r.Instance(j.Job.Hook.Group, j.Job.Hook.Instance); i != nil && i.Stopped && !i.HostLost {
		return i
	}
	return nil
}

// decideJobVolumes is DecideVolumes for the placement of a job.
func decideJobVolumes(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion, j *autoscaling.Instance) volumes.Decision {
	req := VolumeRequest(r, g, v)
	for n, volume := range req.Volumes {
		req.Volumes[n].Lent = storage.IsLentTo(r, volume.Home, j.ID)
	}
	return volumes.Decide(req)
}

// jobFitsQuota reports whether the quota has room for a job of the group. lender may be nil.
func jobFitsQuota(r fsm.Reader, g *autoscaling.Group, lender *autoscaling.Instance) bool {
	if RoomInQuota(r, g) > 0 {
		return true
	}
	limit, _ := r.Namespace(g.Namespace).Quota(autoscaling.QuotaInstances)
	return lender != nil && UsedQuota(r, g) == limit
}

// LaunchJobLacksRoom reports whether it would fail to remove the instance first and launch its successor in the freed room: the
// successor has to pass a launching hook whose default result is ABANDON, and no room or quota would be left for that hook's
// job. A rollback may then fail in the same way.
func LaunchJobLacksRoom(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) bool {
	v := assess.ConfigurationOf(r, g)
	if v == nil {
		return false
	}
	for h := range r.HooksWithRetired(g.UID) {
		job, group := h.JobFor(v.Configuration, v.Version)
		isRequired := h.Transition == autoscaling.TransitionLaunching && h.DefaultResult == autoscaling.ResultAbandon
		if job == nil || job.InInstance || !isRequired {
			continue
		}
		runner := g
		if cmp.Or(group, g.ID) != g.ID {
			runner = r.GroupByID(g.Namespace, group)
		} else if g.Exclusive && !g.AllowJobs { // see newWaitJob
			continue
		}
		if runner != nil && jobLacksRoomBeside(r, *runner, i, placement.DemandOf(&g.GroupSpec, &v.Template).Size, now) {
			return true
		}
	}
	return false
}

// jobLacksRoomBeside reports whether a job can get no place once a successor of the size has replaced the instance. runner is
// the group in which the job runs.
func jobLacksRoomBeside(r fsm.Reader, runner autoscaling.Group, i *autoscaling.Instance, size autoscaling.Resources, now autoscaling.Time,
) bool {
	v := assess.ConfigurationOf(r, &runner)
	s := JobStart(r, runner, v, nil, now)
	switch {
	case v == nil, len(s.WarmToPreempt(1)) > 0:
		return false
	case RoomInQuota(r, &runner) == 0:
		return true
	case r.HostGroup(v.Template.Provider) != nil, !s.Obstacle().Is(assess.ByFullHosts | assess.ByVolume):
		return false
	}
	h := r.Host(i.Provider, i.Host)
	if h == nil || i.Provider != v.Template.Provider || !runner.MayRunOn(v, h) {
		return true
	}
	taken, _ := limitsOn(r, &runner, h)
	after := taken.Plus(i.Taken(), -1).Plus(size, 1)
	return !h.Allocatable().Hold(after.Plus(placement.DemandOf(&runner.GroupSpec, &v.Template).Size, 1))
}
