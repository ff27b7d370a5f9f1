package changeset

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// goalOf returns what the command asks of a group. A pause holds nothing back that a manifest with that pause asks for.
func (r *Rollout) goalOf(g *pb.Group) app.Goal {
	s := r.steps[g.Name]
	if s == nil {
		return app.Goal{}
	}
	spec := s.Document.Spec.(*pb.Group)
	goal := app.Goal{Applied: !spec.GetPaused()}
	if s.Current == nil || s.Document.ApplyDesired {
		goal.Size = spec.GetDesiredCapacity()
	}
	return goal
}

// awaitRules waits for a number for each rule that the manifests contain, or whose source they contain.
func (a *Applier) awaitRules(ctx context.Context) (failures error) {
	var names, namespaces []string
	for _, s := range a.Steps {
		switch {
		case s.Document == nil:
		case s.Kind == resource.Rules && len(resource.SourcesReadBy(s.Document.Spec)) > 0:
			names = append(names, s.Name)
		case s.Kind == resource.MetricSources:
			namespaces = apply.Union(namespaces, []string{resource.NamespaceName(s.Document.Namespace)})
		}
	}
	for _, namespace := range namespaces {
		isDescribed := func(source string) bool { return a.stepOf(namespace+"/metricSources/"+source) != nil }
		_, rules, err := resource.Rules.List(ctx, a.Conn, resource.Query{Parent: namespace + "/groups/-"}, 0)
		failures = errors.Join(failures, err)
		for _, rule := range rules {
			if slices.ContainsFunc(resource.SourcesReadBy(rule), isDescribed) {
				names = append(names, resource.NameOf(rule))
			}
		}
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		group, id := resource.SplitName(name)
		err := a.WaitForRule(ctx, group, id)
		if err != nil {
			failures = errors.Join(failures, fmt.Errorf("group %s is applied, but %w", resource.ShortName(group), err))
		}
		if app.ExitCode(err) == app.ExitUnavailable {
			break
		}
	}
	return failures
}
