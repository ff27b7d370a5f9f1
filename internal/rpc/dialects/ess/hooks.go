package ess

import (
	"cmp"
	"context"
	"strings"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func hookOperations() table {
	return table{
		"CreateLifecycleHook":            dialects.Op(createHook),
		"ModifyLifecycleHook":            dialects.Op(modifyHook),
		"DeleteLifecycleHook":            dialects.Op(deleteHook),
		"DescribeLifecycleHooks":         dialects.Op(describeHooks),
		"DescribeLifecycleActions":       dialects.Op(describeActions),
		"CompleteLifecycleAction":        dialects.Op(completeAction),
		"RecordLifecycleActionHeartbeat": dialects.Op(recordHeartbeat),
	}
}

var (
	transitions = dialects.Enum[pb.LifecycleHook_Transition]{"SCALE_OUT": pb.LifecycleHook_LAUNCHING, "SCALE_IN": pb.LifecycleHook_TERMINATING}
	results     = dialects.Enum[pb.LifecycleHook_Result]{
		"CONTINUE": pb.LifecycleHook_CONTINUE, "ABANDON": pb.LifecycleHook_ABANDON, "ROLLBACK": pb.LifecycleHook_ROLLBACK,
	}
)

type hookMembers struct {
	LifecycleHookName, LifecycleTransition, DefaultResult string
	HeartbeatTimeout                                      *int32
	NotificationMetadata                                  *string
	NotificationArn                                       *string `as:"spelling"`
}

// targetOf returns the notification target that the last part of an ARN names.
func targetOf(arn string) string {
	if arn == "" {
		return ""
	}
	return dialects.ID(arn[strings.LastIndexAny(arn, "/:")+1:])
}

func (in hookMembers) apply(c *call, h *pb.LifecycleHook) error {
	c.Remember(h, in)
	h.HeartbeatTimeout = cmp.Or(dialects.Duration(in.HeartbeatTimeout), h.HeartbeatTimeout)
	dialects.Set(&h.Metadata, in.NotificationMetadata)
	if in.NotificationArn != nil {
		h.NotificationTarget = targetOf(*in.NotificationArn)
	}
	return cmp.Or(setWord(&h.Transition, transitions, "LifecycleTransition", in.LifecycleTransition),
		setWord(&h.DefaultResult, results, "DefaultResult", in.DefaultResult))
}

func (in hookMembers) newHook(c *call) (*pb.LifecycleHook, error) {
	h := &pb.LifecycleHook{HeartbeatTimeout: &durationpb.Duration{Seconds: 600}, DefaultResult: pb.LifecycleHook_CONTINUE}
	if in.LifecycleTransition == "" {
		return h, dialects.Refuse("LifecycleTransition", "is required")
	}
	return h, in.apply(c, h)
}

// hookRef names a hook by its id, or else by its group; then the request has its name.
type hookRef struct{ LifecycleHookId, ScalingGroupId string }

func (r hookRef) id(ctx context.Context, c *call, name string) (string, error) {
	switch {
	case r.LifecycleHookId != "" && !dialects.Passes(groupID(hooks.name(c, r.LifecycleHookId)), r.ScalingGroupId):
		return "", hooks.notFound("in this group, LifecycleHookId", r.LifecycleHookId)
	case r.LifecycleHookId != "":
		return r.LifecycleHookId, nil
	case r.ScalingGroupId == "" || name == "":
		return "", dialects.Refuse("LifecycleHookId", "is required, or else ScalingGroupId and LifecycleHookName")
	}
	page, err := dialects.List(ctx, c, dialects.Query[*pb.LifecycleHook]{
		Parent: groups.name(c, r.ScalingGroupId), Keep: func(h *pb.LifecycleHook) bool { return c.NameOf(h) == name },
	})
	if len(page.Rows) == 0 {
		return "", cmp.Or[error](err, hooks.notFound("LifecycleHookName", name))
	}
	return idOf(page.Rows[0].Name), nil
}

func createHook(ctx context.Context, c *call, in struct {
	groupRef
	hookMembers
},
) (out hookRef, err error) {
	h, err := in.newHook(c)
	if err == nil {
		out.LifecycleHookId, err = createAs(ctx, c, hooks, groups.name(c, in.ScalingGroupId), in.LifecycleHookName, h)
	}
	return out, err
}

type hook struct {
	hookRef
	hookMembers
	LifecycleHookStatus string
}

func modifyHook(ctx context.Context, c *call, in hook) (none, error) {
	id, err := in.id(ctx, c, in.LifecycleHookName)
	if err = cmp.Or(err, only("LifecycleHookStatus", in.LifecycleHookStatus, "Active")); err != nil {
		return none{}, err
	}
	return modify(ctx, c, hooks, id, in.LifecycleHookName, func(h *pb.LifecycleHook) error { return in.apply(c, h) })
}

func deleteHook(ctx context.Context, c *call, in struct {
	hookRef
	LifecycleHookName string
},
) (none, error) {
	id, err := in.id(ctx, c, in.LifecycleHookName)
	if err != nil {
		return none{}, err
	}
	return none{}, dialects.Delete[*pb.LifecycleHook](ctx, c, hooks.name(c, id))
}

type hookList struct {
	paged
	LifecycleHooks []hook `item:"LifecycleHook"`
}

func describeHooks(ctx context.Context, c *call, in struct {
	paging
	ScalingGroupId, LifecycleHookName string
	LifecycleHookIds                  []string `in:"LifecycleHookId"`
},
) (hookList, error) {
	in.PageSize = cmp.Or(in.PageSize, 50)
	rows, page, err := describe(ctx, c, hooks, in.paging, in.LifecycleHookIds, dialects.Query[*pb.LifecycleHook]{
		Parent: within(c, in.ScalingGroupId), Keep: func(h *pb.LifecycleHook) bool { return dialects.Passes(c.NameOf(h), in.LifecycleHookName) },
	})
	return hookList{page, dialects.Map(rows, func(h *pb.LifecycleHook) hook { return hookOf(c, h) })}, err
}

func hookOf(c *call, h *pb.LifecycleHook) hook {
	out := hook{hookRef{idOf(h.Name), groupID(h.Name)}, hookMembers{
		LifecycleHookName: c.NameOf(h), LifecycleTransition: transitions.Word(h.Transition), DefaultResult: results.Word(h.DefaultResult),
		HeartbeatTimeout: dialects.Seconds(h.HeartbeatTimeout),
	}, "Active"}
	c.Recall(h, &out)
	if h.Metadata != "" {
		out.NotificationMetadata = &h.Metadata
	}
	if target := dialects.LastID(h.NotificationTarget); target == "" {
		out.NotificationArn = nil
	} else if out.NotificationArn == nil || targetOf(*out.NotificationArn) != target {
		out.NotificationArn = new("acs:mns:" + c.Region + ":" + dialects.Account + ":topic/" + target)
	}
	return out
}

type action struct {
	LifecycleHookId, LifecycleActionToken, LifecycleActionStatus, LifecycleActionResult string

	InstanceIds []string `item:"InstanceId"`
}

type actionList struct {
	NextToken              string
	MaxResults, TotalCount int32
	LifecycleActions       []action `item:"LifecycleAction"`
}

// describeActions lists the actions that wait. Each instance has its own.
func describeActions(ctx context.Context, c *call, in struct {
	ScalingActivityId                string `as:"required"`
	LifecycleActionStatus, NextToken string
	MaxResults                       int32
},
) (actionList, error) {
	if err := only("LifecycleActionStatus", in.LifecycleActionStatus, "Pending"); err != nil {
		return actionList{}, err
	}
	name, size := activities.name(c, in.ScalingActivityId), min(cmp.Or(in.MaxResults, defaultPageSize), maxPageSize)
	page, err := dialects.List(ctx, c, dialects.Query[*pb.LifecycleAction]{
		Parent: dialects.GroupOf(name), Filter: "activity = " + dialects.Quote(name), Size: size, Token: in.NextToken,
	})
	return actionList{page.Next, size, page.Total, dialects.Map(page.Rows, func(a *pb.LifecycleAction) action {
		return action{idOf(a.Hook), a.Token, "Pending", results.Word(a.DefaultResult), []string{idOf(a.Instance)}}
	})}, dialects.Unless(err, autoscaling.NotFound)
}

type actionRef struct {
	LifecycleHookId      string `in:"lifecycleHookId" as:"required"`
	LifecycleActionToken string `in:"lifecycleActionToken" as:"required"`
}

func (a actionRef) group(c *call) string { return dialects.GroupOf(hooks.name(c, a.LifecycleHookId)) }

const codeNoToken = "InvalidLifecycleActionToken.NotFound" //nolint:gosec // an error code

func completeAction(ctx context.Context, c *call, in struct {
	actionRef
	ClientToken, LifecycleActionResult string
},
) (none, error) {
	result, err := results.Parse("LifecycleActionResult", cmp.Or(in.LifecycleActionResult, "CONTINUE"))
	if err == nil {
		_, err = c.Hooks.CompleteLifecycleAction(ctx, &pb.CompleteLifecycleActionRequest{
			Parent: in.group(c), Token: in.LifecycleActionToken, Result: result,
		})
	}
	return none{}, withCode(err, autoscaling.NotFound, codeNoToken)
}

func recordHeartbeat(ctx context.Context, c *call, in struct {
	actionRef
	HeartbeatTimeout int64 `in:"heartbeatTimeout"`
},
) (none, error) {
	if in.HeartbeatTimeout != 0 {
		h, err := dialects.Get[*pb.LifecycleHook](ctx, c, hooks.name(c, in.LifecycleHookId))
		if err != nil {
			return none{}, err
		}
		if seconds := h.HeartbeatTimeout.GetSeconds(); in.HeartbeatTimeout != seconds {
			return none{}, dialects.Refuse("heartbeatTimeout", "must be absent or %d: a heartbeat extends the wait by the hook's timeout", seconds)
		}
	}
	request := &pb.RecordLifecycleActionHeartbeatRequest{Parent: in.group(c), Token: in.LifecycleActionToken}
	_, err := c.Hooks.RecordLifecycleActionHeartbeat(ctx, request)
	return none{}, withCode(err, autoscaling.NotFound, codeNoToken)
}
