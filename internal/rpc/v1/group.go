package v1

import (
	"context"
	"path"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/convert"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type groupService struct {
	pb.UnimplementedGroupServiceServer
	*api
	cache *groupCache
}

func (s groupService) CreateGroup(ctx context.Context, req *pb.CreateGroupRequest) (*pb.Group, error) {
	given, namespace := req.GetGroup(), namespaceOf(req.GetParent())
	if given.MaxSize == nil {
		return nil, autoscaling.FieldErrorf("max_size", "is required")
	}
	spec, err := convert.GroupSpec(given, namespace)
	if err != nil {
		return nil, err
	}
	hooks, err := declaredHooks(given.GetHooks(), control.GroupName{Namespace: namespace, ID: req.GetGroupId()})
	if err != nil {
		return nil, err
	}
	s.refresh(ctx, Dependencies{Balancers: spec.Balancers, AccessLists: spec.AccessLists})
	g, err := changeGroup(ctx, s.api, req, s.operations.CreateGroup, control.CreateGroupRequest{
		Caller: caller(ctx, req), Namespace: namespace, NewMeta: newMeta(req.GetGroupId(), given),
		Spec: spec, DesiredNamed: given.DesiredCapacity != nil, Paused: given.GetPaused(), Hooks: hooks,
	})
	s.warn(ctx, g)
	s.warnOfOverlaps(ctx, g)
	return g, err
}

func (s groupService) GetGroup(ctx context.Context, req *pb.GetGroupRequest) (*pb.Group, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	g, err := control.FindGroup(v.Reader, groupName(req.GetName()))
	if err != nil {
		return nil, err
	}
	if req.GetCheckImage() {
		s.warnOfMovedTag(ctx, v.Reader, g)
	}
	response, err := s.cache.response(showGroup(v.Reader, s.node.Now(), g))
	if err != nil {
		return nil, err
	}
	return response.Respond(ctx), nil
}

func readGroup(r fsm.Reader, name control.GroupName, now autoscaling.Time) (*pb.Group, error) {
	g, err := control.FindGroup(r, name)
	if err != nil {
		return nil, err
	}
	return groupMessage(r, now, g), nil
}

func (s groupService) ListGroups(ctx context.Context, req *pb.ListGroupsRequest) (*pb.ListGroupsResponse, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	namespace, err := listedNamespace(v.Reader, req.GetParent())
	if err != nil {
		return nil, err
	}
	now := s.node.Now()
	page, err := rpc.List(req, rpc.Lister[*autoscaling.Group, *pb.Group]{
		Records: v.GroupList(namespace),
		Visible: rpc.Visible(ctx, func(g *autoscaling.Group) string { return autoscaling.GroupResource(g.Namespace, g.ID) }),
		Key:     func(g *autoscaling.Group) rpc.Key { return nameKey(&g.Meta) },
		Message: func(g *autoscaling.Group) *pb.Group { return groupMessage(v.Reader, now, g) },
		Fields:  groupFields(v.Reader),
	})
	return &pb.ListGroupsResponse{Groups: page.Rows, NextPageToken: page.Next, TotalSize: page.Total}, err
}

func (s groupService) UpdateGroup(ctx context.Context, req *pb.UpdateGroupRequest) (*pb.Group, error) {
	given := req.GetGroup()
	mask, err := rpc.ParseMask(req.GetUpdateMask(), given)
	if err != nil {
		return nil, err
	}
	if mask.Names(given, "desired_capacity") && given.DesiredCapacity == nil {
		return nil, autoscaling.FieldErrorf("desired_capacity", "is required, since update_mask names it")
	}
	if mask.Names(given, "hooks") {
		return nil, autoscaling.FieldErrorf("hooks", "can be given only with a new group: change them one by one")
	}
	if mask.Names(given, "paused") {
		rpc.Warn(ctx, "paused has no effect in an update: use :pause and :resume")
	}
	name := groupName(given.GetName())
	if mask.Names(given, "balancers") || mask.Names(given, "access_lists") {
		if spec, err := convert.GroupSpec(given, name.Namespace); err == nil {
			s.refresh(ctx, Dependencies{Balancers: spec.Balancers, AccessLists: spec.AccessLists})
		}
	}
	update := func(tx *fsm.Tx, asked control.UpdateGroupRequest) (*autoscaling.Group, error) {
		was, err := control.FindGroup(tx.Reader, name)
		if err != nil {
			return nil, err
		}
		changed := groupSpecMessage(&was.Meta, was.Settings())
		mask.Apply(changed, given)
		if c := changed.Configuration; c != nil && path.Base(c.Name) != was.Configuration.ID && given.GetConfiguration().GetVersion() == nil {
			c.Version = nil // a version belongs to one configuration
		}
		if changed.MaxSize == nil { // or a mask without a value would end every instance
			return nil, autoscaling.FieldErrorf("max_size", "is required")
		}
		asked.Labels, asked.ExternalNames, asked.DialectFields = changed.GetLabels(), changed.GetExternalNames(), changed.GetDialectFields()
		if asked.Spec, err = convert.GroupSpec(changed, name.Namespace); err != nil {
			return nil, err
		}
		if err := rpc.CallOf(ctx).CheckGroupSpec(tx.Reader, was, &asked.Spec); err != nil {
			return nil, err
		}
		return s.operations.UpdateGroup(tx, asked)
	}
	g, err := changeGroup(ctx, s.api, req, update, control.UpdateGroupRequest{
		Caller: caller(ctx, req), Name: name, Etag: given.GetEtag(),
		DesiredNamed: mask.Names(given, "desired_capacity"),
	})
	s.warn(ctx, g)
	if err == nil && !req.GetValidateOnly() {
		s.warnOfTasks(ctx, control.ChildName{Namespace: name.Namespace, Group: name.ID})
	}
	if mask.Names(given, "min_size") || mask.Names(given, "max_size") || mask.Names(given, "desired_capacity") {
		warnOfOverride(ctx, g)
	}
	if mask.Names(given, "balancers") {
		s.warnOfOverlaps(ctx, g)
	}
	return g, err
}

func (s groupService) DeleteGroup(ctx context.Context, req *pb.DeleteGroupRequest) (*pb.Activity, error) {
	r, name := s.node.View().Reader, groupName(req.GetName())
	warnings := []string{describeFormerJobsIn(r, name), describeReaders(r, name)}
	activity, err := startActivity(ctx, s.api, req, s.operations.DeleteGroup, control.DeleteGroupRequest{
		Caller: caller(ctx, req), Name: groupName(req.GetName()), Force: req.GetForce(), SkipHooks: req.GetSkipHooks(),
		UnlessProtectedTask: req.GetUnlessProtectedTask(),
	})
	for _, warning := range warnings {
		if err == nil && warning != "" {
			rpc.Warn(ctx, warning)
		}
	}
	return activity, err
}

func (s groupService) SetDesiredCapacity(ctx context.Context, req *pb.SetDesiredCapacityRequest) (*pb.Activity, error) {
	return rpc.Mutate(ctx, s.server, s.setDesiredCapacity(ctx, req))
}

func (s groupService) setDesiredCapacity(ctx context.Context, req *pb.SetDesiredCapacityRequest) rpc.Write[*pb.Activity] {
	return write(req, s.operations.SetDesiredCapacity, control.SetDesiredCapacityRequest{
		Caller: caller(ctx, req), Name: groupName(req.GetName()),
		Desired: req.GetDesiredCapacity(), HonorCooldown: req.GetHonorCooldown(),
	}, startedActivity)
}

func (s groupService) AdjustGroup(ctx context.Context, req *pb.AdjustGroupRequest) (*pb.Activity, error) {
	return startActivity(ctx, s.api, req, s.operations.AdjustGroup, control.AdjustGroupRequest{
		Caller: caller(ctx, req), Name: groupName(req.GetName()),
		AdjustmentType:         enumName[pb.Rule_AdjustmentType, autoscaling.AdjustmentType](req.GetAdjustmentType()),
		Adjustment:             req.GetAdjustment(),
		MinAdjustmentMagnitude: req.GetMinAdjustmentMagnitude(),
		HonorCooldown:          req.GetHonorCooldown(),
	})
}

func (s groupService) ReconcileGroup(ctx context.Context, req *pb.ReconcileGroupRequest) (*pb.Group, error) {
	return changeGroup(ctx, s.api, req, s.operations.ReconcileGroup, control.GroupRequest{
		Caller: caller(ctx, req), Name: groupName(req.GetName()),
	})
}

func (s groupService) ResumeGroup(ctx context.Context, req *pb.ResumeGroupRequest) (*pb.Group, error) {
	return changeGroup(ctx, s.api, req, s.operations.ResumeGroup, control.GroupRequest{
		Caller: caller(ctx, req), Name: groupName(req.GetName()),
	})
}

func (s groupService) SuspendProcesses(ctx context.Context, req *pb.SuspendProcessesRequest) (*pb.Group, error) {
	return changeGroup(ctx, s.api, req, s.operations.SuspendProcesses, control.ProcessesRequest{
		Caller: caller(ctx, req), Name: groupName(req.GetName()),
		Processes: convertAll(req.GetProcesses(), enumName[pb.Group_Process, autoscaling.Process]),
	})
}

func (s groupService) ResumeProcesses(ctx context.Context, req *pb.ResumeProcessesRequest) (*pb.Group, error) {
	return changeGroup(ctx, s.api, req, s.operations.ResumeProcesses, control.ProcessesRequest{
		Caller: caller(ctx, req), Name: groupName(req.GetName()),
		Processes: convertAll(req.GetProcesses(), enumName[pb.Group_Process, autoscaling.Process]),
	})
}

func (s groupService) RebalanceGroup(ctx context.Context, req *pb.RebalanceGroupRequest) (*pb.Activity, error) {
	name := groupName(req.GetName())
	s.checkBusy(ctx, s.node.View().GroupByID(name.Namespace, name.ID))
	return startActivity(ctx, s.api, req, s.operations.RebalanceGroup, control.RebalanceGroupRequest{
		Caller: caller(ctx, req), Name: name, HonorCooldown: req.GetHonorCooldown(), Answers: s.lastAnswer,
	})
}

func (s groupService) ReleaseVolume(ctx context.Context, req *pb.ReleaseVolumeRequest) (*pb.Group, error) {
	asked := control.GroupRequest{Caller: caller(ctx, req), Name: groupName(req.GetName())}
	released := changedGroup
	released.of = func(tx *fsm.Tx, g *autoscaling.Group) (*pb.Group, error) {
		if g == nil {
			return &pb.Group{Name: req.GetName()}, nil
		}
		return changedGroup.of(tx, g)
	}
	return change(ctx, s.api, req, s.operations.ReleaseVolume, asked, released)
}
