package aws

import (
	"cmp"
	"context"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	hookDefaultTimeout = 3600 // seconds
	hookLongestWait    = 48 * 3600
)

var (
	hookTransitions = dialects.Enum[pb.LifecycleHook_Transition]{
		"autoscaling:EC2_INSTANCE_LAUNCHING": pb.LifecycleHook_LAUNCHING, "autoscaling:EC2_INSTANCE_TERMINATING": pb.LifecycleHook_TERMINATING,
	}
	hookResults = dialects.Enum[pb.LifecycleHook_Result]{"CONTINUE": pb.LifecycleHook_CONTINUE, "ABANDON": pb.LifecycleHook_ABANDON}
)

// hookSpecification is a hook in PutLifecycleHook, or in the request that creates its group.
type hookSpecification struct {
	LifecycleHookName                  string `as:"required"`
	LifecycleTransition, DefaultResult string
	NotificationMetadata               *string
	HeartbeatTimeout                   *int32  `as:"spelling"`
	NotificationTargetARN              *string `as:"spelling"`
	RoleARN                            *string `as:"kept"`
}

// hookTarget returns the id of the notification target that the ARN of a queue or topic names.
func hookTarget(arn *string) string {
	if arn == nil || *arn == "" {
		return ""
	}
	return dialects.ID((*arn)[strings.LastIndexAny(*arn, ":/")+1:])
}

// write changes what was sent, and nothing else.
func (s hookSpecification) write(c *call, h *pb.LifecycleHook) error {
	transition, transitionErr := hookTransitions.Parse("LifecycleTransition", s.LifecycleTransition)
	result, err := hookResults.Parse("DefaultResult", s.DefaultResult)
	h.Transition, h.DefaultResult = cmp.Or(transition, h.Transition), cmp.Or(result, h.DefaultResult)
	h.HeartbeatTimeout = cmp.Or(dialects.Duration(s.HeartbeatTimeout), h.HeartbeatTimeout)
	dialects.Set(&h.Metadata, s.NotificationMetadata)
	if s.NotificationTargetARN != nil {
		h.NotificationTarget = hookTarget(s.NotificationTargetARN)
	}
	c.Remember(h, s)
	if err = cmp.Or(transitionErr, err); err == nil && h.Transition == pb.LifecycleHook_TRANSITION_UNSPECIFIED {
		return dialects.Refuse("LifecycleTransition", "is required for a new hook")
	}
	return err
}

// hooksOfNewGroup returns Group.hooks.
func hooksOfNewGroup(c *call, list []hookSpecification) (hooks []*pb.LifecycleHook, err error) {
	for _, s := range list {
		h := &pb.LifecycleHook{Name: dialects.ID(s.LifecycleHookName)}
		if h.Name != s.LifecycleHookName {
			c.SetName(h, s.LifecycleHookName)
		}
		hooks, err = append(hooks, h), cmp.Or(err, s.write(c, h))
	}
	return hooks, err
}

func putHook(ctx context.Context, c *call, in struct {
	groupRequest
	hookSpecification
}) (emptyResult, error) {
	_, err := groupCall(ctx, c, in.groupRequest, func(group string) (*pb.LifecycleHook, error) {
		return dialects.Put(ctx, c, group, in.LifecycleHookName, func(h *pb.LifecycleHook) error { return in.write(c, h) })
	})
	return emptyResult{}, err
}

type hookDescription struct {
	groupRequest
	hookSpecification
	GlobalTimeout int32
}

func hookSpecificationOf(c *call, h *pb.LifecycleHook) (s hookSpecification) {
	c.Recall(h, &s)
	s.LifecycleHookName, s.LifecycleTransition = c.NameOf(h), hookTransitions.Word(h.GetTransition())
	s.DefaultResult = hookResults.Word(h.GetDefaultResult())
	if h.GetMetadata() != "" {
		s.NotificationMetadata = &h.Metadata
	}
	// Terraform would show a default that it has not sent as a difference.
	if s.HeartbeatTimeout != nil || h.GetHeartbeatTimeout().GetSeconds() != hookDefaultTimeout {
		s.HeartbeatTimeout = dialects.Seconds(h.GetHeartbeatTimeout())
	}
	switch target := dialects.LastID(h.GetNotificationTarget()); target {
	case "":
		s.NotificationTargetARN = nil
	case hookTarget(s.NotificationTargetARN):
	default:
		s.NotificationTargetARN = new(arn(c, "sns", target))
	}
	return s
}

func describeHooks(ctx context.Context, c *call, in struct {
	groupRequest
	LifecycleHookNames []string
}) (out struct{ LifecycleHooks []hookDescription }, _ error) {
	g, err := findGroup(ctx, c, in.AutoScalingGroupName)
	if err != nil {
		return out, err
	}
	hooks, err := dialects.All[*pb.LifecycleHook](ctx, c, g.GetName(), "")
	for _, h := range hooks {
		if selects(in.LifecycleHookNames, c.NameOf(h)) {
			longest := int32(min(100*h.GetHeartbeatTimeout().GetSeconds(), hookLongestWait))
			out.LifecycleHooks = append(out.LifecycleHooks, hookDescription{in.groupRequest, hookSpecificationOf(c, h), longest})
		}
	}
	return out, err
}

type hookReference struct {
	groupRequest
	LifecycleHookName string `as:"required"`
}

// deleteHook also ends the waits for the hook, as AWS does. The hook goes first, so a refused deletion abandons nothing and
// no new wait begins. If it is gone already, an earlier attempt may have left waits.
func deleteHook(ctx context.Context, c *call, in hookReference) (emptyResult, error) {
	_, err := groupCall(ctx, c, in.groupRequest, func(group string) (none, error) {
		_, err := deleteChild[*pb.LifecycleHook](ctx, c, in.groupRequest, in.LifecycleHookName)
		if dialects.Unless(err, autoscaling.NotFound) != nil {
			return none{}, err
		}
		return none{}, cmp.Or(endWaits(ctx, c, group, dialects.ID(in.LifecycleHookName)), err)
	})
	return emptyResult{}, err
}

// endWaits abandons the launches that wait for a hook, and continues the terminations.
func endWaits(ctx context.Context, c *call, group, hook string) error {
	actions, err := dialects.All[*pb.LifecycleAction](ctx, c, group, "")
	if err != nil {
		return err
	}
	for _, a := range actions {
		if dialects.LastID(a.GetHook()) != hook || a.GetEndTime() != nil {
			continue
		}
		result := pb.LifecycleHook_CONTINUE
		if a.GetTransition() == pb.LifecycleHook_LAUNCHING {
			result = pb.LifecycleHook_ABANDON
		}
		_, err := c.Hooks.CompleteLifecycleAction(ctx, &pb.CompleteLifecycleActionRequest{
			Parent: group, Token: a.GetToken(), Result: result,
			RequestId: "deleted-hook-" + a.GetToken(), // a second attempt finds other waits at the same positions
		})
		if err := dialects.Unless(err, autoscaling.NotFound, autoscaling.WrongState); err != nil { // it has ended meanwhile
			return err
		}
	}
	return nil
}

// hookAction selects a lifecycle action. A token needs no other name, so it wins.
type hookAction struct {
	hookReference
	LifecycleActionToken, InstanceId string
}

// report makes a native call about the action. It reads nothing, so the permission to report is enough.
func (a hookAction) report(c *call, do func(parent, instance, hook string) error) (emptyResult, error) {
	instance, hook, subject := a.InstanceId, dialects.ID(a.LifecycleHookName), "instance ID "+a.InstanceId
	if a.LifecycleActionToken != "" {
		instance, hook, subject = "", "", "token "+a.LifecycleActionToken
	} else if instance == "" {
		return emptyResult{}, dialects.Refuse("LifecycleActionToken or InstanceId", "is required")
	}
	err := do(c.Group(dialects.ID(a.AutoScalingGroupName)), instance, hook)
	if err != nil && dialects.Unless(err, autoscaling.NotFound, autoscaling.WrongState) == nil { // clients match these words
		err = dialects.Errorf(autoscaling.WrongState, "No active Lifecycle Action found with %.100s: %v", subject, dialects.AsError(err))
	}
	return emptyResult{}, err
}

func completeHookAction(ctx context.Context, c *call, in struct {
	hookAction
	LifecycleActionResult string `as:"required"`
}) (emptyResult, error) {
	return in.report(c, func(parent, instance, hook string) error {
		result, err := hookResults.Parse("LifecycleActionResult", in.LifecycleActionResult)
		if err == nil {
			_, err = c.Hooks.CompleteLifecycleAction(ctx, &pb.CompleteLifecycleActionRequest{
				Parent: parent, Token: in.LifecycleActionToken, Instance: instance, Hook: hook, Result: result,
			})
		}
		return err
	})
}

func recordHookHeartbeat(ctx context.Context, c *call, in hookAction) (emptyResult, error) {
	return in.report(c, func(parent, instance, hook string) error {
		_, err := c.Hooks.RecordLifecycleActionHeartbeat(ctx, &pb.RecordLifecycleActionHeartbeatRequest{
			Parent: parent, Token: in.LifecycleActionToken, Instance: instance, Hook: hook,
		})
		return err
	})
}
