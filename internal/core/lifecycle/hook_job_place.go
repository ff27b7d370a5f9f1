package lifecycle

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/fsm"
)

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
	if admission.AwaitsHost(j) {
		j.Deadline = max(j.Deadline, j.CreateTime.Add(assess.LaunchTimeout(tx.HostGroup(j.Provider))))
	}
	if admission.AwaitsFreedRoom(j) {
		j.Deadline = max(j.Deadline, tx.Now().Add(autoscaling.MinHeartbeatTimeout))
	}
	expectsPlace := admission.AwaitsHost(j) || admission.AwaitsFreedRoom(j)
	for other := range tx.Jobs(j.Group) {
		hasPlace := other.State != autoscaling.Initial && !other.RunsInInstance() && !other.HostLost
		if hasPlace && other.Job.Hook != nil {
			j.Deadline = max(j.Deadline, tx.Now().Add(autoscaling.MinHeartbeatTimeout))
			expectsPlace = true
		}
	}
	if !expectsPlace && admission.NeedsPlaceOfKept(tx.Reader, j, tx.Now()) {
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
