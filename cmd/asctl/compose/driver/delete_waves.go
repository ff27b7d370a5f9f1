package driver

import (
	"context"
	"errors"
	"slices"

	"github.com/asctl/as/cmd/asctl/changeset"
	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/compose/data"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// inWaves splits the services, given in their order of deletion, into waves. The services of a wave are deleted concurrently. A
// service starts a new wave if it has to outlast one in the current wave.
func (p *project) inWaves(order []*translate.Service) (waves [][]*translate.Service) {
	for _, s := range order {
		last := len(waves) - 1
		if last < 0 || slices.ContainsFunc(waves[last], func(other *translate.Service) bool { return p.outlasts(s, other) }) {
			waves = append(waves, nil)
			last++
		}
		waves[last] = append(waves[last], s)
	}
	return waves
}

// outlasts reports whether the other service may need s while it stops. Many files lack depends_on, so a service with volumes
// outlasts all before it.
func (p *project) outlasts(s, other *translate.Service) bool {
	isDependency := slices.ContainsFunc(other.DependsOn, func(d translate.Dependency) bool { return d.ID == s.ID })
	isJobGroup := apply.RunsJobsIn(p.cluster.Hooks, p.groupName(other.ID), p.groupName(s.ID))
	servesTasks := p.cluster.WorkersFirst(other.ID, s.ID) < 0
	hasData := len(data.Mounts(p.cluster.Configurations[s.ID])) > 0
	return isDependency || isJobGroup || servesTasks || hasData
}

// deleteTogether deletes the groups of a wave and their configurations, and waits until they are gone. If the server refuses a
// deletion, it requests no more, and waits for those that have started.
func (p *project) deleteTogether(ctx context.Context, wave []*translate.Service, how resource.Deletion) error {
	var finishes []func() error
	var refusal error
	for _, s := range wave {
		finish, err := p.startDeletion(ctx, s, how)
		if err != nil {
			refusal = err
			break
		}
		finishes = append(finishes, finish)
	}
	for n, finish := range finishes {
		err := finish()
		if err == nil || changeset.IsGoneOrGoing(err) {
			err = p.deleteRest(ctx, wave[n], how)
		}
		if err != nil {
			for _, s := range wave[n+1 : len(finishes)] {
				p.Done(resource.Groups.Noun, p.groupName(s.ID), "deleting")
			}
			return errors.Join(err, refusal)
		}
	}
	return refusal
}

// startDeletion requests the deletion of a service's group, unless one is running. finish prints the result.
func (p *project) startDeletion(ctx context.Context, s *translate.Service, how resource.Deletion) (finish func() error, _ error) {
	nothing := func() error { return nil }
	if p.cluster.Groups[s.ID].GetState() == pb.Group_DELETING && !how.SkipHooks {
		return nothing, nil
	}
	finish, err := changeset.StartDeletion(ctx, p.patientWith(s.ID), p.documentOf(resource.Groups, s), how)
	switch {
	case p.Flags.DryRun && client.Reason(err) == "IN_USE": // as a jobGroup, which checkDeletions has judged
		return func() error {
			p.Done(resource.Groups.Noun, p.groupName(s.ID), "deleted")
			return nil
		}, nil
	case changeset.IsGoneOrGoing(err):
		return nothing, nil
	}
	return finish, err
}

// deleteRest waits until the service's group is gone, whoever deletes it, and deletes its configuration.
func (p *project) deleteRest(ctx context.Context, s *translate.Service, how resource.Deletion) error {
	if !p.Flags.DryRun {
		a := changeset.Applier{App: p.patientWith(s.ID), Conn: p.conn}
		if err := a.AwaitDeletion(ctx, p.groupName(s.ID)); err != nil {
			return changeset.AtDocument(p.documentOf(resource.Groups, s), err)
		}
	}
	configuration := p.documentOf(resource.Configurations, s)
	if !p.owner().OwnsConfiguration(&p.cluster, s.ID) {
		return nil
	}
	if p.Flags.DryRun { // the server would refuse, since the group is still there
		p.Done(resource.Configurations.Noun, changeset.DocumentName(configuration), "deleted")
		return nil
	}
	finish, err := changeset.StartDeletion(ctx, p.App, configuration, how)
	if err != nil {
		return err
	}
	return finish()
}
