package driver

import (
	"context"
	"fmt"
	"slices"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/changeset"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// checkProtectedTasks refuses to delete orphans while an instance has a protection with an expiry. The server's own
// check covers one group at a time.
// Waiting would be no safer: a worker with a backlog is unprotected only for a moment, and then takes its next task.
func (p *project) checkProtectedTasks(ctx context.Context, orphans []string) error {
	for _, id := range orphans {
		i, err := p.findProtectedTask(ctx, id)
		if changeset.UnlessWithheld(err) != nil && !changeset.IsGoneOrGoing(err) {
			return err
		}
		if i == nil {
			continue
		}
		size := "--max"
		if p.cluster.Groups[id].GetExclusive() { // its maximum is always 1
			size = "--desired"
		}
		shrink := resource.CommandOn(p.groupName(id), "group update", "--min", "0", size, "0")
		remove := resource.CommandOn(p.groupName(id), "group delete", "--force")
		return app.Exit{Code: app.ExitConflict, Err: fmt.Errorf("service %s stays, since instance %s has a protected task: run %s, "+
			"and repeat the command when it has no instances; to end the task: %s", id, output.Last(i.Name), shrink, remove)}
	}
	return nil
}

// findProtectedTask returns an instance of the service that has one, or nil.
func (p *project) findProtectedTask(ctx context.Context, id string) (*pb.Instance, error) {
	jobs, err := p.openJobs(ctx, id)
	runs := func(j *pb.Job) bool { return j.State == pb.Job_RUNNING }
	if err != nil || slices.ContainsFunc(jobs, runs) { // a job protects its instance too, and the deletion waits for it first
		return nil, err
	}
	_, items, err := resource.Instances.List(ctx, p.conn, resource.Query{Parent: p.groupName(id)}, 0)
	for _, m := range items {
		if i := m.(*pb.Instance); i.HasProtectedTask {
			return i, nil
		}
	}
	return nil, err
}
