package driver

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/changeset"
	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// An operation that is due is held while it would break a job. The walk goes on meanwhile, since the job may wait for
// another service of the same apply.

// jobPatience is how long a task that is due holds an operation without having a job. After that, it may be waiting
// for this very operation.
const jobPatience = 30 * time.Second

// outagePatience is how long a hold goes on while no node responds.
const outagePatience = 2 * time.Minute

// hold is the wait of one service's next operation.
type hold struct {
	// start is when it began, and busy when it last saw a job.
	start, busy time.Time
	told        string
}

// isHeld reports whether the operation has to wait, and prints why. Each job has a time limit.
func (q *sequence) isHeld(ctx context.Context, o apply.Operation) (bool, error) {
	reason, hasJob, err := q.findObstacle(ctx, o)
	h := q.holds[o.Service]
	timeout := min(outagePatience, cmp.Or(q.Flags.Timeout, outagePatience))
	if h != nil && app.ExitCode(err) == app.ExitUnavailable && q.Now().Sub(h.busy) < timeout {
		return true, nil
	}
	if err != nil || reason == "" {
		return false, err
	}
	now := q.Now()
	if h == nil {
		h = &hold{start: now, busy: now}
		q.holds[o.Service] = h
	}
	if hasJob {
		h.busy = now
	}
	if now.Sub(h.busy) > jobPatience {
		return false, nil
	}
	if q.Flags.Timeout > 0 && now.Sub(h.start) >= q.Flags.Timeout {
		err := fmt.Errorf("service %s is unchanged after %s: %s", o.Service, q.Flags.Timeout, reason)
		return true, app.Exit{Code: app.ExitTimedOut, Err: err}
	}
	if reason != h.told {
		h.told = reason
		q.Note("%s: %s", o.Service, reason)
	}
	for _, t := range q.turns {
		if t.applied {
			t.readiness.Restart() // it may need the service that is held
		}
	}
	return true, nil
}

// awaitRerun waits while another run of the service's stale task would break a job. All services have had their turn.
func (q *sequence) awaitRerun(ctx context.Context, t *turn) error {
	defer delete(q.holds, t.ID)
	for { // ends, since each job has a time limit
		isHeld, err := q.isHeld(ctx, apply.Operation{Action: apply.Write, Service: t.ID})
		if err != nil || !isHeld {
			return err
		}
		if err := cmp.Or(client.Sleep(ctx, 2*app.PollInterval), q.checkMark(ctx)); err != nil {
			return err
		}
	}
}

// findObstacle reads what the operation would break now. The reason is empty if there is nothing.
func (q *sequence) findObstacle(ctx context.Context, o apply.Operation) (reason string, hasJob bool, _ error) {
	if reason, err := q.findFinishing(ctx, o); err != nil || reason != "" {
		return reason, true, err
	}
	leaving := q.leavingWith(o)
	spared := apply.Union(leaving, o.Spares)
	var sparedIfStale []string
	if o.Action == apply.Write {
		sparedIfStale = q.turn(o.Service).RerunSpares
	}
	if q.Flags.DryRun || len(spared)+len(sparedIfStale) == 0 {
		return "", false, nil
	}
	groups, err := changeset.ListByID[*pb.Group](ctx, q.conn, resource.Groups, q.namespace)
	shouldServe := o.Action == apply.Write && !q.turn(o.Service).IsNew() && !q.turn(o.Service).StaysTask()
	isDown := shouldServe && groups[o.Service].GetCounts().GetInService() == 0
	if err != nil || isDown { // the turn may be the repair that a task waits for
		return "", false, err
	}
	if groups[o.Service].GetPreDeployStatus().GetStale() {
		spared = apply.Union(spared, sparedIfStale)
	}
	for _, id := range spared {
		jobs, err := q.openJobs(ctx, id)
		if err != nil && !changeset.IsGoneOrGoing(err) {
			return "", false, err
		}
		if !slices.Contains(leaving, id) {
			jobs = slices.DeleteFunc(jobs, func(j *pb.Job) bool { return !j.PreDeploy })
		}
		if n := slices.IndexFunc(jobs, startsOrRuns); n >= 0 {
			cancel := fmt.Sprintf("asctl job cancel %s -n %s", resource.ShortName(jobs[n].Name), q.model.Namespace)
			return fmt.Sprintf("waiting for a job of service %s; to end it: %s", id, cancel), true, q.deleteSchedules(ctx, leaving)
		}
		if len(jobs) == 0 && groups[id].GetPreDeployStatus().GetWaitReason() != "" {
			reason = "waiting for the task of service " + id
		}
	}
	return reason, false, nil
}

// leavingWith returns the ids of the orphans whose jobs of any kind the operation awaits. The files no longer say which
// orphan uses which, so those that go together await each other's.
func (q *sequence) leavingWith(o apply.Operation) []string {
	switch {
	case o.Action != apply.Delete:
		return nil
	case o.IsLast:
		return q.plan.Deleted(apply.Last)
	}
	return []string{o.Service}
}

// deleteSchedules deletes the scheduled tasks of orphans, which could keep them busy for ever.
func (q *sequence) deleteSchedules(ctx context.Context, ids []string) error {
	for _, id := range ids {
		tasks, err := changeset.ListByID[*pb.ScheduledTask](ctx, q.conn, resource.ScheduledTasks, q.groupName(id))
		if err != nil && !changeset.IsGoneOrGoing(err) {
			return err
		}
		for _, task := range slices.Sorted(maps.Keys(tasks)) {
			err := q.whole.Delete(ctx, &changeset.Step{Kind: resource.ScheduledTasks, Name: tasks[task].Name})
			if err != nil && !changeset.IsGoneOrGoing(err) {
				return err
			}
		}
	}
	return nil
}

// openJobs returns a service's jobs that have not ended.
func (p *project) openJobs(ctx context.Context, id string) (open []*pb.Job, _ error) {
	jobs, err := changeset.ListByID[*pb.Job](ctx, p.conn, resource.Jobs, p.groupName(id))
	for _, job := range slices.Sorted(maps.Keys(jobs)) {
		if j := jobs[job]; j.State == pb.Job_PENDING || j.State == pb.Job_RUNNING {
			open = append(open, j)
		}
	}
	return open, changeset.UnlessWithheld(err)
}

// startsOrRuns is false for a job that finds no host: it may need the very change that would wait for it.
func startsOrRuns(j *pb.Job) bool {
	findsNoHost := j.Host == "" && j.Reason != ""
	return j.State == pb.Job_RUNNING || !findsNoHost
}
