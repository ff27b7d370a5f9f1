package command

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
func (a *applier) planNextVersions(ctx context.Context) error {
	for _, s := range a.steps {
		if h, _ := s.outcome().(*pb.LifecycleHook); !resource.HasLaunchJob(h) {
			continue
		}
		had, _ := s.current.(*pb.LifecycleHook)
		isOfJob := func(path string) bool { return strings.HasPrefix(path, "job") || path == "transition" }
		if isSettled := had != nil && !had.NextVersion && !slices.ContainsFunc(s.paths, isOfJob); isSettled {
			continue
		}
		group, _ := resource.SplitName(s.name)
		deploys, err := a.changesVersion(ctx, group)
		if err != nil {
			return s.locate(err)
		}
		if deploys != had.GetNextVersion() {
			s.setNextVersion(deploys)
		}
	}
	return nil
}

// setNextVersion gives the step a document of its own, since a Compose project compares its documents several times.
func (s *step) setNextVersion(next bool) {
	h := proto.Clone(s.document.Spec).(*pb.LifecycleHook)
	h.NextVersion = next
	s.document = new(*s.document)
	s.document.Spec = h
	s.document.Paths = apply.Union(s.document.Paths, []string{"next_version"})
	if s.current != nil {
		s.paths = s.document.Changes(s.current)
	}
}

// changesVersion reports whether the group names a version, and the steps make it name another.
func (a *applier) changesVersion(ctx context.Context, group string) (bool, error) {
	s, err := a.stepOrCurrent(ctx, resource.Groups, group)
	if err != nil {
		return false, err
	}
	had, _ := s.current.(*pb.Group)
	if had.GetConfiguration().GetName() == "" {
		return false, nil
	}
	name := configurationOf(group, had)
	wanted := had
	if slices.ContainsFunc(s.paths, func(path string) bool { return strings.HasPrefix(path, "configuration") }) {
		wanted = s.outcome().(*pb.Group)
	} else if a.stepOf(name) == nil {
		return false, nil
	}
	if configurationOf(group, wanted) != name {
		return true, nil
	}
	configuration, err := a.stepOrCurrent(ctx, resource.Configurations, name)
	if err != nil {
		return true, unlessWithheld(err)
	}
	before, _ := configuration.current.(*pb.Configuration)
	after := &pb.Configuration{Version: before.GetVersion(), DefaultVersion: before.GetDefaultVersion()}
	if apply.MakesVersion(configuration.paths) {
		after.Version++
	}
	if slices.Contains(configuration.paths, "default_version") {
		after.DefaultVersion = configuration.outcome().(*pb.Configuration).DefaultVersion
	}
	return versionNamedBy(had, before) != versionNamedBy(wanted, after), nil
}

// stepOrCurrent returns the step of a resource, or else one that has only its present state.
func (a *applier) stepOrCurrent(ctx context.Context, k *resource.Kind, name string) (*step, error) {
	if s := a.stepOf(name); s != nil {
		return s, nil
	}
	current, err := k.Get(ctx, a.conn, name, pb.Consistency_CONSISTENCY_UNSPECIFIED)
	return &step{current: current}, err
}

func versionNamedBy(g *pb.Group, c *pb.Configuration) int32 {
	version := g.GetConfiguration().GetVersion()
	if version.GetStringValue() == "DEFAULT" {
		return c.GetDefaultVersion()
	}
	return cmp.Or(int32(version.GetNumberValue()), c.GetVersion())
}

// settleNextVersions follows the steps. A job still waits if an equal apply has brought the version first.
func (a *applier) settleNextVersions(ctx context.Context, steps []*step) error {
	for _, s := range steps {
		if h, _ := s.outcome().(*pb.LifecycleHook); !h.GetNextVersion() || a.Flags.DryRun {
			continue
		}
		m, err := s.kind.Get(ctx, a.conn, s.name, pb.Consistency_CONSISTENCY_UNSPECIFIED)
		if h, _ := m.(*pb.LifecycleHook); h.GetNextVersion() {
			_, err = s.kind.Update(ctx, a.conn, &pb.LifecycleHook{Name: s.name}, []string{"next_version"})
		}
		if err != nil && status.Code(err) != codes.NotFound {
			return s.locate(err)
		}
	}
	return nil
}

// sendPrune deletes the step's resource. Earlier versions keep a launch job, as they do when it changes.
func (a *applier) sendPrune(ctx context.Context, s *step) error {
	if had, _ := s.current.(*pb.LifecycleHook); !resource.HasLaunchJob(had) {
		_, err := s.kind.Delete(ctx, a.conn, s.name, resource.Deletion{})
		return err
	}
	group, _ := resource.SplitName(s.name)
	deploys, err := a.changesVersion(ctx, group)
	if err != nil {
		return err
	}
	request := &pb.DeleteLifecycleHookRequest{Name: s.name, KeepForRollback: true, BeforeDeploy: deploys}
	_, err = pb.NewLifecycleHookServiceClient(a.conn).DeleteLifecycleHook(ctx, request)
	return err
}
