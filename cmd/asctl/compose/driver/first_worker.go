package driver

import (
	"context"
	"slices"

	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// The server calls a worker's version ready once an instance has answered its busy check. At size 0 only a deploy has such
// an instance, so asctl asks for one in the other cases. The group's rule takes it back.

// followsQueue reports whether the service has workers that a source of its own scales.
func (t *turn) followsQueue() bool {
	return t.hasSources() && apply.IsWorker(t.Group) && t.Group.GetMaxSize() > 0
}

func (t *turn) hasSources() bool { return len(t.Sources) > 0 }

// followWorkers follows the documents of a service. Its workers are waited for even without --wait.
func (q *sequence) followWorkers(ctx context.Context, t *turn) error {
	if !t.followsQueue() || q.Flags.DryRun {
		return nil
	}
	waiting := new(*q.App)
	waiting.Flags.Wait = true
	t.readiness = waiting.FollowReadiness(q.groupName(t.ID))
	if !t.IsNew() || t.Group.GetMinSize() > 0 {
		return nil
	}
	if t.Group.GetSingleUse() {
		q.Note("warning: service %s is for single use, so only its next task shows whether this version works", t.Name)
		return nil
	}
	return q.askForWorker(ctx, t)
}

// askForWorker raises the desired capacity from 0, unless no rule would lower it again.
func (q *sequence) askForWorker(ctx context.Context, t *turn) error {
	groups := pb.NewGroupServiceClient(q.conn)
	g, err := groups.GetGroup(ctx, &pb.GetGroupRequest{Name: q.groupName(t.ID)})
	isStopped := g.GetState() != pb.Group_ACTIVE || slices.Contains(g.GetSuspendedProcesses(), pb.Group_ALARM)
	_, most := resource.Bounds(g)
	if err != nil || isStopped || most == 0 || g.GetDesiredCapacity() > 0 {
		return err
	}
	_, err = groups.SetDesiredCapacity(ctx, &pb.SetDesiredCapacityRequest{Name: g.Name, DesiredCapacity: new(int32(1))})
	return err
}
