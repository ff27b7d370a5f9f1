package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// applyCompose is apply for Compose files.
func applyCompose(ctx context.Context, c *call, in *composeFiles, flags *composeFlags) error {
	p, err := openProject(ctx, c, in, flags)
	if err != nil {
		return err
	}
	if c.command.Flags().Changed("prune") {
		c.Note("note: --prune has no effect on Compose files: omitted keys are always reset, and --remove-orphans deletes services")
	}
	if err := p.awaitDeletions(ctx); err != nil {
		return err
	}
	whole, err := p.prepare(ctx)
	if err != nil {
		return err
	}
	if c.Flags.DryRun {
		return p.showDryRun(ctx, whole)
	}
	var names []string
	for _, d := range whole.documents {
		names = append(names, documentName(d))
	}
	refreshes, err := newRollout(ctx, c, names...)
	if err != nil {
		return err
	}
	err = p.takeSteps(ctx, whole)
	if err := errors.Join(whole.showResults(), err); err != nil {
		return err
	}
	if err := p.deleteUnusedSecrets(ctx, "pruned"); err != nil {
		c.Note("warning: unused secrets stay until the next apply: %v", err)
	}
	refreshes.checkImages(ctx, whole.steps)
	return p.finish(ctx, refreshes)
}

// takeSteps carries out the plan.
func (p *project) takeSteps(ctx context.Context, whole *applier) error {
	if err := p.backups().reclaim(ctx, p.plan.Backup); err != nil {
		return err
	}
	if err := p.deleteOrphans(ctx, apply.First); err != nil {
		return err
	}
	if err := p.patch(ctx, p.plan.Reservations...); err != nil {
		return err
	}
	if err := newSequence(p, whole).run(ctx); err != nil {
		return err
	}
	return p.deleteOrphans(ctx, apply.Last)
}

func (p *project) patch(ctx context.Context, patches ...apply.Patch) (err error) {
	for _, patch := range patches {
		name := patch.Group.Name
		if len(patch.Paths) == 0 {
			_, err = resource.Groups.Create(ctx, p.conn, name, patch.Group)
		} else {
			_, err = resource.Groups.Update(ctx, p.conn, patch.Group, patch.Paths)
		}
		wasOvertaken := len(patch.Paths) == 0 && status.Code(err) == codes.AlreadyExists // by another apply
		if err != nil && !wasOvertaken {
			return fmt.Errorf("group %s: %w", resource.ShortName(name), err)
		}
	}
	return nil
}

// showDryRun prints what apply would do.
func (p *project) showDryRun(ctx context.Context, whole *applier) error {
	p.backups().showDryRun(p.plan.Backup)
	for _, service := range p.model.Services {
		if err := p.setSecrets(ctx, service); err != nil {
			return err
		}
		for _, s := range whole.steps {
			if serviceOf(s) != service.ID {
				continue
			}
			if err := p.applyStep(ctx, whole, s); err != nil {
				return err
			}
		}
		followsRestore := service.Once && !p.cluster.IsNew(service.ID) && len(p.plan.Backup.Restores) > 0
		if followsRestore || app.IsHeldBack(p.cluster.Groups[service.ID]) {
			p.report(resource.Groups, p.groupName(service.ID), "deployed again")
		}
	}
	if err := p.handOver(ctx, func(string) bool { return true }); err != nil {
		return err
	}
	if err := p.deleteOrphans(ctx, apply.First, apply.Last); err != nil {
		return err
	}
	return whole.showResults()
}

// applyService changes one service, and adds the results to whole. It compares again, since the services before it
// may have taken long.
func (p *project) applyService(ctx context.Context, whole *applier, t *apply.Turn) error {
	service := t.Service
	if err := p.setSecrets(ctx, service); err != nil {
		return err
	}
	if err := p.shrink(ctx, service); err != nil {
		return err
	}
	silent := *p.App // the first comparison has printed the warnings
	silent.Err = io.Discard
	a, err := p.compare(ctx, &call{App: &silent, command: p.command}, t)
	if err != nil {
		return err
	}
	if err := a.prepareDeploys(ctx); err != nil {
		return err
	}
	for _, s := range a.steps {
		if err := p.applyStep(ctx, whole, s); err != nil {
			return err
		}
	}
	if err := p.patch(ctx, t.Afterwards...); err != nil {
		return err
	}
	return p.deployAgain(ctx, service)
}

func (p *project) applyStep(ctx context.Context, whole *applier, s *step) error {
	if s.document == nil {
		return whole.delete(ctx, s)
	}
	result, what, err := whole.change(ctx, s)
	if s.current == nil && status.Code(err) == codes.AlreadyExists { // another apply runs
		var again *step
		again, err = whole.planDocument(ctx, s.document)
		if err == nil {
			result, what, err = whole.change(ctx, again)
		}
	}
	if err != nil {
		return atDocument(s.document, err)
	}
	wasCheckedInPart := result == nil || s.kind == resource.Configurations
	if p.Flags.DryRun && s.changes() && wasCheckedInPart {
		result = proto.Clone(s.document.Spec)
		resource.SetText(result, "name", s.name)
	}
	wasToChange := func(first *step) bool { return first.name == s.name && first.changes() }
	switch { // the reservations have done a part of a group's change
	case s.kind != resource.Groups:
	case p.cluster.IsNew(serviceOf(s)):
		what = "created"
	case slices.ContainsFunc(whole.steps, wasToChange):
		what = "updated"
	}
	return whole.show(ctx, s, masked(p.plan.Turn(serviceOf(s)).Service, result), what)
}

// deployAgain starts a refresh of a group that was rolled back or whose command had failed, unless another has started
// since the command began. So two commands that run together try once.
func (p *project) deployAgain(ctx context.Context, service *translate.Service) error {
	was := p.cluster.Groups[service.ID]
	if !app.IsHeldBack(was) {
		return nil
	}
	groups := pb.NewGroupServiceClient(p.conn)
	g, err := groups.GetGroup(ctx, &pb.GetGroupRequest{Name: was.Name})
	if err != nil || !app.IsHeldBack(g) || g.Refresh.GetId() != was.Refresh.GetId() {
		return err
	}
	_, err = groups.RefreshGroup(ctx, &pb.RefreshGroupRequest{Name: was.Name})
	switch {
	case client.Reason(err) == "NO_CHANGE":
		return nil
	case err != nil:
		return atDocument(p.documentOf(resource.Groups, service), err)
	}
	p.report(resource.Groups, was.Name, "deployed again")
	return nil
}
