package v1

import (
	"context"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// changeVersion is changeGroup for an operation that starts or reverses a refresh. It warns of the volumes that the
// group does not get, or writes without following them, with the version that it goes to.
func changeVersion[Q any](
	ctx context.Context, a *api, req rpc.Mutation, op operation[Q, *autoscaling.Group], request Q,
) (*pb.Group, error) {
	var changed *autoscaling.Group // the state does not have it after a dry run
	recording := func(tx *fsm.Tx, request Q) (*autoscaling.Group, error) {
		g, err := op(tx, request)
		changed = g
		return g, err
	}
	m, err := changeGroup(ctx, a, req, recording, request)
	if err == nil && changed != nil && changed.Refresh.Runs() {
		r := a.node.View().Reader
		goal := changed.Refresh.Goal()
		v := r.ConfigurationVersion(goal.Configuration, goal.Version)
		warnOfVolumes(ctx, r, changed, v)
		warnOfWriters(ctx, changed, v)
	}
	if err == nil && changed != nil && changed.Refresh.Is(autoscaling.RefreshRollingBack) {
		a.warnOfUnpinnedSource(ctx, changed)
		warnAll(ctx, rollbackWarnings(a.node.View().Reader, changed, a.node.Now()))
	}
	return m, err
}
