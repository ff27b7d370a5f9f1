package command

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// takeOperations performs the pending operations that the function selects, until it selects no more.
func (q *sequence) takeOperations(ctx context.Context, selects func(apply.Operation) bool) error {
	for {
		n := slices.IndexFunc(q.pending, selects)
		if n < 0 {
			return nil
		}
		o := q.pending[n]
		q.pending = slices.Delete(q.pending, n, n+1)
		if err := q.perform(ctx, o); err != nil {
			return err
		}
	}
}

func (q *sequence) mayPerform(o apply.Operation) bool {
	if o.IsLast || !q.areReady(o.Awaits) {
		return false
	}
	if o.Action == apply.Write {
		return q.mayTakeTurn(o.Service)
	}
	return len(o.Precedes) == 0 || slices.ContainsFunc(o.Precedes, q.mayTakeTurn)
}

func (q *sequence) mayTakeTurn(id string) bool {
	t := q.turn(id)
	willFail := slices.ContainsFunc(q.turns, func(t *turn) bool { return t.progress.Failing && t.isRequired })
	return !willFail && q.isDue(t) && !q.yieldsToRestore(t)
}

// perform carries out an operation, and prints it. In a dry run it only prints.
func (q *sequence) perform(ctx context.Context, o apply.Operation) (err error) {
	for _, id := range o.Spares {
		job := q.cluster.Groups[id].GetPreDeployStatus().GetJob()
		if err := q.awaitJob(ctx, o.Service, "the task of an earlier apply", id, job); err != nil {
			return err
		}
	}
	if o.LeavesPools() {
		if err := q.deleteLatencyRule(ctx, o.Service); err != nil {
			return err
		}
	}
	switch o.Action {
	case apply.Reclaim:
		err = q.backups().reclaim(ctx, q.plan.Backup)
	case apply.Delete:
		err = q.awaitOwnJobs(ctx, o.Service)
		if err == nil || isGoneOrGoing(err) {
			err = q.deleteOrphan(ctx, q.orphan(o.Service))
		}
	case apply.Write:
		err = q.takeTurn(ctx, q.turn(o.Service))
	case apply.Adjust:
		err = q.patch(ctx, o.Patch)
	case apply.Reroute:
		err = q.patch(ctx, o.Patch)
		if err == nil {
			q.report(resource.Groups, o.Group.Name, "updated")
		}
	}
	return err
}

// openJobs returns the ids of a service's jobs that have not ended.
func (p *project) openJobs(ctx context.Context, id string) ([]string, error) {
	jobs, err := listByID[*pb.Job](ctx, p.conn, resource.Jobs, p.groupName(id))
	maps.DeleteFunc(jobs, func(_ string, j *pb.Job) bool { return j.State != pb.Job_PENDING && j.State != pb.Job_RUNNING })
	return slices.Sorted(maps.Keys(jobs)), unlessWithheld(err)
}

// awaitOwnJobs lets the jobs of an orphan end, also those that start meanwhile. Its scheduled tasks are deleted before
// the first wait, or they could keep it busy for ever.
func (q *sequence) awaitOwnJobs(ctx context.Context, id string) error {
	jobs, err := q.openJobs(ctx, id)
	if err != nil || len(jobs) == 0 || q.Flags.DryRun {
		return err
	}
	tasks, err := listByID[*pb.ScheduledTask](ctx, q.conn, resource.ScheduledTasks, q.groupName(id))
	if err != nil {
		return err
	}
	for _, task := range slices.Sorted(maps.Keys(tasks)) {
		err := q.whole.delete(ctx, &step{kind: resource.ScheduledTasks, name: tasks[task].Name})
		if err != nil && !isGoneOrGoing(err) {
			return err
		}
	}
	for len(jobs) > 0 {
		for _, job := range jobs {
			if err := q.awaitJob(ctx, id, "its job", id, job); err != nil {
				return err
			}
		}
		left, err := q.openJobs(ctx, id)
		if err != nil || slices.Equal(left, jobs) { // those are pending, and may never start
			return err
		}
		jobs = left
	}
	return nil
}

// startsOrRuns is false for a job that finds no host: it may need the very change that would wait for it.
func startsOrRuns(j *pb.Job) bool {
	findsNoHost := j.GetHost() == "" && j.GetReason() != ""
	starts := j.GetState() == pb.Job_PENDING && !findsNoHost
	return starts || j.GetState() == pb.Job_RUNNING
}

// awaitJob holds up the waiter while a job of the service with that id starts or runs. The job has a time limit.
func (q *sequence) awaitJob(ctx context.Context, waiter, what, id, job string) error {
	if q.Flags.DryRun || job == "" {
		return nil
	}
	request := &pb.GetJobRequest{Name: q.groupName(id) + "/jobs/" + job}
	reason := fmt.Sprintf("waiting for %s; to end it: asctl job cancel %s/%s -n %s", what, id, job, q.model.Namespace)
	tell := sync.OnceFunc(func() { q.Note("%s: %s", waiter, reason) })
	for start := q.Now(); q.Flags.Timeout == 0 || q.Now().Sub(start) < q.Flags.Timeout; {
		j, err := pb.NewJobServiceClient(q.conn).GetJob(ctx, request)
		if isGoneOrGoing(err) {
			return nil
		}
		if !startsOrRuns(j) {
			return err
		}
		tell()
		if err := cmp.Or(client.Sleep(ctx, 2*app.PollInterval), q.checkMark(ctx)); err != nil {
			return err
		}
		for _, t := range q.turns {
			if t.applied {
				t.readiness.Restart()
			}
		}
	}
	return app.Exit{Code: app.ExitTimedOut, Err: fmt.Errorf("service %s is unchanged after %s: %s", waiter, q.Flags.Timeout, reason)}
}

// deleteLatencyRule is for a service that gives up its last host name. The server keeps a group with one in its pool.
func (q *sequence) deleteLatencyRule(ctx context.Context, id string) error {
	rules, err := listByID[*pb.Rule](ctx, q.conn, resource.Rules, q.groupName(id))
	for _, rule := range rules {
		goesAtTurn := slices.ContainsFunc(q.whole.steps, func(s *step) bool { return s.name == rule.Name })
		if rule.GetLatency() != nil && !goesAtTurn {
			err = q.whole.delete(ctx, &step{kind: resource.Rules, name: rule.Name})
		}
	}
	if isGoneOrGoing(err) {
		return nil
	}
	return err
}

// isGoneOrGoing reports whether a request has met a deletion, such as that of an orphan by an equal apply.
func isGoneOrGoing(err error) bool {
	return status.Code(err) == codes.NotFound || client.Reason(err) == "GROUP_DELETING"
}

func (p *project) patch(ctx context.Context, patches ...apply.Patch) (err error) {
	if p.Flags.DryRun {
		return nil
	}
	for _, patch := range patches {
		name := patch.Group.Name
		if len(patch.Paths) == 0 {
			_, err = resource.Groups.Create(ctx, p.conn, name, patch.Group)
		} else {
			_, err = resource.Groups.Update(ctx, p.conn, patch.Group, patch.Paths)
		}
		wasCreated := len(patch.Paths) == 0 && status.Code(err) == codes.AlreadyExists // by an equal apply
		wasDeleted := p.plan.Turn(output.Last(name)) == nil && isGoneOrGoing(err)
		if err != nil && !wasCreated && !wasDeleted {
			return fmt.Errorf("group %s: %w", resource.ShortName(name), err)
		}
	}
	return nil
}

// orphan returns a service that the files no longer have.
func (p *project) orphan(id string) *translate.Service {
	return &translate.Service{Name: id, ID: id, At: p.model.Services[0].At}
}

func (p *project) deleteOrphan(ctx context.Context, s *translate.Service) error {
	deleting := *p
	if p.Flags.FormatGiven { // standard output is for the results
		deleting.call = &call{App: new(*p.App), command: p.command}
		deleting.Out = p.Err
	}
	p.noteContents(ctx, s)
	return deleting.deleteService(ctx, s, resource.Deletion{Force: true})
}
