package lifecycle

import (
	"cmp"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/autoscaling/volumes"
	"github.com/asctl/as/internal/fsm"
)

// The instances that wait for jobs may hold all the capacity that these need. This file breaks that circle.

// vacatingTime is how long other jobs wait for the place of an instance whose job has found none.
const vacatingTime = time.Minute

// placeBy returns until when the wait's job, which is recorded now, may wait for capacity. The wait for its turn counts only
// if another job has found no place meanwhile.
func placeBy(tx *fsm.Tx, runner *autoscaling.Group, w *autoscaling.HookWait) autoscaling.Time {
	if vacatedBy(tx.Reader, runner.UID, w.StartTime) != 0 {
		return w.StartTime.Add(w.HeartbeatTimeout)
	}
	return tx.Now().Add(w.HeartbeatTimeout)
}

// awaitPlace lets a hook's job wait for capacity only for heartbeat_timeout, since its instance may
// be what holds the capacity. The job waits on while another hook's job is about to free some. j is the caller's own copy.
func awaitPlace(tx *fsm.Tx, j *autoscaling.Instance) {
	j.Deadline = max(j.Job.Hook.PlaceBy, j.CreateTime.Add(autoscaling.MinHeartbeatTimeout))
	if AwaitsHost(j) {
		j.Deadline = max(j.Deadline, j.CreateTime.Add(LaunchTimeout(tx.HostGroup(j.Provider))))
	}
	if AwaitsFreedRoom(j) {
		j.Deadline = max(j.Deadline, tx.Now().Add(autoscaling.MinHeartbeatTimeout))
	}
	expectsPlace := AwaitsHost(j) || AwaitsFreedRoom(j)
	for other := range tx.Jobs(j.Group) {
		hasPlace := other.State != autoscaling.Initial && !other.RunsInInstance() && !other.HostLost
		if hasPlace && other.Job.Hook != nil {
			j.Deadline = max(j.Deadline, tx.Now().Add(autoscaling.MinHeartbeatTimeout))
			expectsPlace = true
		}
	}
	if !expectsPlace && needsPlaceOfKept(tx.Reader, j, tx.Now()) {
		EndInspections(tx, j.Job.Hook.Group)
	}
	if tx.Now() >= j.Deadline {
		j.Deadline = max(j.Deadline, vacatedBy(tx.Reader, j.Group, j.CreateTime))
	}
	if tx.Now() >= j.Deadline {
		EndJob(tx, j, autoscaling.JobFailed, note.HookJobUnplaced(j.StatusReason))
		return
	}
	PutInstance(tx, j)
}

// needsPlaceOfKept reports whether a launch job that has found no place lacks what an instance kept for inspection would take.
func needsPlaceOfKept(r fsm.Reader, j *autoscaling.Instance, now autoscaling.Time) bool {
	waiting := r.Instance(j.Job.Hook.Group, j.Job.Hook.Instance)
	if waiting == nil || waiting.State != autoscaling.PendingWait {
		return false
	}
	s := StartOfJob(r, j, now)
	if len(s.WarmToPreempt(1)) > 0 {
		return false
	}
	sharesFullHosts := waiting.Provider == j.Provider && s.describeLack() != ""
	return sharesFullHosts || RoomInQuota(r, s.g) == 0
}

// IsForOwnHosts reports whether a hook of the host group on whose hosts the job runs has started it. No host is rented for such
// a job, since that host would start the next one.
func IsForOwnHosts(r fsm.Reader, j *autoscaling.Instance) bool {
	hosts := r.HostGroup(j.Provider)
	return j.Job.Hook != nil && hosts != nil && hosts.UID == j.Job.Hook.Group
}

// vacatedBy returns when the first instance should be gone whose job was given up since an instant, or 0. Later ones do not
// count, so the wait stays bounded where no instance has what the jobs lack.
func vacatedBy(r fsm.Reader, runner autoscaling.UID, since autoscaling.Time) (by autoscaling.Time) {
	for other := range r.FinalJobs(runner) { // the newest end first
		if other.EndTime < since {
			break
		}
		if other.Job.Reason.SameCode(note.HookJobUnplaced("")) {
			by = other.EndTime.Add(vacatingTime)
		}
	}
	return by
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

// isLentTo reports whether the volume's move or restore waits for an instance on its host, which in turn waits for the job.
// Nothing is copied before that instance and the job's machine are gone.
func isLentTo(r fsm.Reader, home *autoscaling.VolumeHome, job autoscaling.InstanceID) bool {
	if home == nil || home.Move == nil || home.Move.Phase != autoscaling.MoveStopping || job == "" {
		return false
	}
	j := r.FindInstance(job)
	if j == nil || !j.ID.IsJob() || j.Job.Hook == nil {
		return false
	}
	i := r.Instance(j.Job.Hook.Group, j.Job.Hook.Instance)
	if i == nil || NextJobWait(i) < 0 || i.Provider != home.Provider || i.Host != home.Host {
		return false
	}
	isOfItsGroup := func(id autoscaling.ActivityID) bool { return r.Activity(id) != nil && r.Activity(id).Group == i.Group }
	return slices.ContainsFunc(home.Move.Activities, isOfItsGroup)
}

// decideJobVolumes is DecideVolumes for the placement of a job.
func decideJobVolumes(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion, j *autoscaling.Instance) volumes.Decision {
	req := VolumeRequest(r, g, v)
	for n, volume := range req.Volumes {
		req.Volumes[n].Lent = isLentTo(r, volume.Home, j.ID)
	}
	return volumes.Decide(req)
}

// jobFitsQuota reports whether the quota has room for a job of the group. lender may be nil.
func jobFitsQuota(r fsm.Reader, g *autoscaling.Group, lender *autoscaling.Instance) bool {
	if RoomInQuota(r, g) > 0 {
		return true
	}
	limit, _ := r.Namespace(g.Namespace).Quota(autoscaling.QuotaInstances)
	return lender != nil && usedQuota(r, g) == limit
}

// launchJobLacksRoom reports whether a successor that takes the instance's place would fail, since its launch job needs a
// second place. A rollback may then fail in the same way.
func launchJobLacksRoom(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) bool {
	v := ConfigurationOf(r, g)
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

// jobLacksRoomBeside reports whether a job of the runner can get no place once a successor of the size has replaced the instance.
func jobLacksRoomBeside(r fsm.Reader, runner autoscaling.Group, i *autoscaling.Instance, size autoscaling.Resources, now autoscaling.Time,
) bool {
	v := ConfigurationOf(r, &runner)
	s := JobStart(r, runner, v, nil, now)
	switch {
	case v == nil, len(s.WarmToPreempt(1)) > 0:
		return false
	case RoomInQuota(r, &runner) == 0:
		return true
	case r.HostGroup(v.Template.Provider) != nil, !s.Obstacle().Is(ByFullHosts | ByVolume):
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
