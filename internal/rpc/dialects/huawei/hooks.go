package huawei

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func hookOperations() table {
	const all, waits = v1 + "scaling_lifecycle_hook/{scaling_group_id}", v1 + "scaling_instance_hook/{scaling_group_id}"
	const one = all + "/{lifecycle_hook_name}"
	return table{
		"POST" + all:                dialects.Op(createHook),
		"GET" + all + "/list":       dialects.Op(listHooks),
		"GET" + one:                 dialects.Op(getHook),
		"PUT" + one:                 dialects.Op(updateHook),
		"DELETE" + one:              dialects.Op(deleteHook),
		"GET" + waits + "/list":     dialects.Op(listWaits),
		"PUT" + waits + "/callback": dialects.Op(callBack),
	}
}

type (
	hookRef struct {
		ScalingGroupId    string
		LifecycleHookName string `as:"required"`
	}
	hookSettings struct {
		LifecycleHookType, DefaultResult string
		DefaultTimeout                   *int32
		NotificationTopicUrn             *string `as:"spelling"`
		NotificationMetadata             *string
	}
	hookRequest struct {
		hookRef
		hookSettings
	}
	hook struct {
		hookSettings
		LifecycleHookName, NotificationTopicName string
		CreateTime                               time.Time
	}
)

var (
	transitions = dialects.Enum[pb.LifecycleHook_Transition]{
		"INSTANCE_LAUNCHING": pb.LifecycleHook_LAUNCHING, "INSTANCE_TERMINATING": pb.LifecycleHook_TERMINATING,
	}
	results = dialects.Enum[pb.LifecycleHook_Result]{"CONTINUE": pb.LifecycleHook_CONTINUE, "ABANDON": pb.LifecycleHook_ABANDON}
)

// topicName returns the last part of urn:smn:REGION:PROJECT:NAME.
func topicName(urn string) string { return urn[strings.LastIndexByte(urn, ':')+1:] }

func (s hookSettings) apply(c *call, h *pb.LifecycleHook) error {
	transition, errType := transitions.Parse("lifecycle_hook_type", s.LifecycleHookType)
	result, errResult := results.Parse("default_result", s.DefaultResult)
	h.Transition, h.DefaultResult = cmp.Or(transition, h.Transition), cmp.Or(result, h.DefaultResult)
	h.HeartbeatTimeout = cmp.Or(dialects.Duration(s.DefaultTimeout), h.HeartbeatTimeout)
	dialects.Set(&h.Metadata, s.NotificationMetadata)
	if urn := s.NotificationTopicUrn; urn != nil {
		if h.NotificationTarget = ""; *urn != "" {
			h.NotificationTarget = dialects.ID(topicName(*urn))
		}
	}
	c.Remember(h, s)
	return cmp.Or(errType, errResult)
}

func describeHook(c *call, h *pb.LifecycleHook) hook {
	out := hook{LifecycleHookName: c.NameOf(h), CreateTime: dialects.Time(h.GetCreateTime()), hookSettings: hookSettings{
		LifecycleHookType: transitions.Word(h.GetTransition()), DefaultResult: results.Word(h.GetDefaultResult()),
		DefaultTimeout: dialects.Seconds(h.GetHeartbeatTimeout()), NotificationMetadata: new(h.GetMetadata()),
	}}
	if target := dialects.LastID(h.GetNotificationTarget()); target != "" {
		if c.Recall(h, &out); out.NotificationTopicUrn == nil || dialects.ID(topicName(*out.NotificationTopicUrn)) != target {
			out.NotificationTopicUrn = new("urn:smn:local:" + c.Region + ":" + target)
		}
		out.NotificationTopicName = topicName(*out.NotificationTopicUrn)
	}
	return out
}

func createHook(ctx context.Context, c *call, in hookRequest) (hook, error) {
	switch name := in.LifecycleHookName; {
	case name == "list" || strings.ContainsAny(name, "/?#%"):
		return hook{}, dialects.Refuse("lifecycle_hook_name", `is part of a path: it must not be "list" or contain / ? # %%`)
	case in.LifecycleHookType == "":
		return hook{}, dialects.Refuse("lifecycle_hook_type", "is required")
	}
	h := &pb.LifecycleHook{}
	if err := in.apply(c, h); err != nil {
		return hook{}, err
	}
	h, err := dialects.CreateNamed(ctx, c, c.Group(in.ScalingGroupId), in.LifecycleHookName, h)
	return describeHook(c, h), err
}

func (r hookRef) find(ctx context.Context, c *call) (*pb.LifecycleHook, error) {
	return dialects.Find[*pb.LifecycleHook](ctx, c, c.Group(r.ScalingGroupId), r.LifecycleHookName)
}

func getHook(ctx context.Context, c *call, in hookRef) (hook, error) {
	h, err := in.find(ctx, c)
	return describeHook(c, h), err
}

func updateHook(ctx context.Context, c *call, in hookRequest) (hook, error) {
	h, err := in.find(ctx, c)
	if err == nil {
		h, err = dialects.Update(ctx, c, h.GetName(), func(h *pb.LifecycleHook) error { return in.apply(c, h) })
	}
	return describeHook(c, h), err
}

func deleteHook(ctx context.Context, c *call, in hookRef) (none, error) {
	h, err := in.find(ctx, c)
	if err == nil {
		err = dialects.Delete[*pb.LifecycleHook](ctx, c, h.GetName())
	}
	return none{}, err
}

func listHooks(ctx context.Context, c *call, in groupRef) (out struct{ LifecycleHooks []hook }, err error) {
	hooks, err := dialects.All[*pb.LifecycleHook](ctx, c, c.Group(in.ScalingGroupId), "")
	out.LifecycleHooks = dialects.Map(hooks, func(h *pb.LifecycleHook) hook { return describeHook(c, h) })
	return out, err
}

type wait struct {
	LifecycleHookName, LifecycleActionKey, InstanceId, ScalingGroupId, LifecycleHookStatus, DefaultResult string
	Timeout                                                                                               time.Time
}

type waitList struct{ InstanceHangingInfo []wait }

func listWaits(ctx context.Context, c *call, in struct{ ScalingGroupId, InstanceId string }) (waitList, error) {
	page, err := dialects.List(ctx, c, dialects.Query[*pb.LifecycleAction]{
		Parent: c.Group(in.ScalingGroupId),
		Keep: func(a *pb.LifecycleAction) bool {
			return dialects.Passes(dialects.LastID(a.GetInstance()), in.InstanceId)
		},
	})
	if err != nil {
		return waitList{}, err
	}
	names, err := namesOf[*pb.LifecycleHook](ctx, c, page.Rows, (*pb.LifecycleAction).GetHook)
	return waitList{dialects.Map(page.Rows, func(a *pb.LifecycleAction) wait {
		return wait{
			LifecycleHookName: cmp.Or(names[a.GetHook()], dialects.LastID(a.GetHook())), LifecycleActionKey: a.GetToken(),
			InstanceId: dialects.LastID(a.GetInstance()), ScalingGroupId: groupID(a.GetInstance()), Timeout: dialects.Time(a.GetDeadline()),
			LifecycleHookStatus: cmp.Or(results.Word(a.GetResult()), "HANGING"), DefaultResult: results.Word(a.GetDefaultResult()),
		}
	})}, err
}

// callBack ends or extends a wait. As in the cloud, a key wins over the names of instance and hook.
func callBack(ctx context.Context, c *call, in struct {
	ScalingGroupId, LifecycleActionKey, InstanceId, LifecycleHookName, LifecycleActionResult string
},
) (_ none, err error) {
	r := &pb.CompleteLifecycleActionRequest{
		Parent: c.Group(in.ScalingGroupId), Token: in.LifecycleActionKey, Result: results[in.LifecycleActionResult],
	}
	if r.Token == "" {
		r.Instance, r.Hook = in.InstanceId, dialects.ID(in.LifecycleHookName)
	}
	switch {
	case r.Token == "" && (in.InstanceId == "" || in.LifecycleHookName == ""):
		err = dialects.Refuse("lifecycle_action_key", "is required, or else instance_id and lifecycle_hook_name")
	case in.LifecycleActionResult == "EXTEND":
		_, err = c.Hooks.RecordLifecycleActionHeartbeat(ctx, &pb.RecordLifecycleActionHeartbeatRequest{
			Parent: r.Parent, Token: r.Token, Instance: r.Instance, Hook: r.Hook,
		})
	case r.Result == pb.LifecycleHook_RESULT_UNSPECIFIED:
		err = dialects.Refuse("lifecycle_action_result", "must be CONTINUE, ABANDON or EXTEND")
	default:
		_, err = c.Hooks.CompleteLifecycleAction(ctx, r)
	}
	return none{}, err
}
