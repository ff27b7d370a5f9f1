package v1

import (
	"context"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func (s lifecycleHookService) ListLifecycleActions(
	ctx context.Context, req *pb.ListLifecycleActionsRequest,
) (*pb.ListLifecycleActionsResponse, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	g, err := control.FindGroup(v.Reader, groupName(req.GetParent()))
	if err != nil {
		return nil, err
	}
	key := func(a assess.PendingAction) rpc.Key {
		return rpc.Key{Number: uint64(a.StartTime), Text: string(a.Token)}
	}
	page, err := rpc.List(req, rpc.Lister[assess.PendingAction, *pb.LifecycleAction]{
		Records: rpc.SortedByKey(assess.PendingActions(v.Reader, g.UID), key),
		Key:     key,
		Message: func(a assess.PendingAction) *pb.LifecycleAction { return lifecycleActionMessage(g, a) },
	})
	return &pb.ListLifecycleActionsResponse{LifecycleActions: page.Rows, NextPageToken: page.Next, TotalSize: page.Total}, err
}

// actionNames are the ids by which a request names actions.
type actionNames struct {
	group                    control.GroupName
	instance, hook, activity string
}

// readActionNames refuses instances that name the actions of others.
func readActionNames(ctx context.Context, req interface {
	GetParent() string
	GetToken() string
	GetInstance() string
	GetHook() string
	GetActivity() string
},
) (actionNames, error) {
	n := actionNames{group: groupName(req.GetParent())}
	var err error
	for _, reference := range []struct {
		field, given, collection string
		id                       *string
	}{
		{"instance", req.GetInstance(), "/instances/", &n.instance},
		{"hook", req.GetHook(), "/lifecycleHooks/", &n.hook},
		{"activity", req.GetActivity(), "/activities/", &n.activity},
	} {
		if *reference.id, err = localID(reference.field, reference.given, req.GetParent()+reference.collection); err != nil {
			return n, err
		}
	}
	id := autoscaling.InstanceID(n.instance)
	if req.GetToken() != "" {
		id, _ = autoscaling.InstanceOfToken(autoscaling.UID(req.GetToken()))
	}
	return n, rpc.CallOf(ctx).CheckInstance(id)
}

func (s lifecycleHookService) CompleteLifecycleAction(
	ctx context.Context, req *pb.CompleteLifecycleActionRequest,
) (*pb.CompleteLifecycleActionResponse, error) {
	w, err := s.completeLifecycleAction(ctx, req)
	if err != nil {
		return nil, err
	}
	return rpc.Mutate(ctx, s.server, w)
}

func (s lifecycleHookService) completeLifecycleAction(
	ctx context.Context, req *pb.CompleteLifecycleActionRequest,
) (w rpc.Write[*pb.CompleteLifecycleActionResponse], err error) {
	named, err := readActionNames(ctx, req)
	if err != nil {
		return w, err
	}
	show := func(tx *fsm.Tx, ended []assess.PendingAction) (*pb.CompleteLifecycleActionResponse, error) {
		return &pb.CompleteLifecycleActionResponse{LifecycleActions: lifecycleActions(tx, named.group, ended)}, nil
	}
	return write(req, s.operations.CompleteLifecycleAction, control.CompleteLifecycleActionRequest{
		Caller: caller(ctx, req), Group: named.group,
		Token: req.GetToken(), Instance: named.instance, Hook: named.hook, Activity: named.activity,
		Result: enumName[pb.LifecycleHook_Result, autoscaling.HookResult](req.GetResult()),
	}, answer[[]assess.PendingAction, *pb.CompleteLifecycleActionResponse]{
		of: show,
		again: func(tx *fsm.Tx, _ string) (*pb.CompleteLifecycleActionResponse, error) {
			ended, err := findActions(tx, named, false)
			if err != nil {
				return nil, err
			}
			return show(tx, ended)
		},
	}), nil
}

func (s lifecycleHookService) RecordLifecycleActionHeartbeat(
	ctx context.Context, req *pb.RecordLifecycleActionHeartbeatRequest,
) (*pb.RecordLifecycleActionHeartbeatResponse, error) {
	named, err := readActionNames(ctx, req)
	if err != nil {
		return nil, err
	}
	show := func(tx *fsm.Tx, waiting []assess.PendingAction) (*pb.RecordLifecycleActionHeartbeatResponse, error) {
		return &pb.RecordLifecycleActionHeartbeatResponse{LifecycleActions: lifecycleActions(tx, named.group, waiting)}, nil
	}
	return change(ctx, s.api, req, s.operations.RecordLifecycleActionHeartbeat, control.RecordLifecycleActionHeartbeatRequest{
		Caller: caller(ctx, req), Group: named.group,
		Token: req.GetToken(), Instance: named.instance, Hook: named.hook, Activity: named.activity,
	}, answer[[]assess.PendingAction, *pb.RecordLifecycleActionHeartbeatResponse]{
		of: show,
		again: func(tx *fsm.Tx, _ string) (*pb.RecordLifecycleActionHeartbeatResponse, error) {
			waiting, err := findActions(tx, named, true)
			if err != nil {
				return nil, err
			}
			return show(tx, waiting)
		},
	})
}

// findActions returns the actions of an activity as they are: those that wait, or those
// that ended. A repeated request gets them if its first response was too long to be kept.
func findActions(tx *fsm.Tx, named actionNames, waiting bool) ([]assess.PendingAction, error) {
	g, activity, err := control.FindActivity(tx.Reader, control.ChildName{
		Namespace: named.group.Namespace, Group: named.group.ID, ID: named.activity,
	})
	if err != nil {
		return nil, err
	}
	hook := named.hook
	if _, h, err := control.FindLifecycleHook(tx.Reader, control.ChildName{Namespace: g.Namespace, Group: g.ID, ID: hook}); err == nil {
		hook = h.ID
	}
	var found []assess.PendingAction
	for i := range tx.AllInstanceList(g.UID).From(0) {
		if i.Activity != activity.ID && i.Leaving != activity.ID && i.Moving != activity.ID {
			continue
		}
		for _, w := range i.Waits {
			if w.Hook == hook && w.Open() == waiting {
				found = append(found, assess.PendingAction{
					Instance: i.ID, Activity: activity.ID, Transition: transitionOf(activity, i), HookWait: w,
				})
			}
		}
	}
	return found, nil
}

// transitionOf returns the direction in which the activity moves the instance.
func transitionOf(a *autoscaling.Activity, i *autoscaling.Instance) autoscaling.Transition {
	if i.Leaving == a.ID {
		return autoscaling.TransitionTerminating
	}
	return autoscaling.TransitionLaunching
}

// lifecycleActions shows actions of a group that existed when the request came.
func lifecycleActions(tx *fsm.Tx, group control.GroupName, actions []assess.PendingAction) []*pb.LifecycleAction {
	g, err := control.FindGroup(tx.Reader, group)
	if err != nil { // its last instance ended with the action, and the group with it
		g = &autoscaling.Group{Meta: autoscaling.Meta{Namespace: group.Namespace, ID: group.ID}}
	}
	return convertAll(actions, func(a assess.PendingAction) *pb.LifecycleAction { return lifecycleActionMessage(g, a) })
}

// lifecycleActionMessage shows a hook's hold on an instance of the group.
func lifecycleActionMessage(g *autoscaling.Group, a assess.PendingAction) *pb.LifecycleAction {
	m := &pb.LifecycleAction{
		Token:            string(a.Token),
		Instance:         autoscaling.InstanceResource(g.Namespace, g.ID, a.Instance),
		Hook:             autoscaling.LifecycleHookResource(g.Namespace, g.ID, a.Hook),
		Transition:       hookTransition(a.Transition),
		StartTime:        timestamp(a.StartTime),
		Deadline:         timestamp(a.Deadline),
		LastDeadline:     timestamp(a.LastDeadline),
		HeartbeatTimeout: duration(a.HeartbeatTimeout),
		DefaultResult:    hookResult(a.DefaultResult),
		Metadata:         a.Metadata,
		Result:           hookResult(a.Result),
		EndTime:          timestamp(a.EndTime),
		EndedBy:          a.EndedBy,
		Job:              waitJobName(g, &a.HookWait),
	}
	if a.Activity != 0 {
		m.Activity = autoscaling.ActivityResource(g.Namespace, g.ID, a.Activity)
	}
	return m
}
