package command

import (
	"context"
	"errors"
	"io"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/client"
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
		c.Note("note: --prune has no effect on Compose files: omitted keys are always reset, and services never deleted")
	}
	if err := p.awaitDeletions(ctx); err != nil {
		return err
	}
	defer p.noteRemovedServices() // also after an error, which may be about what they still have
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
	if err := p.reserveNames(ctx); err != nil {
		return err
	}
	turns := newSequence(p, whole)
	err = turns.run(ctx)
	err = errors.Join(err, p.settleData(ctx, turns.ready()))
	if err := errors.Join(whole.showResults(), err); err != nil {
		return err
	}
	if err := p.deleteUnusedSecrets(ctx, "pruned"); err != nil {
		c.Note("warning: unused secrets stay until the next apply: %v", err)
	}
	refreshes.checkImages(ctx, whole.steps)
	return p.finish(ctx, refreshes)
}

// report says what was done to a resource that is not among the results of an output format.
func (p *project) report(k *resource.Kind, name, what string) {
	if p.Flags.FormatGiven {
		p.Note("%s/%s %s", k.Noun, resource.ShortName(name), what)
		return
	}
	p.Done(k.Noun, name, what)
}

// showDryRun prints what apply would do.
func (p *project) showDryRun(ctx context.Context, whole *applier) error {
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
		if app.IsHeldBack(p.groups[service.ID]) {
			p.report(resource.Groups, p.groupName(service.ID), "deployed again")
		}
	}
	p.noteNoFirewall(ctx)
	return whole.showResults()
}

// applyService changes one service, and adds the results to whole. It plans again, since the services before it may
// have taken long.
func (p *project) applyService(ctx context.Context, whole *applier, service *translate.Service) error {
	if err := p.setSecrets(ctx, service); err != nil {
		return err
	}
	if err := p.shrink(ctx, service); err != nil {
		return err
	}
	silent := *p.App // the first plan has printed the warnings
	silent.Err = io.Discard
	a, err := p.plan(ctx, &call{App: &silent, command: p.command}, service)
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
	switch { // reserveNames has done a part of a group's change
	case s.kind != resource.Groups:
	case p.isNew(serviceOf(s)):
		what = "created"
	case slices.ContainsFunc(whole.steps, wasToChange):
		what = "updated"
	}
	return whole.show(ctx, s, masked(p.service(serviceOf(s)), result), what)
}

// deployAgain starts a refresh of a group that was rolled back or whose command had failed, unless another has started
// since the command began. So two commands that run together try once.
func (p *project) deployAgain(ctx context.Context, service *translate.Service) error {
	was := p.groups[service.ID]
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
