package command

import (
	"context"
	"slices"

	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/resource"
)

// orphansToDelete returns the services that --remove-orphans deletes at one of the times.
func (p *project) orphansToDelete(times ...apply.Deletion) (services []*translate.Service) {
	for _, id := range p.plan.Deleted(times...) {
		services = append(services, &translate.Service{Name: id, ID: id, At: p.model.Services[0].At})
	}
	return services
}

func (p *project) deleteOrphans(ctx context.Context, times ...apply.Deletion) error {
	deleting := *p
	if p.Flags.FormatGiven { // standard output is for the results
		deleting.call = &call{App: new(*p.App), command: p.command}
		deleting.Out = p.Err
	}
	for _, s := range p.orphansToDelete(times...) {
		p.noteContents(ctx, s)
		if err := deleting.deleteService(ctx, s, resource.Deletion{Force: true}); err != nil {
			return err
		}
	}
	return nil
}

// handOver takes those of the plan's handovers whose services are ready, and leaves the others in the plan.
func (p *project) handOver(ctx context.Context, isReady func(id string) bool) error {
	var waiting []apply.Handover
	for _, h := range p.plan.Handovers {
		if slices.ContainsFunc(h.Awaits, func(id string) bool { return !isReady(id) }) {
			waiting = append(waiting, h)
			continue
		}
		if err := p.patch(ctx, h.Patch); err != nil {
			return err
		}
		p.report(resource.Groups, h.Group.Name, "updated")
	}
	p.plan.Handovers = waiting
	return nil
}
