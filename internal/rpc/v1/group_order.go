package v1

import (
	"context"
	"fmt"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/convert"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// This file serves a group's orders. An order is an override of the size bounds, or a pause, that ends by itself at a set time.
// It records who gave it and why.

func (s groupService) OverrideGroup(ctx context.Context, req *pb.OverrideGroupRequest) (*pb.Group, error) {
	return changeGroup(ctx, s.api, req, s.operations.OverrideGroup, control.OverrideGroupRequest{
		OrderRequest: orderRequest(caller(ctx, req), req), Min: convert.Copied(req.MinSize), Max: convert.Copied(req.MaxSize),
	})
}

func (s groupService) ClearGroupOverride(ctx context.Context, req *pb.ClearGroupOverrideRequest) (*pb.Group, error) {
	return changeGroup(ctx, s.api, req, s.operations.ClearGroupOverride, control.GroupRequest{
		Caller: caller(ctx, req), Name: groupName(req.GetName()),
	})
}

func (s groupService) PauseGroup(ctx context.Context, req *pb.PauseGroupRequest) (*pb.Group, error) {
	asked := orderRequest(caller(ctx, req), req)
	if req.Duration == nil && req.EndTime == nil && req.Reason == "" {
		return changeGroup(ctx, s.api, req, s.operations.PauseGroup, asked.GroupRequest)
	}
	return changeGroup(ctx, s.api, req, s.operations.PauseGroupUntil, asked)
}

// orderFields are those of a request for something that ends by itself.
type orderFields interface {
	GetName() string
	GetDuration() *durationpb.Duration
	GetEndTime() *timestamppb.Timestamp
	GetReason() string
}

func orderRequest(by control.Caller, req orderFields) control.OrderRequest {
	asked := control.OrderRequest{
		GroupRequest: control.GroupRequest{Caller: by, Name: groupName(req.GetName())},
		Duration:     convert.OptionalDuration(req.GetDuration()), Reason: req.GetReason(),
	}
	if end := req.GetEndTime(); end != nil {
		asked.EndTime = new(convert.Instant(end))
	}
	return asked
}

func orderMessage(o *autoscaling.Order) *pb.Group_Order {
	if o == nil {
		return nil
	}
	return &pb.Group_Order{Principal: o.Principal, Reason: o.Reason, StartTime: timestamp(o.StartTime), EndTime: timestamp(o.EndTime)}
}

func overrideMessage(g *autoscaling.Group) *pb.Group_Override {
	if g.Override == nil {
		return nil
	}
	return &pb.Group_Override{
		MinSize: new(g.Min), MaxSize: new(g.Max), Order: orderMessage(&g.Override.Order),
		ReturnCapacity: new(g.Settings().Clamp(g.DesiredWithoutOverride())),
	}
}

// warnOfOverride tells a caller who has changed sizes that they may not hold yet. g may be nil.
func warnOfOverride(ctx context.Context, g *pb.Group) {
	if o := g.GetOverride(); o != nil {
		rpc.Warn(ctx, fmt.Sprintf("an override keeps the desired capacity between %d and %d until %s",
			o.GetMinSize(), o.GetMaxSize(), convert.Instant(o.Order.EndTime)))
	}
}
