package changeset

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Step is what apply does to one resource.
type Step struct {
	Kind *resource.Kind
	Name string
	// Document is nil if the resource is pruned, and Current if it is created.
	Document *manifest.Document
	Current  proto.Message
	// Paths are the fields that an update changes.
	Paths []string
	// checked is the response to the step's dry run; nil if the server could not check it.
	checked proto.Message
	// IsTaken reports that the server has made the change, and has given the response.
	IsTaken  bool
	response proto.Message
}

// Locate adds to an error which step has caused it.
func (s *Step) Locate(err error) error {
	if s.Document == nil {
		return fmt.Errorf("prune %s: %w", resource.NounAndName(s.Name), err)
	}
	return AtDocument(s.Document, err)
}

// Changes reports whether the step creates, updates or deletes its resource.
func (s *Step) Changes() bool { return s.Document == nil || s.Current == nil || len(s.Paths) > 0 }

// outcome returns the resource as the step leaves it, or nil if it has no document.
func (s *Step) outcome() proto.Message {
	switch {
	case s.Document == nil:
		return nil
	case s.Current == nil:
		return s.Document.Spec
	}
	return s.Document.Merged(s.Current)
}

// hookOutcome is outcome for a hook, and nil for another kind.
func (s *Step) hookOutcome() *pb.LifecycleHook {
	if s.Kind != resource.Hooks {
		return nil
	}
	h, _ := s.outcome().(*pb.LifecycleHook)
	return h
}

// stepOf returns the step of the resource with the full name, or nil.
func (a *Applier) stepOf(name string) *Step { return a.byName[name] }

// DropSteps takes steps out of the plan.
func (a *Applier) DropSteps(drops func(*Step) bool) {
	a.Steps = slices.DeleteFunc(a.Steps, drops)
	a.byName = stepsByName(a.Steps)
}

func stepsByName(steps []*Step) map[string]*Step {
	byName := map[string]*Step{}
	for _, s := range steps {
		byName[s.Name] = s
	}
	return byName
}

// PrunedKinds are the kinds that --prune deletes.
var PrunedKinds = []*resource.Kind{resource.ScheduledTasks, resource.AlarmTasks, resource.Rules, resource.Hooks}

// Plan compares the documents with the server's resources, and sets the steps in the order to take them. It warns of what
// the documents leave as it is, and of what they undo.
func (a *Applier) Plan(ctx context.Context) error {
	described := map[string]bool{}
	a.hookDocuments = map[string][]*manifest.Document{}
	for _, d := range a.Documents {
		described[DocumentName(d)] = true
		if d.Kind.Name == resource.Hooks.Manifest {
			group, _ := resource.SplitName(DocumentName(d))
			a.hookDocuments[group] = append(a.hookDocuments[group], d)
		}
	}
	var last []*Step
	for _, d := range a.Documents {
		s, err := a.PlanDocument(ctx, d)
		if err != nil {
			return AtDocument(d, err)
		}
		a.Steps = append(a.Steps, s)
		if s.Kind != resource.Groups || s.Current == nil {
			continue
		}
		others, err := a.planGroup(ctx, s, described)
		if err != nil {
			return AtDocument(d, err)
		}
		for _, other := range others {
			// Tasks go before the rules change, and rules after the tasks that stay no longer name them.
			// A latency rule goes before its successor, since a group has only one.
			rule, _ := other.Current.(*pb.Rule)
			if other.Kind == resource.ScheduledTasks || other.Kind == resource.AlarmTasks || rule.GetLatency() != nil {
				a.Steps = append(a.Steps, other)
			} else {
				last = append(last, other)
			}
		}
	}
	a.Steps = append(a.Steps, last...)
	a.byName = stepsByName(a.Steps)
	return a.planNextVersions(ctx)
}

// PlanDocument compares one document with its resource.
func (a *Applier) PlanDocument(ctx context.Context, d *manifest.Document) (*Step, error) {
	s := &Step{Kind: resource.OfManifest(d.Kind.Name), Name: DocumentName(d), Document: d}
	current, err := s.Kind.Get(ctx, a.Conn, s.Name, pb.Consistency_CONSISTENCY_UNSPECIFIED)
	if status.Code(err) == codes.NotFound {
		return s, nil
	}
	if err != nil {
		return nil, err
	}
	if omitted := d.Omitted(current); a.Prune {
		d.Paths = append(d.Paths, omitted...)
	} else {
		a.warnOmitted(d, current, omitted)
	}
	s.Current, s.Paths = current, d.Changes(current)
	a.checkPaused(d, current)
	return s, a.checkHooks(ctx, d, s.Name)
}

func (a *Applier) warnOmitted(d *manifest.Document, current proto.Message, omitted []string) {
	if i := slices.Index(omitted, "configuration.version"); i >= 0 {
		c := current.(*pb.Group).Configuration
		a.Note("warning: %s: %s stays pinned to version %v; \"configuration: %s\" or --prune makes it follow the latest one",
			d.Position("configuration"), d, c.Version.AsInterface(), output.Last(c.Name))
		omitted = slices.Delete(omitted, i, i+1)
	}
	for i, path := range omitted {
		omitted[i] = manifest.CamelCase(path)
	}
	if len(omitted) > 0 {
		a.Note("warning: %s: %s keeps what the document omits: %s; --prune resets it", d.Position(""), d, strings.Join(omitted, ", "))
	}
}

// planGroup returns the steps that prune an existing group.
func (a *Applier) planGroup(ctx context.Context, group *Step, described map[string]bool) ([]*Step, error) {
	d := group.Document
	for _, h := range d.Spec.(*pb.Group).Hooks {
		described[group.Name+"/"+resource.Hooks.Collection+"/"+output.Last(h.Name)] = true
	}
	var others []*Step
	var names []string
	for _, k := range PrunedKinds {
		_, items, err := k.List(ctx, a.Conn, resource.Query{Parent: group.Name}, 0)
		if err != nil {
			return nil, err
		}
		if k == resource.ScheduledTasks {
			a.warnScheduledSizes(group, items)
		}
		for _, m := range items {
			if name := resource.NameOf(m); !described[name] {
				others, names = append(others, &Step{Kind: k, Name: name, Current: m}), append(names, resource.NounAndName(name))
			}
		}
	}
	if a.Prune || len(others) == 0 {
		return others, nil
	}
	a.Note("warning: %s: %s keeps what no document describes: %s; --prune deletes it", d.Position(""), d, strings.Join(names, ", "))
	return nil, nil
}

// warnScheduledSizes warns if the step changes a size that is as a scheduled task has set it.
func (a *Applier) warnScheduledSizes(group *Step, tasks []proto.Message) {
	have, want := group.Current.(*pb.Group), group.Document.Spec.(*pb.Group)
	for _, m := range tasks {
		t := m.(*pb.ScheduledTask)
		set := t.GetCapacity()
		if set == nil || t.GetLastRun().GetOutcome() != pb.ScheduledTask_Run_RUN {
			continue
		}
		var undone []string
		compare := func(path, name string, scheduled *int32, from, to int32) {
			if scheduled != nil && *scheduled == from && from != to && slices.Contains(group.Paths, path) {
				undone = append(undone, fmt.Sprintf("%s %d -> %d", name, from, to))
			}
		}
		compare("min_size", "minSize", set.MinSize, have.GetMinSize(), want.GetMinSize())
		compare("max_size", "maxSize", set.MaxSize, have.GetMaxSize(), want.GetMaxSize())
		if desired := have.GetDesiredCapacity(); slices.Contains(group.Paths, "desired_capacity") {
			compare("desired_capacity", "desiredCapacity", set.DesiredCapacity, desired, want.GetDesiredCapacity())
		} else if want.GetMaxSize() < desired && len(undone) > 0 {
			undone = append(undone, fmt.Sprintf("desiredCapacity %d -> %d", desired, want.GetMaxSize()))
		}
		if len(undone) > 0 {
			a.Note("warning: %s: %s undoes what scheduled task %s has set: %s; apply does not undo a window rule",
				group.Document.Position(""), group.Document, resource.ShortName(t.Name), strings.Join(undone, ", "))
		}
	}
}

// deployPaths returns the paths by which the step changes preDeploy or watch, makes a group exclusive, shares another
// volume or gives the first service name or busy check, and those they need.
func deployPaths(s *Step) []string {
	below := func(prefixes ...string) []string {
		return slices.DeleteFunc(slices.Clone(s.Paths), func(path string) bool {
			return !slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(path, prefix) })
		})
	}
	paths := below("rollout.pre_deploy", "rollout.watch")
	if len(paths) > 0 {
		paths = append(paths, below("rollout.on_change")...)
	}
	if slices.Contains(s.Paths, "exclusive") && s.Document.Spec.(*pb.Group).Exclusive {
		paths = append(paths, below("exclusive", "min_size", "max_size", "warm_pool", "maintenance")...)
	}
	if have, ok := s.Current.(*pb.Group); ok {
		want := s.Document.Spec.(*pb.Group)
		if len(apply.Union(have.SharedVolumes, want.SharedVolumes)) > len(have.SharedVolumes) {
			paths = append(paths, below("shared_volumes", "anti_affinity")...)
		}
		if have.BusyCheck == nil && want.BusyCheck != nil {
			paths = append(paths, below("busy_check")...)
			if have.GetWarmPool().GetSize() > 0 {
				paths = apply.Union(paths, below("warm_pool"))
			}
		}
		getsFirstName := len(have.ServiceNames) == 0 && slices.Contains(s.Paths, "service_names")
		isAsleep := resource.ScalesToZero(have) && have.GetDesiredCapacity() == 0 // the deploy must find it so, to wake it for a canary
		if getsFirstName && !isAsleep {
			paths = append(paths, below("service_names", "scale_to_zero")...)
		}
	}
	return paths
}
