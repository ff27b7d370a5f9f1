package changeset

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// The server accepts a hook's job only if its runner, the group in which it runs, exists and suits it. This file has what
// follows for an apply that creates or changes both.

func configurationOf(name string, g *pb.Group) string {
	namespace, _ := resource.SplitName(name)
	return manifest.FullName(g.GetConfiguration().GetName(), namespace+"/configurations/")
}

// hooksIn returns the hooks that a step sends, and the name of their group.
func (a *Applier) hooksIn(s *Step) (group string, hooks []*pb.LifecycleHook) {
	switch {
	case s.Document == nil:
	case s.Kind == resource.Hooks:
		group, _ = resource.SplitName(s.Name)
		return group, []*pb.LifecycleHook{s.outcome().(*pb.LifecycleHook)}
	case s.Kind == resource.Groups && s.Current == nil:
		return s.Name, a.request(s).(*pb.Group).Hooks
	}
	return "", nil
}

// jobGroupSteps returns the steps that create or change the other groups in which the step's hooks run.
func (a *Applier) jobGroupSteps(s *Step) (steps []*Step) {
	group, hooks := a.hooksIn(s)
	for _, h := range hooks {
		if runner := a.stepOf(resource.JobGroupOf(group, h)); runner != nil && runner.Name != group && runner.Changes() {
			steps = append(steps, runner)
		}
	}
	return steps
}

// takeJobGroups takes those steps before their place, after what they refer to. Until all hooks are sent, it only creates.
// The recursion ends, since check has refused a loop.
func (a *Applier) takeJobGroups(ctx context.Context, s *Step, onlyNew bool) error {
	isDue := func(s *Step) bool {
		if s == nil || s.IsTaken || a.Flags.DryRun {
			return false
		}
		mayUpdate := s.Changes() && !onlyNew
		return s.Current == nil || mayUpdate
	}
	for _, runner := range a.jobGroupSteps(s) {
		if !isDue(runner) {
			continue
		}
		if err := a.takeJobGroups(ctx, runner, onlyNew); err != nil {
			return err
		}
		for _, name := range append(references(runner.Document, a.request(runner)), runner.Name) {
			if needed := a.stepOf(name); isDue(needed) {
				if err := a.Take(ctx, needed); err != nil {
					return needed.Locate(err)
				}
			}
		}
	}
	return nil
}

// leadsTo reports whether a step needs the goal first, through the hooks of new groups.
func (a *Applier) leadsTo(s, goal *Step, seen map[*Step]bool) bool {
	seen[s] = true
	return slices.ContainsFunc(a.jobGroupSteps(s), func(runner *Step) bool {
		if runner == goal {
			return true
		}
		return !seen[runner] && a.leadsTo(runner, goal, seen)
	})
}

// changesRunner reports whether the steps create the group, or change what decides which jobs it can run.
func (a *Applier) changesRunner(name string) bool {
	s := a.stepOf(name)
	if s == nil || s.Current == nil {
		return s != nil
	}
	decides := func(path string) bool {
		return strings.HasPrefix(path, "configuration") || path == "exclusive" || path == "provider"
	}
	configuration := a.stepOf(configurationOf(name, s.outcome().(*pb.Group)))
	changesProvider := configuration != nil && slices.ContainsFunc(configuration.Paths, decides)
	return changesProvider || slices.ContainsFunc(s.Paths, decides)
}

// misfitHook returns the id of a hook if the server has found that its job and its runner do not suit each other, or else "".
func misfitHook(err error) string {
	if client.Reason(err) != "WRONG_STATE" {
		return ""
	}
	return refusingHook(err)
}

// refusingHook returns the id of the hook for whose job a request was refused, or "".
func refusingHook(err error) string { return client.Info(err).GetMetadata()["hook"] }

// IsCuredByOthers reports whether a step is refused only for the present state of a hook or a runner that the steps change.
func (a *Applier) IsCuredByOthers(s *Step, err error) bool {
	isOfRunner := s.Kind == resource.Groups || s.Kind == resource.Configurations
	if isOfRunner && s.Current != nil {
		id := misfitHook(err)
		return id != "" && slices.ContainsFunc(a.Steps, func(hook *Step) bool {
			return hook.Kind == resource.Hooks && hook.Changes() && output.Last(hook.Name) == id
		})
	}
	group, hooks := a.hooksIn(s)
	if s.Kind != resource.Hooks || len(hooks) == 0 {
		return false
	}
	runner := resource.JobGroupOf(group, hooks[0])
	if !a.changesRunner(runner) {
		return false
	}
	isMissing := client.Reason(err) == "DEPENDENCY_MISSING" && a.stepOf(runner).Current == nil && !a.stepOf(runner).IsTaken
	return isMissing || misfitHook(err) == output.Last(s.Name)
}

// checkTarget is for a hook whose dry run has not got beyond its job. It does nothing for another kind.
func (a *Applier) checkTarget(ctx context.Context, s *Step) error {
	h, _ := s.Document.Spec.(*pb.LifecycleHook)
	if h.GetNotificationTarget() == "" {
		return nil
	}
	target := references(s.Document, h)[0]
	if a.stepOf(target) != nil {
		return nil
	}
	_, err := resource.NotificationTargets.Get(ctx, a.Conn, target, pb.Consistency_CONSISTENCY_UNSPECIFIED)
	return UnlessWithheld(err)
}

// checkableHooks returns the hooks of a group's request without what other steps have to bring first.
func (a *Applier) checkableHooks(s *Step, g *pb.Group) (hooks []*pb.LifecycleHook) {
	if s.Current != nil {
		return nil
	}
	for _, h := range g.Hooks {
		h = proto.CloneOf(h)
		if a.stepOf(references(s.Document, h)[0]) != nil {
			h.NotificationTarget = ""
		}
		if a.changesRunner(resource.JobGroupOf(s.Name, h)) {
			h.JobGroup = ""
		}
		hooks = append(hooks, h)
	}
	return hooks
}

// checkHookJobs judges the jobs of a step by the runners that the steps leave behind, which no dry run of the server sees.
func (a *Applier) checkHookJobs(ctx context.Context, s *Step) error {
	if a.leadsTo(s, s, map[*Step]bool{}) {
		return fmt.Errorf("it is new, and so is a jobGroup whose own hooks need %s: add one of the hooks with a later apply",
			resource.NounAndName(s.Name))
	}
	group, hooks := a.hooksIn(s)
	if a.WithGroup[s.Name] || !s.Changes() {
		return nil
	}
	for _, h := range hooks {
		runner := resource.JobGroupOf(group, h)
		if h.Job == nil || !a.changesRunner(runner) {
			continue
		}
		id := output.Last(h.Name)
		if s.Kind == resource.Hooks {
			id = s.Document.Name
		}
		if err := manifest.CheckHookJob(h); err != nil {
			return fmt.Errorf("hook %s: %w", id, err)
		}
		if why := a.describeMisfit(ctx, h.Job, a.stepOf(runner), runner == group); why != "" {
			return app.Exit{Code: app.ExitConflict, Err: fmt.Errorf(
				"the job of hook %s cannot run: %s %s; `jobGroup` can name a group of containers or processes, also of size 0",
				id, resource.NounAndName(runner), why)}
		}
	}
	return nil
}

// describeMisfit returns why the group of the step cannot run the job, or "".
func (a *Applier) describeMisfit(ctx context.Context, job *pb.JobSpec, runner *Step, isOwn bool) string {
	g := runner.outcome().(*pb.Group)
	name := configurationOf(runner.Name, g)
	switch {
	case name == "" && isOwn:
		return ""
	case name == "":
		return "has no configuration"
	case g.HostGroup != nil:
		return "is a host group"
	case g.Exclusive && isOwn && !job.InInstance:
		return "is exclusive, and runs only a job with `inInstance: true` beside its instance"
	case g.Exclusive && !isOwn && !g.AllowJobs && g.GetMinSize() > 0:
		return "is exclusive, and has an instance"
	}
	configuration := a.stepOf(name)
	if configuration == nil || !job.InInstance {
		return ""
	}
	provider := configuration.outcome().(*pb.Configuration).Provider
	request := &pb.ListPoolsRequest{Parent: resource.NamespaceName(runner.Document.Namespace)}
	settings, err := pb.NewConfigurationServiceClient(a.Conn).ListPools(ctx, request)
	if err != nil || slices.Contains(settings.ContainerProviders, provider) { // the server has the last word
		return ""
	}
	return "has the provider " + provider + ", and `inInstance` needs one of type docker"
}
