package command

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

// step is what apply does to one resource.
type step struct {
	kind *resource.Kind
	name string
	// document is nil if the resource is pruned, and current if it is created.
	document *manifest.Document
	current  proto.Message
	// paths are the fields that an update changes.
	paths []string
	// checked is the response to the step's dry run; nil if the server could not check it.
	checked proto.Message
	// isTaken reports that the server has made the change, and has given the response.
	isTaken  bool
	response proto.Message
}

// locate adds to an error which step has caused it.
func (s *step) locate(err error) error {
	if s.document == nil {
		return fmt.Errorf("prune %s: %w", resource.NounAndName(s.name), err)
	}
	return atDocument(s.document, err)
}

func (s *step) changes() bool { return s.document == nil || s.current == nil || len(s.paths) > 0 }

// outcome returns the resource as the step leaves it, or nil if it has no document.
func (s *step) outcome() proto.Message {
	switch {
	case s.document == nil:
		return nil
	case s.current == nil:
		return s.document.Spec
	}
	return s.document.Merged(s.current)
}

// stepOf returns the step of the resource with the full name, or nil.
func (a *applier) stepOf(name string) *step {
	if n := slices.IndexFunc(a.steps, func(s *step) bool { return s.name == name }); n >= 0 {
		return a.steps[n]
	}
	return nil
}

// prunedKinds are the kinds that --prune deletes.
var prunedKinds = []*resource.Kind{resource.ScheduledTasks, resource.AlarmTasks, resource.Rules, resource.Hooks}

// addPrune adds the flag --prune.
func addPrune(c *call, prune *bool) {
	c.command.Flags().BoolVar(prune, "prune", false,
		"reset the fields that the manifests omit, and delete the other rules, tasks and hooks of their groups")
}

// plan compares the documents with the server's resources, and sets the steps in the order to take them. It warns of what
// the documents leave as it is, and of what they undo.
func (a *applier) plan(ctx context.Context) error {
	described := map[string]bool{}
	for _, d := range a.documents {
		described[documentName(d)] = true
	}
	var last []*step
	for _, d := range a.documents {
		s, err := a.planDocument(ctx, d)
		if err != nil {
			return atDocument(d, err)
		}
		a.steps = append(a.steps, s)
		if s.kind != resource.Groups || s.current == nil {
			continue
		}
		others, err := a.planGroup(ctx, s, described)
		if err != nil {
			return atDocument(d, err)
		}
		for _, other := range others {
			// Tasks go before the rules change, and rules after the tasks that stay no longer name them.
			// A latency rule goes before its successor, since a group has only one.
			rule, _ := other.current.(*pb.Rule)
			if other.kind == resource.ScheduledTasks || other.kind == resource.AlarmTasks || rule.GetLatency() != nil {
				a.steps = append(a.steps, other)
			} else {
				last = append(last, other)
			}
		}
	}
	a.steps = append(a.steps, last...)
	return a.planNextVersions(ctx)
}

func (a *applier) planDocument(ctx context.Context, d *manifest.Document) (*step, error) {
	s := &step{kind: resource.OfManifest(d.Kind.Name), name: documentName(d), document: d}
	current, err := s.kind.Get(ctx, a.conn, s.name, pb.Consistency_CONSISTENCY_UNSPECIFIED)
	if status.Code(err) == codes.NotFound {
		return s, nil
	}
	if err != nil {
		return nil, err
	}
	if omitted := d.Omitted(current); a.prune {
		d.Paths = append(d.Paths, omitted...)
	} else {
		a.warnOmitted(d, current, omitted)
	}
	s.current, s.paths = current, d.Changes(current)
	a.checkPaused(d, current)
	return s, a.checkHooks(ctx, d, s.name)
}

func (a *applier) warnOmitted(d *manifest.Document, current proto.Message, omitted []string) {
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
func (a *applier) planGroup(ctx context.Context, group *step, described map[string]bool) ([]*step, error) {
	d := group.document
	for _, h := range d.Spec.(*pb.Group).Hooks {
		described[group.name+"/"+resource.Hooks.Collection+"/"+output.Last(h.Name)] = true
	}
	var others []*step
	var names []string
	for _, k := range prunedKinds {
		_, items, err := k.List(ctx, a.conn, resource.Query{Parent: group.name}, 0)
		if err != nil {
			return nil, err
		}
		if k == resource.ScheduledTasks {
			a.warnScheduledSizes(group, items)
		}
		for _, m := range items {
			if name := resource.NameOf(m); !described[name] {
				others, names = append(others, &step{kind: k, name: name, current: m}), append(names, resource.NounAndName(name))
			}
		}
	}
	if a.prune || len(others) == 0 {
		return others, nil
	}
	a.Note("warning: %s: %s keeps what no document describes: %s; --prune deletes it", d.Position(""), d, strings.Join(names, ", "))
	return nil, nil
}

// warnScheduledSizes warns if the step changes a size that is as a scheduled task has set it.
func (a *applier) warnScheduledSizes(group *step, tasks []proto.Message) {
	have, want := group.current.(*pb.Group), group.document.Spec.(*pb.Group)
	for _, m := range tasks {
		t := m.(*pb.ScheduledTask)
		set := t.GetCapacity()
		if set == nil || t.GetLastRun().GetOutcome() != pb.ScheduledTask_Run_RUN {
			continue
		}
		var undone []string
		compare := func(path, name string, scheduled *int32, from, to int32) {
			if scheduled != nil && *scheduled == from && from != to && slices.Contains(group.paths, path) {
				undone = append(undone, fmt.Sprintf("%s %d -> %d", name, from, to))
			}
		}
		compare("min_size", "minSize", set.MinSize, have.GetMinSize(), want.GetMinSize())
		compare("max_size", "maxSize", set.MaxSize, have.GetMaxSize(), want.GetMaxSize())
		if desired := have.GetDesiredCapacity(); slices.Contains(group.paths, "desired_capacity") {
			compare("desired_capacity", "desiredCapacity", set.DesiredCapacity, desired, want.GetDesiredCapacity())
		} else if want.GetMaxSize() < desired && len(undone) > 0 {
			undone = append(undone, fmt.Sprintf("desiredCapacity %d -> %d", desired, want.GetMaxSize()))
		}
		if len(undone) > 0 {
			a.Note("warning: %s: %s undoes what scheduled task %s has set: %s; apply does not undo a window rule",
				group.document.Position(""), group.document, resource.ShortName(t.Name), strings.Join(undone, ", "))
		}
	}
}

// deployPaths returns the paths by which the step changes preDeploy or watch, makes a group exclusive, shares another
// volume or gives the first service name or busy check, and those they need.
func deployPaths(s *step) []string {
	below := func(prefixes ...string) []string {
		return slices.DeleteFunc(slices.Clone(s.paths), func(path string) bool {
			return !slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(path, prefix) })
		})
	}
	paths := below("rollout.pre_deploy", "rollout.watch")
	if len(paths) > 0 {
		paths = append(paths, below("rollout.on_change")...)
	}
	if slices.Contains(s.paths, "exclusive") && s.document.Spec.(*pb.Group).Exclusive {
		paths = append(paths, below("exclusive", "min_size", "max_size", "warm_pool", "maintenance")...)
	}
	if have, ok := s.current.(*pb.Group); ok {
		want := s.document.Spec.(*pb.Group)
		if len(apply.Union(have.SharedVolumes, want.SharedVolumes)) > len(have.SharedVolumes) {
			paths = append(paths, below("shared_volumes", "anti_affinity")...)
		}
		if have.BusyCheck == nil && want.BusyCheck != nil {
			paths = append(paths, below("busy_check")...)
			if have.GetWarmPool().GetSize() > 0 {
				paths = apply.Union(paths, below("warm_pool"))
			}
		}
		getsFirstName := len(have.ServiceNames) == 0 && slices.Contains(s.paths, "service_names")
		isAsleep := resource.ScalesToZero(have) && have.GetDesiredCapacity() == 0 // the deploy must find it so, to wake it for a canary
		if getsFirstName && !isAsleep {
			paths = append(paths, below("service_names", "scale_to_zero")...)
		}
	}
	return paths
}
