package changeset

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/convert"
	"github.com/asctl/as/internal/simulate"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// DryRun is a connection on which every change is a dry run.
type DryRun struct{ grpc.ClientConnInterface }

// Invoke implements grpc.ClientConnInterface.
func (c DryRun) Invoke(ctx context.Context, method string, args, reply any, options ...grpc.CallOption) error {
	m := args.(proto.Message).ProtoReflect()
	m.Set(m.Descriptor().Fields().ByName("validate_only"), protoreflect.ValueOfBool(true))
	return c.ClientConnInterface.Invoke(ctx, method, args, reply, options...)
}

// Check makes a dry run of each step, and returns the errors of all. The server sees each step alone, so an error that an
// earlier step may cure does not count.
func (a *Applier) Check(ctx context.Context) []error {
	var failures []error
	earlier := newEarlierChanges()
	for _, s := range a.Steps {
		if s.Document != nil {
			err := cmp.Or(a.checkKept(s), a.checkHookJobs(ctx, s))
			if err == nil && s.Changes() {
				err = a.checkStep(ctx, s, earlier)
			}
			if err != nil {
				failures = append(failures, AtDocument(s.Document, err))
			}
			if ctx.Err() != nil || app.ExitCode(err) == app.ExitUnavailable {
				break
			}
		}
		if s.Changes() {
			earlier.add(s)
		}
	}
	return failures
}

// NoteUnchecked names the resources that a dry run lets pass, although the server may refuse them in the apply.
func (a *Applier) NoteUnchecked() {
	var names []string
	for _, s := range a.Steps {
		if s.Document != nil && s.Changes() && s.checked == nil {
			names = append(names, resource.NounAndName(s.Name))
		}
	}
	if a.Flags.DryRun && names != nil {
		a.Note("note: not fully checked, since other changes must come first: %s", strings.Join(names, ", "))
	}
}

// checkKept returns an error if the step's document names a rule that is pruned.
func (a *Applier) checkKept(s *Step) error {
	if !a.Prune {
		return nil
	}
	for _, name := range references(s.Document, s.Document.Spec) {
		if other := a.stepOf(name); other != nil && other.Document == nil {
			return fmt.Errorf("no document describes %s, so --prune would delete it", resource.NounAndName(name))
		}
	}
	return nil
}

func (a *Applier) checkStep(ctx context.Context, s *Step, earlier *earlierChanges) error {
	d, spec := s.Document, a.request(s)
	group, _ := resource.SplitName(s.Name)
	if parent := earlier.steps[group]; d.Kind.InGroup && parent != nil && parent.Current == nil {
		return a.checkLocally(ctx, s)
	}
	if a.BeforeCheck != nil {
		a.BeforeCheck(spec)
	}
	var err error
	if s.checked, err = send(ctx, DryRun{a.Conn}, s, spec, s.Paths); err == nil {
		return nil
	}
	s.checked = nil
	awaitsSecret := client.Reason(err) == "DEPENDENCY_MISSING" && a.AwaitsSecret != nil && a.AwaitsSecret(spec)
	if awaitsSecret || a.IsCuredByOthers(s, err) || a.getsReadiness(s, err) {
		return a.checkTarget(ctx, s)
	}
	waits := func(name string) bool { return earlier.steps[name] != nil }
	refusal := slices.Contains([]codes.Code{codes.InvalidArgument, codes.NotFound, codes.FailedPrecondition}, status.Code(err))
	needed := references(d, spec)
	g, isGroup := spec.(*pb.Group)
	if isGroup && s.Current != nil && g.GetConfiguration().GetName() == "" {
		needed = append(needed, references(d, s.Current)...)
	}
	// A task limits the kinds of the rule that it names, and a configuration limits targets above 100.
	r, isRule := spec.(*pb.Rule)
	freed := isRule && (s.Current != nil && earlier.prunesIn[group] || r.GetTargetTracking().GetTarget() > 100 && len(earlier.steps) > 0)
	if r.GetLatency() != nil { // it depends on the group's balancers and its other rules
		freed = freed || waits(group) || earlier.changesIn[group]
	}
	freed = freed || readsProvider(spec) && (waits(group) || earlier.changesProvider)
	needsJobGroup := isGroup && len(a.jobGroupSteps(s)) > 0
	freed = freed || needsJobGroup
	if !refusal || !freed && !slices.ContainsFunc(needed, waits) {
		return err
	}
	return a.checkRest(ctx, s, spec)
}

// checkRest checks a step without what it waits for.
func (a *Applier) checkRest(ctx context.Context, s *Step, spec proto.Message) (err error) {
	if h, isHook := spec.(*pb.LifecycleHook); isHook && h.Job != nil {
		h.NotificationTarget = "" // which it waits for
		_, err = send(ctx, DryRun{a.Conn}, s, h, s.Paths)
		return err
	}
	g, isGroup := spec.(*pb.Group)
	if !isGroup {
		return a.checkLocally(ctx, s)
	}
	g.Configuration, g.DesiredCapacity, g.Hooks = nil, nil, a.checkableHooks(s, g)
	paths := append(slices.DeleteFunc(slices.Clone(s.Paths), func(path string) bool {
		dropsCheck := g.BusyCheck == nil && strings.HasPrefix(path, "busy_check") // old instances keep it only in a deploy
		return dropsCheck || path == "desired_capacity" || path == "configuration.name" || path == "configuration.version"
	}), "configuration")
	_, err = send(ctx, DryRun{a.Conn}, s, g, paths)
	return err
}

// checkLocally makes those checks of a rule or a task that need no dry run on the server.
func (a *Applier) checkLocally(ctx context.Context, s *Step) error {
	if err := a.checkProviderMetrics(ctx, s); err != nil {
		return err
	}
	err := AddToCandidate(&simulate.Candidate{}, s.Document)
	if refusal, ok := errors.AsType[*autoscaling.Error](err); ok && (refusal.Field == "rule" || refusal.Field == "rules") {
		return nil
	}
	return err
}

// references returns the full names of the resources that a resource refers to.
func references(d *manifest.Document, spec proto.Message) []string {
	namespace := resource.NamespaceName(d.Namespace)
	targets, rules := namespace+"/notificationTargets/", namespace+"/groups/"+d.Group+"/rules/"
	var names []string
	add := func(prefix string, ids ...string) {
		for _, id := range ids {
			names = append(names, manifest.FullName(id, prefix))
		}
	}
	switch m := spec.(type) {
	case *pb.LifecycleHook:
		add(targets, m.NotificationTarget)
	case *pb.Notification:
		add(targets, m.Target)
	case *pb.AlarmTask:
		add(rules, m.Rules...)
	case *pb.ScheduledTask:
		add(rules, m.GetRule())
	case *pb.Group:
		add(namespace+"/configurations/", m.GetConfiguration().GetName())
		for _, h := range m.Hooks {
			add(targets, h.NotificationTarget)
		}
	}
	add(namespace+"/metricSources/", resource.SourcesReadBy(spec)...)
	add(namespace+"/groups/", groupsReadBy(spec)...)
	return names
}

// groupsReadBy returns the ids of the groups that the formula of a rule or an alarm names.
func groupsReadBy(spec proto.Message) (ids []string) {
	for _, input := range convert.InputsOf(spec) {
		if input.Group != "" {
			ids = append(ids, input.Group)
		}
	}
	return ids
}
