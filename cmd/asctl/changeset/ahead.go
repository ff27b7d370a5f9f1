package changeset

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

// SendAhead takes those steps. A rule or a task that the server refuses may need the new group, and so keeps its place.
func (a *Applier) SendAhead(ctx context.Context) error {
	movesInstances := func(s *Step) bool {
		movesInstances := s.Kind == resource.Groups || s.Kind == resource.Configurations
		return s.Current != nil && s.Changes() && movesInstances
	}
	if a.Flags.DryRun || !slices.ContainsFunc(a.Steps, movesInstances) {
		return nil
	}
	for _, kinds := range aheadKinds {
		for _, s := range a.Steps {
			if !slices.Contains(kinds, s.Kind) || !a.mayGoAhead(s) {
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
func (a *Applier) takeAhead(ctx context.Context, s *Step, mayNeedGroup bool) error {
	if err := a.takeJobGroups(ctx, s, true); err != nil {
		return err
	}
	switch err := a.Take(ctx, s); {
	case err == nil, mayNeedGroup && slices.Contains(curableCodes, status.Code(err)):
	case a.getsReadiness(s, err):
	case s.Kind == resource.Hooks && a.IsCuredByOthers(s, err):
		s.setNextVersion(false)
		a.Note("warning: %s is set only after the change that lets its job run, and may miss instances", resource.NounAndName(s.Name))
	default:
		return s.Locate(err)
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

func (a *Applier) mayGoAhead(s *Step) bool {
	if rule, _ := s.Current.(*pb.Rule); rule.GetWindow() != nil {
		return false // it gives up capacity at once, which the group's new min_size may be meant to keep
	}
	if s.Document == nil {
		return true
	}
	group, _ := resource.SplitName(s.Name)
	parent := a.stepOf(group)
	isInNewGroup := parent != nil && parent.Current == nil
	task, isTask := s.Document.Spec.(*pb.ScheduledTask)
	mayRunAtOnce := isTask && task.GetCron() == "" // the group's document would then undo it
	return s.Changes() && !isInNewGroup && !mayRunAtOnce
}

// showTaken is for the steps after an error. It prints those that were sent ahead, and returns the others.
func (a *Applier) showTaken(ctx context.Context, steps []*Step) (rest []*Step, err error) {
	for _, s := range steps {
		if s.IsTaken {
			err = errors.Join(err, a.apply(ctx, s))
		} else {
			rest = append(rest, s)
		}
	}
	return rest, err
}
