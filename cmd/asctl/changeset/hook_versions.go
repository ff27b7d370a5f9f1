package changeset

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// A hook is sent before the version that brings its script. With next_version, the present version keeps the launch job
// that it had, so a rollback works. The field is true only between those two requests.

// planNextVersions sets next_version in the steps of launch jobs. It clears one that an interrupted apply has left.
func (a *Applier) planNextVersions(ctx context.Context) error {
	for _, s := range a.Steps {
		if !resource.HasLaunchJob(s.hookOutcome()) {
			continue
		}
		had, _ := s.Current.(*pb.LifecycleHook)
		isOfJob := func(path string) bool { return strings.HasPrefix(path, "job") || path == "transition" }
		if isSettled := had != nil && !had.NextVersion && !slices.ContainsFunc(s.Paths, isOfJob); isSettled {
			continue
		}
		group, _ := resource.SplitName(s.Name)
		deploys, err := a.changesVersion(ctx, group)
		if err != nil {
			return s.Locate(err)
		}
		if deploys != had.GetNextVersion() {
			s.setNextVersion(deploys)
		}
	}
	return nil
}

// setNextVersion gives the step a document of its own, since a Compose project compares its documents several times.
func (s *Step) setNextVersion(next bool) {
	h := proto.Clone(s.Document.Spec).(*pb.LifecycleHook)
	h.NextVersion = next
	s.Document = new(*s.Document)
	s.Document.Spec = h
	s.Document.Paths = apply.Union(s.Document.Paths, []string{"next_version"})
	if s.Current != nil {
		s.Paths = s.Document.Changes(s.Current)
	}
}

// changesVersion reports whether the group names a version, and the steps make it name another.
func (a *Applier) changesVersion(ctx context.Context, group string) (bool, error) {
	s, err := a.stepOrCurrent(ctx, resource.Groups, group)
	if err != nil {
		return false, err
	}
	had, _ := s.Current.(*pb.Group)
	if had.GetConfiguration().GetName() == "" {
		return false, nil
	}
	name := configurationOf(group, had)
	wanted := had
	if slices.ContainsFunc(s.Paths, func(path string) bool { return strings.HasPrefix(path, "configuration") }) {
		wanted = s.outcome().(*pb.Group)
	} else if a.stepOf(name) == nil {
		return false, nil
	}
	if configurationOf(group, wanted) != name {
		return true, nil
	}
	configuration, err := a.stepOrCurrent(ctx, resource.Configurations, name)
	if err != nil {
		return true, UnlessWithheld(err)
	}
	before, _ := configuration.Current.(*pb.Configuration)
	after := &pb.Configuration{Version: before.GetVersion(), DefaultVersion: before.GetDefaultVersion()}
	if apply.MakesVersion(configuration.Paths) {
		after.Version++
	}
	if slices.Contains(configuration.Paths, "default_version") {
		after.DefaultVersion = configuration.outcome().(*pb.Configuration).DefaultVersion
	}
	return versionNamedBy(had, before) != versionNamedBy(wanted, after), nil
}

// stepOrCurrent returns the step of a resource, or else one that has only its present state.
func (a *Applier) stepOrCurrent(ctx context.Context, k *resource.Kind, name string) (*Step, error) {
	if s := a.stepOf(name); s != nil {
		return s, nil
	}
	current, err := k.Get(ctx, a.Conn, name, pb.Consistency_CONSISTENCY_UNSPECIFIED)
	return &Step{Current: current}, err
}

func versionNamedBy(g *pb.Group, c *pb.Configuration) int32 {
	version := g.GetConfiguration().GetVersion()
	if version.GetStringValue() == "DEFAULT" {
		return c.GetDefaultVersion()
	}
	return cmp.Or(int32(version.GetNumberValue()), c.GetVersion())
}

// SettleNextVersions follows the steps. A job still waits if an equal apply has brought the version first.
func (a *Applier) SettleNextVersions(ctx context.Context, steps []*Step) error {
	for _, s := range steps {
		if !s.hookOutcome().GetNextVersion() || a.Flags.DryRun {
			continue
		}
		m, err := s.Kind.Get(ctx, a.Conn, s.Name, pb.Consistency_CONSISTENCY_UNSPECIFIED)
		if h, _ := m.(*pb.LifecycleHook); h.GetNextVersion() {
			_, err = s.Kind.Update(ctx, a.Conn, &pb.LifecycleHook{Name: s.Name}, []string{"next_version"})
		}
		if err != nil && status.Code(err) != codes.NotFound {
			return s.Locate(err)
		}
	}
	return nil
}

// sendPrune deletes the step's resource. Earlier versions keep a launch job, as they do when it changes.
func (a *Applier) sendPrune(ctx context.Context, s *Step) error {
	if had, _ := s.Current.(*pb.LifecycleHook); !resource.HasLaunchJob(had) {
		_, err := s.Kind.Delete(ctx, a.Conn, s.Name, resource.Deletion{})
		return err
	}
	group, _ := resource.SplitName(s.Name)
	deploys, err := a.changesVersion(ctx, group)
	if err != nil {
		return err
	}
	request := &pb.DeleteLifecycleHookRequest{Name: s.Name, KeepForRollback: true, BeforeDeploy: deploys}
	_, err = pb.NewLifecycleHookServiceClient(a.Conn).DeleteLifecycleHook(ctx, request)
	return err
}
