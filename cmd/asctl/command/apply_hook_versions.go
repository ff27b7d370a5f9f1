package command

import (
	"context"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/app"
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
	s := a.stepOf(group)
	if s == nil {
		current, err := resource.Groups.Get(ctx, a.conn, group, pb.Consistency_CONSISTENCY_UNSPECIFIED)
		if err != nil {
			return false, err
		}
		s = &step{current: current}
	}
	had, _ := s.current.(*pb.Group)
	if had.GetConfiguration().GetName() == "" {
		return false, nil
	}
	if slices.ContainsFunc(s.paths, func(path string) bool { return strings.HasPrefix(path, "configuration") }) {
		return true, nil
	}
	version := had.Configuration.Version
	followsLatest := version.GetNumberValue() == 0 && version.GetStringValue() != "DEFAULT"
	configuration := a.stepOf(configurationOf(group, had))
	return followsLatest && configuration != nil && apply.MakesVersion(configuration.paths), nil
}

// settleNextVersions follows the steps. A job still waits if the version has stayed, as when a group is pinned to the one
// that it had, or if an equal apply has brought the version first.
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

// keepForRollback precedes a prune. If a launch job goes with a deploy, or after one has failed, next_version lets the
// earlier versions keep it.
func (a *applier) keepForRollback(ctx context.Context, s *step) error {
	had, _ := s.current.(*pb.LifecycleHook)
	if !resource.HasLaunchJob(had) {
		return nil
	}
	group, _ := resource.SplitName(s.name)
	deploys, err := a.changesVersion(ctx, group)
	if err != nil {
		return err
	}
	g, err := pb.NewGroupServiceClient(a.conn).GetGroup(ctx, &pb.GetGroupRequest{Name: group})
	keeps := deploys || app.IsRolledBack(g)
	if err != nil || keeps == had.NextVersion {
		return err
	}
	_, err = s.kind.Update(ctx, a.conn, &pb.LifecycleHook{Name: s.name, NextVersion: keeps}, []string{"next_version"})
	switch status.Code(err) {
	case codes.NotFound:
	case codes.PermissionDenied, codes.FailedPrecondition:
		a.Note("warning: a rollback starts the old version without %s: %s", resource.NounAndName(s.name), status.Convert(err).Message())
	default:
		return err
	}
	return nil
}
