package v1

import (
	"context"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type instanceService struct {
	pb.UnimplementedInstanceServiceServer
	*api
	exec Exec
}

func (s instanceService) ListInstances(
	ctx context.Context, req *pb.ListInstancesRequest,
) (*pb.ListInstancesResponse, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	groups, err := listedGroups(ctx, v.Reader, req.GetParent())
	if err != nil {
		return nil, err
	}
	groupOf := func(i *autoscaling.Instance) *autoscaling.Group {
		if len(groups) == 1 {
			return groups[0]
		}
		return v.Group(i.Group)
	}
	now := s.node.Now()
	lister := rpc.Lister[*autoscaling.Instance, *pb.Instance]{
		Records:     instanceList(v.Reader, groups, req.GetIncludeFinal()),
		Key:         instanceKey,
		NumberField: "create_time",
		Message: func(i *autoscaling.Instance) *pb.Instance {
			return s.withAnswer(instanceMessage(v.Reader, groupOf(i), i, now), groupOf(i), i)
		},
		Fields: instanceFields(groupOf, now),
	}
	if groupName(req.GetParent()).ID == allGroups {
		lister.Key, lister.NumberField = func(i *autoscaling.Instance) rpc.Key { return groupedInstanceKey(groupOf(i), i) }, ""
	}
	page, err := rpc.List(req, lister)
	return &pb.ListInstancesResponse{Instances: page.Rows, NextPageToken: page.Next, TotalSize: page.Total}, err
}

// instanceKey sorts by creation, then by id.
func instanceKey(i *autoscaling.Instance) rpc.Key {
	return rpc.Key{Number: uint64(i.CreateTime), Text: string(i.ID)}
}

func (s instanceService) GetInstance(ctx context.Context, req *pb.GetInstanceRequest) (*pb.Instance, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	return s.readInstance(v.Reader, locateInstance(ctx, v.Reader, childName(req.GetName())), s.node.Now())
}

func (a *api) readInstance(r fsm.Reader, name control.ChildName, now autoscaling.Time) (*pb.Instance, error) {
	g, i, err := control.FindInstance(r, name)
	if err != nil {
		return nil, err
	}
	return a.withAnswer(instanceMessage(r, g, i, now), g, i), nil
}

func (s instanceService) SetInstanceProtection(
	ctx context.Context, req *pb.SetInstanceProtectionRequest,
) (*pb.SetInstanceProtectionResponse, error) {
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
	show := func(tx *fsm.Tx, instances []*autoscaling.Instance) (*pb.SetInstanceProtectionResponse, error) {
		return &pb.SetInstanceProtectionResponse{Instances: convertAll(instances, func(i *autoscaling.Instance) *pb.Instance {
			return instanceMessage(tx.Reader, tx.Group(i.Group), i, tx.Now())
		})}, nil
	}
	return change(ctx, s.api, req, s.operations.SetInstanceProtection, control.SetInstanceProtectionRequest{
		Caller: caller(ctx, req), Group: group, Instances: ids, Protected: req.GetProtected(),
		ExpireAfter: optionalDuration(req.GetExpireAfter()), BySelf: call.IsInstance(),
	}, answer[[]*autoscaling.Instance, *pb.SetInstanceProtectionResponse]{
		of: show,
		again: func(tx *fsm.Tx, _ string) (*pb.SetInstanceProtectionResponse, error) {
			var instances []*autoscaling.Instance
			for _, id := range ids {
				_, i, err := control.FindInstance(tx.Reader, control.ChildName{Namespace: group.Namespace, Group: group.ID, ID: id})
				if err != nil {
					return nil, err
				}
				instances = append(instances, i)
			}
			return show(tx, instances)
		},
	})
}

func (s instanceService) SetInstanceHealth(
	ctx context.Context, req *pb.SetInstanceHealthRequest,
) (*pb.Instance, error) {
	name := childName(req.GetName())
	health := autoscaling.HealthHealthy
	if req.GetHealth() == pb.Instance_UNHEALTHY {
		health = autoscaling.HealthUnhealthy
	}
	return change(ctx, s.api, req, s.operations.SetInstanceHealth, control.SetInstanceHealthRequest{
		Caller: caller(ctx, req), Group: groupOf(name), Instance: name.ID,
		Health: health, RespectGracePeriod: req.GetRespectGracePeriod(),
	}, answer[*autoscaling.Instance, *pb.Instance]{
		of: func(tx *fsm.Tx, i *autoscaling.Instance) (*pb.Instance, error) {
			return instanceMessage(tx.Reader, tx.Group(i.Group), i, tx.Now()), nil
		},
		again: func(tx *fsm.Tx, name string) (*pb.Instance, error) {
			return s.readInstance(tx.Reader, childName(name), tx.Stamp())
		},
	})
}
