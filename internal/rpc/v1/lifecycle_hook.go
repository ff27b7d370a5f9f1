package v1

import (
	"cmp"
	"context"
	"strconv"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type lifecycleHookService struct {
	pb.UnimplementedLifecycleHookServiceServer
	children[autoscaling.LifecycleHook, *pb.LifecycleHook]
}

func newLifecycleHookService(a *api) lifecycleHookService {
	return lifecycleHookService{children: newChildren(a, lifecycleHookKind(a.operations))}
}

func lifecycleHookKind(o control.Operations) childKind[autoscaling.LifecycleHook, *pb.LifecycleHook] {
	return childKind[autoscaling.LifecycleHook, *pb.LifecycleHook]{
		find:    control.FindLifecycleHook,
		all:     fsm.Reader.LifecycleHooks,
		id:      func(h *autoscaling.LifecycleHook) string { return h.ID },
		message: lifecycleHookMessage,
		spec:    lifecycleHookSpec,
		initial: autoscaling.DefaultLifecycleHook(),
		read:    readLifecycleHook,
		create:  o.CreateLifecycleHook,
		update:  o.UpdateLifecycleHook,
		remove:  o.DeleteLifecycleHook,
	}
}

func (s lifecycleHookService) CreateLifecycleHook(
	ctx context.Context, req *pb.CreateLifecycleHookRequest,
) (*pb.LifecycleHook, error) {
	return s.createChild(ctx, req, req.GetLifecycleHookId(), req.GetLifecycleHook())
}

func (s lifecycleHookService) GetLifecycleHook(
	ctx context.Context, req *pb.GetLifecycleHookRequest,
) (*pb.LifecycleHook, error) {
	return s.getChild(ctx, req)
}

func (s lifecycleHookService) ListLifecycleHooks(
	ctx context.Context, req *pb.ListLifecycleHooksRequest,
) (*pb.ListLifecycleHooksResponse, error) {
	page, err := s.listChildren(ctx, req)
	if err == nil {
		s.warnOfPrunedJobs(ctx, req.GetParent())
	}
	return &pb.ListLifecycleHooksResponse{LifecycleHooks: page.Rows, NextPageToken: page.Next, TotalSize: page.Total}, err
}

func (s lifecycleHookService) UpdateLifecycleHook(
	ctx context.Context, req *pb.UpdateLifecycleHookRequest,
) (*pb.LifecycleHook, error) {
	return s.updateChild(ctx, req, req.GetLifecycleHook())
}

func (s lifecycleHookService) DeleteLifecycleHook(
	ctx context.Context, req *pb.DeleteLifecycleHookRequest,
) (*emptypb.Empty, error) {
	if !req.GetKeepForRollback() {
		return s.deleteChild(ctx, req)
	}
	hook := control.ChildRequest{Name: childName(req.GetName())}
	prune := control.PruneHookRequest{ChildRequest: hook, BeforeDeploy: req.GetBeforeDeploy()}
	return remove(ctx, s.api, req, s.operations.PruneLifecycleHook, prune)
}

// lifecycleHookMessage shows a hook of the group.
func lifecycleHookMessage(r fsm.Reader, g *autoscaling.Group, h *autoscaling.LifecycleHook) *pb.LifecycleHook {
	m := lifecycleHookSpec(h)
	m.Name = autoscaling.LifecycleHookResource(g.Namespace, g.ID, h.ID)
	m.Ari = autoscaling.LifecycleHookARI(r.ClusterName(), g.Namespace, g.ID, h.ID)
	m.Uid = string(h.UID)
	m.CreateTime, m.UpdateTime = timestamp(h.CreateTime), timestamp(h.UpdateTime)
	m.Etag = h.Etag()
	m.FirstVersion = firstJobVersion(r, g, h)
	return m
}

// lifecycleHookSpec shows the fields of a hook that callers write.
func lifecycleHookSpec(h *autoscaling.LifecycleHook) *pb.LifecycleHook {
	return &pb.LifecycleHook{
		Labels: h.Labels, ExternalNames: h.ExternalNames, DialectFields: h.DialectFields,
		Transition:         hookTransition(h.Transition),
		HeartbeatTimeout:   duration(h.HeartbeatTimeout),
		DefaultResult:      hookResult(h.DefaultResult),
		NotificationTarget: h.NotificationTarget,
		Metadata:           h.Metadata,
		Job:                jobSpecMessage(h.Job),
		JobGroup:           h.JobGroup,
		Causes:             convertAll(h.Causes, hookCause),
		NextVersion:        h.NextVersion,
		OptionalInRepair:   h.OptionalInRepair,
	}
}

func hookTransition(t autoscaling.Transition) pb.LifecycleHook_Transition {
	return enum[pb.LifecycleHook_Transition](pb.LifecycleHook_Transition_value, string(t))
}

func hookResult(r autoscaling.HookResult) pb.LifecycleHook_Result {
	return enum[pb.LifecycleHook_Result](pb.LifecycleHook_Result_value, string(r))
}

// readLifecycleHook writes these fields into a hook of the group. A field that is not set
// gets its default.
func readLifecycleHook(m *pb.LifecycleHook, group control.GroupName, h *autoscaling.LifecycleHook) error {
	initial := autoscaling.DefaultLifecycleHook()
	target, err := localID("notification_target", m.GetNotificationTarget(), autoscaling.NotificationTargetResource(group.Namespace, ""))
	if err != nil {
		return err
	}
	h.Labels, h.ExternalNames, h.DialectFields = m.GetLabels(), m.GetExternalNames(), m.GetDialectFields()
	h.Transition = enumName[pb.LifecycleHook_Transition, autoscaling.Transition](m.GetTransition())
	h.HeartbeatTimeout = durationOr(m.GetHeartbeatTimeout(), initial.HeartbeatTimeout)
	h.DefaultResult = cmp.Or(enumName[pb.LifecycleHook_Result, autoscaling.HookResult](m.GetDefaultResult()), initial.DefaultResult)
	h.NotificationTarget = target
	h.Metadata = m.GetMetadata()
	return readHookJob(m, group, h)
}

// declaredHooks reads the hooks that a group is created with.
func declaredHooks(given []*pb.LifecycleHook, group control.GroupName) ([]control.NewHook, error) {
	var hooks []control.NewHook
	for i, m := range given {
		field := "hooks[" + strconv.Itoa(i) + "]"
		id, err := localID(field+".name", m.GetName(), autoscaling.LifecycleHookResource(group.Namespace, group.ID, ""))
		if err != nil {
			return nil, err
		}
		if id == "" {
			return nil, autoscaling.FieldErrorf(field+".name", "is required: the hook's id")
		}
		hook := autoscaling.DefaultLifecycleHook()
		if err := readLifecycleHook(m, group, &hook); err != nil {
			return nil, autoscaling.Within(field, err)
		}
		hooks = append(hooks, control.NewHook{NewMeta: newMeta(id, m), Hook: hook})
	}
	return hooks, nil
}
