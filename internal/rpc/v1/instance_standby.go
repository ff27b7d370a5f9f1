package v1

import (
	"context"

	"github.com/asctl/as/internal/control"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func (s instanceService) ExitStandby(ctx context.Context, req *pb.ExitStandbyRequest) (*pb.Activity, error) {
	group, ids, err := instanceBatch(req)
	if err != nil {
		return nil, err
	}
	v, err := s.node.LinearizableView(ctx)
	if err != nil {
		return nil, err
	}
	asked := control.ExitStandbyRequest{Caller: caller(ctx, req), Group: group, Instances: ids}
	revivable := s.operations.RevivableInstances(v.Reader, asked)
	for n, answer := range s.askPower(ctx, revivable) {
		if answer != powerOn {
			asked.Unconfirmed = append(asked.Unconfirmed, revivable[n].ID)
		}
	}
	return startActivity(ctx, s.api, req, s.operations.ExitStandby, asked)
}
