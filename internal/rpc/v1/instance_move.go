package v1

import (
	"context"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// The methods that move instances by hand. Each takes a batch that is accepted or
// refused as a whole, and returns its activity.

func (s instanceService) AttachInstances(ctx context.Context, req *pb.AttachInstancesRequest) (*pb.Activity, error) {
	group := groupName(req.GetParent())
	needed, err := s.neededToAttach(ctx, group, req.GetMachineIds())
	if err != nil {
		return nil, err
	}
	s.refresh(ctx, needed)
	return startActivity(ctx, s.api, req, s.operations.AttachInstances, control.AttachInstancesRequest{
		Caller: caller(ctx, req), Group: group, MachineIDs: req.GetMachineIds(),
		Entrusted: req.GetEntrusted(), RunHooks: req.GetRunHooks(),
	})
}

// neededToAttach returns the machines of the group's provider, and the balancers and
// access lists that they are to be registered with. A group without a configuration
// has no provider, which the operation refuses.
func (s instanceService) neededToAttach(
	ctx context.Context, group control.GroupName, ids []string,
) (Dependencies, error) {
	v, err := s.node.LinearizableView(ctx)
	if err != nil {
		return Dependencies{}, err
	}
	g, err := control.FindGroup(v.Reader, group)
	if err != nil { // the operation returns it, unless the request is a repeated one
		return Dependencies{}, nil
	}
	d := Dependencies{Balancers: g.Balancers, AccessLists: g.AccessLists}
	if provider := assess.ProviderOf(v.Reader, g); provider != "" {
		d.Machines = convertAll(ids, func(id string) MachineRef { return MachineRef{Provider: provider, MachineID: id} })
	}
	return d, nil
}

func (s instanceService) DetachInstances(ctx context.Context, req *pb.DetachInstancesRequest) (*pb.Activity, error) {
	group, ids, err := instanceBatch(req)
	if err != nil {
		return nil, err
	}
	return startActivity(ctx, s.api, req, s.operations.DetachInstances, control.DetachInstancesRequest{
		Caller: caller(ctx, req), Group: group, Instances: ids,
		Decrement: req.GetDecrementDesired(), RunHooks: req.GetRunHooks(),
	})
}

func (s instanceService) EnterStandby(ctx context.Context, req *pb.EnterStandbyRequest) (*pb.Activity, error) {
	group, ids, err := instanceBatch(req)
	if err != nil {
		return nil, err
	}
	return startActivity(ctx, s.api, req, s.operations.EnterStandby, control.EnterStandbyRequest{
		Caller: caller(ctx, req), Group: group, Instances: ids, Decrement: req.GetDecrementDesired(),
	})
}

func (s instanceService) RemoveInstances(ctx context.Context, req *pb.RemoveInstancesRequest) (*pb.Activity, error) {
	group, ids, err := instanceBatch(req)
	if err != nil {
		return nil, err
	}
	call := rpc.CallOf(ctx)
	for _, id := range ids {
		if err := call.CheckInstance(autoscaling.InstanceID(id)); err != nil {
			return nil, err
		}
	}
	return startActivity(ctx, s.api, req, s.operations.RemoveInstances, control.RemoveInstancesRequest{
		Caller: caller(ctx, req), Group: group, Instances: ids, Decrement: req.GetDecrementDesired(), Force: req.GetForce(),
		Within: optionalDuration(req.GetWithin()), BySelf: call.IsInstance(),
	})
}

// instanceBatch returns the group and the instance ids that a request names.
func instanceBatch(req interface {
	GetParent() string
	GetInstances() []string
},
) (control.GroupName, []string, error) {
	ids, err := localIDs("instances", req.GetInstances(), req.GetParent()+"/instances/")
	return groupName(req.GetParent()), ids, err
}
