package command

import (
	"context"
	"errors"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// The change of a group or a configuration launches and terminates instances at once. So the steps that govern how a
// group acts are sent ahead of it. They are printed at their place in the plan, whose order programs may rely on.

// sendAhead takes those steps. A rule or a task that the server refuses may need the new group, and so keeps its place.
func (a *applier) sendAhead(ctx context.Context) error {
	movesInstances := func(s *step) bool {
		movesInstances := s.kind == resource.Groups || s.kind == resource.Configurations
		return s.current != nil && s.changes() && movesInstances
	}
	if a.Flags.DryRun || !slices.ContainsFunc(a.steps, movesInstances) {
		return nil
	}
	for _, kinds := range aheadKinds {
		for _, s := range a.steps {
			if !slices.Contains(kinds, s.kind) || !a.mayGoAhead(s) {
				continue
			}
			if err := a.takeAhead(ctx, s, slices.Contains(kinds, resource.Rules)); err != nil {
				return err
			}
		}
	}
	return nil
}

// takeAhead also leaves a hook at its place if only the changed group can run its job.
func (a *applier) takeAhead(ctx context.Context, s *step, mayNeedGroup bool) error {
	if err := a.takeJobGroups(ctx, s, true); err != nil {
		return err
	}
	switch err := a.take(ctx, s); {
	case err == nil, mayNeedGroup && slices.Contains(curableCodes, status.Code(err)):
	case s.kind == resource.Hooks && a.isCuredByOthers(s, err):
		s.setNextVersion(false)
		a.Note("warning: %s is set only after the change that lets its job run, and may miss instances", resource.NounAndName(s.name))
	default:
		return s.locate(err)
	}
	return nil
}

// aheadKinds are the rounds of sendAhead. Rules move instances too, so they follow the hooks.
var aheadKinds = [][]*resource.Kind{
	{resource.NotificationTargets, resource.MetricSources, resource.Hooks, resource.Notifications},
	{resource.Rules, resource.AlarmTasks, resource.ScheduledTasks},
}

// curableCodes are those of refusals that a later attempt of the same apply may not get.
var curableCodes = []codes.Code{codes.InvalidArgument, codes.NotFound, codes.FailedPrecondition, codes.AlreadyExists}

func (a *applier) mayGoAhead(s *step) bool {
	if rule, _ := s.current.(*pb.Rule); rule.GetWindow() != nil {
		return false // it gives up capacity at once, which the group's new min_size may be meant to keep
	}
	if s.document == nil {
		return true
	}
	group, _ := resource.SplitName(s.name)
	isInNewGroup := slices.ContainsFunc(a.steps, func(other *step) bool { return other.name == group && other.current == nil })
	task, isTask := s.document.Spec.(*pb.ScheduledTask)
	mayRunAtOnce := isTask && task.GetCron() == "" // the group's document would then undo it
	return s.changes() && !isInNewGroup && !mayRunAtOnce
}

// showTaken is for the steps after an error. It prints those that were sent ahead, and returns the others.
func (a *applier) showTaken(ctx context.Context, steps []*step) (rest []*step, err error) {
	for _, s := range steps {
		if s.isTaken {
			err = errors.Join(err, a.apply(ctx, s))
		} else {
			rest = append(rest, s)
		}
	}
	return rest, err
}
