package v1

import (
	"context"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// standbyCheckTimeout bounds the questions to the platform of machines that leave standby.
const standbyCheckTimeout = 25 * time.Second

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
	asked.Runs = s.askWhichRun(ctx, s.operations.RevivableInstances(v.Reader, asked))
	return startActivity(ctx, s.api, req, s.operations.ExitStandby, asked)
}

// askWhichRun returns for each instance whether its platform says in time that its machine runs.
func (a *api) askWhichRun(ctx context.Context, instances []*autoscaling.Instance) map[autoscaling.InstanceID]bool {
	if a.hasEnded == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, standbyCheckTimeout)
	defer cancel()
	runs := make([]bool, len(instances))
	var calls sync.WaitGroup
	for n, i := range instances {
		calls.Go(func() {
			hasEnded, err := a.hasEnded(ctx, i)
			runs[n] = err == nil && !hasEnded
		})
	}
	calls.Wait()
	byID := map[autoscaling.InstanceID]bool{}
	for n, i := range instances {
		byID[i.ID] = runs[n]
	}
	return byID
}
