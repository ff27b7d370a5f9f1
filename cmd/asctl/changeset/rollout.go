package changeset

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Rollout finds the refreshes that changes of groups and configurations start. The response to a change of a configuration
// does not name them, so it compares the groups before and after.
type Rollout struct {
	*app.App
	// changed has the full names of the groups and configurations.
	changed    map[string]bool
	namespaces []string
	// before has the id of each group's newest refresh, by the group's uid.
	before map[string]int32
	// steps are those of an apply by name, or nil.
	steps map[string]*Step
}

// NewRollout is called before the resources are changed. Those that are neither groups nor configurations are ignored.
func NewRollout(ctx context.Context, c *app.App, names ...string) (*Rollout, error) {
	r := &Rollout{App: c, changed: map[string]bool{}, before: map[string]int32{}}
	for _, name := range names {
		namespace, id := resource.SplitName(name)
		if name != namespace+"/groups/"+id && name != namespace+"/configurations/"+id {
			continue
		}
		r.changed[name] = true
		if !slices.Contains(r.namespaces, namespace) {
			r.namespaces = append(r.namespaces, namespace)
		}
	}
	groups, err := r.Groups(ctx, hadRefresh)
	for _, g := range groups {
		r.before[g.Uid] = g.Refresh.Id
	}
	return r, err
}

// hadRefresh is the filter of the groups that have had a refresh.
const hadRefresh = "refresh.id > 0"

// Groups returns the groups that match the filter, if any, and that are changed or use a configuration that is.
func (r *Rollout) Groups(ctx context.Context, filter string) ([]*pb.Group, error) {
	conn, err := r.Connect()
	if err != nil || r.Flags.DryRun {
		return nil, err
	}
	var groups []*pb.Group
	for _, namespace := range r.namespaces {
		_, items, err := resource.Groups.List(ctx, conn, resource.Query{Parent: namespace, Filter: filter}, 0)
		switch status.Code(err) {
		case codes.OK:
		case codes.InvalidArgument, codes.NotFound, codes.PermissionDenied:
			continue // the server refuses the change, too, and says why
		default:
			return nil, err
		}
		for _, m := range items {
			g := m.(*pb.Group)
			configuration := manifest.FullName(g.GetConfiguration().GetName(), namespace+"/configurations/")
			if (g.Refresh != nil || filter == "") && (r.changed[g.Name] || r.changed[configuration]) {
				groups = append(groups, g)
			}
		}
	}
	return groups, nil
}

// Started reports whether the group's refresh began after NewRollout.
func (r *Rollout) Started(g *pb.Group) bool { return g.Refresh.Id != r.before[g.Uid] }

// Finish is called after the changes. It reports the refreshes that they started or, with --wait, waits for them. It also
// covers those that were running already, since the command may be a repetition. A version that is not rolled out is a
// warning or, with --wait, a failure. A failure does not end the wait for the other groups.
func (r *Rollout) Finish(ctx context.Context) error {
	groups, err := r.Groups(ctx, hadRefresh)
	if err != nil && !r.Flags.Wait {
		r.Note("warning: cannot tell whether a refresh has started: %v", err) // the changes were made
		return nil
	}
	if err != nil {
		return err
	}
	var failures []error
	for _, g := range groups {
		switch {
		case !r.Flags.Wait:
			r.report(g)
		case r.steps != nil && g.State == pb.Group_PAUSED && resource.RefreshRuns(g.Refresh):
			_, err := r.WaitUntilServing(ctx, g, app.Goal{Demand: pb.Readiness_VERSION, Applied: true})
			failures = append(failures, err)
			if app.ExitCode(err) == app.ExitUnavailable {
				return errors.Join(failures...)
			}
		case r.Started(g) || resource.RefreshRuns(g.Refresh):
			ended, err := r.WaitForRefresh(ctx, g, pb.Refresh_SUCCESSFUL)
			if err == nil {
				err = NotRolledOut(ended)
			}
			if failures = append(failures, err); app.ExitCode(err) > app.ExitError {
				return errors.Join(failures...)
			}
		default:
			failures = append(failures, NotRolledOut(g))
		}
	}
	return errors.Join(failures...)
}

// AwaitGroups waits until the groups serve, after their refreshes. updated has the responses to changes of groups. A failure
// does not end the wait for the other groups.
func (r *Rollout) AwaitGroups(ctx context.Context, updated map[string]*pb.Group) error {
	groups, err := r.Groups(ctx, "")
	if err != nil {
		return err
	}
	var failures []error
	for _, g := range groups {
		if response := updated[g.Name]; response != nil {
			g, err = r.WaitForGroup(ctx, response, r.goalOf(g))
		} else if r.changed[g.Name] || g.Configuration.GetVersion().GetNumberValue() == 0 { // else it is pinned
			g, err = r.WaitUntilServing(ctx, g, r.goalOf(g))
		} else {
			continue
		}
		if failures = append(failures, err); app.ExitCode(err) > app.ExitError {
			break
		}
		if n := g.GetCounts().GetOutdated(); err == nil && n > 0 && !resource.RefreshRuns(g.Refresh) {
			r.Note("warning: group %s has outdated instances (%d); to replace them: %s",
				resource.ShortName(g.Name), n, resource.CommandOn(g.Name, "group refresh"))
		}
	}
	if err := errors.Join(failures...); err != nil {
		return err
	}
	return r.AwaitCertificates(ctx, groups)
}

func (r *Rollout) report(g *pb.Group) {
	name, follow := app.RefreshName(g)+" ("+resource.RefreshVersions(g.Refresh)+")", resource.CommandOn(g.Name, "group get", "--wait")
	switch runs, held := resource.RefreshRuns(g.Refresh), NotRolledOut(g); {
	case runs && r.Started(g):
		r.Note("%s has started; to follow it: %s", name, follow)
	case runs:
		r.Note("%s is running; to follow it: %s", name, follow)
	case held != nil:
		r.Note("warning: %v", held)
	case r.Started(g):
		r.Note("%s ended %s", name, g.Refresh.State)
		r.NoteTrial(g)
	}
}

// NotRolledOut returns an error if the group's last refresh keeps it from launching the version that it names.
func NotRolledOut(g *pb.Group) error {
	if !slices.ContainsFunc(g.Conditions, func(c *pb.Condition) bool {
		return c.Type == string(autoscaling.ConditionNotRolledOut) && c.Status == pb.Condition_TRUE
	}) {
		return nil
	}
	f := g.Refresh
	ended := strings.TrimSuffix(fmt.Sprintf("refresh %d ended %s: %s", f.Id, f.State, f.Message), ": ")
	return fmt.Errorf("group %s launches %s, not the version that it names (%s)\n  %s\n  to try again: %s",
		resource.ShortName(g.Name), resource.VersionName(g.LaunchConfiguration), autoscaling.ConditionNotRolledOut, ended,
		resource.CommandOn(g.Name, "group refresh"))
}
