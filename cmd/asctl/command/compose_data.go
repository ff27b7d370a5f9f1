package command

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/compose/data"
	"github.com/asctl/as/cmd/asctl/compose/translate"
)

// Package data decides about each service twice: before the first change, and when the service is ready. Only then is
// it known which volumes its image declares.

// serviceData is the first decision about a service.
type serviceData struct {
	data.Decision
	facts data.Facts
}

// decideData makes the groups of the model exclusive or not, and prints the warnings.
func (p *project) decideData(ctx context.Context) error {
	facts, err := p.readFacts(ctx)
	if err != nil {
		return err
	}
	p.data = map[string]*serviceData{}
	var failures []error
	for _, s := range p.model.Services {
		d := data.Decide(p.model, s, facts[s.ID])
		p.data[s.ID] = &serviceData{Decision: d, facts: facts[s.ID]}
		s.SetExclusive(d.Exclusive)
		p.warnOfData(s, d.Warnings)
		for _, refusal := range d.Refusals {
			failures = append(failures, app.Exit{Code: app.ExitConflict, Err: fmt.Errorf("service %s: %s", s.Name, refusal)})
		}
	}
	p.warnOfUnclaimed()
	return errors.Join(failures...)
}

func (p *project) warnOfData(s *translate.Service, warnings []data.Warning) {
	for _, w := range warnings {
		p.Note("warning: service %s: %s", s.Name, w.Text)
	}
}

func (p *project) warnOfUnclaimed() {
	var fresh, staying []string
	for _, s := range p.model.Services {
		if p.isNew(s.ID) {
			fresh = append(fresh, p.groupName(s.ID))
		}
	}
	for id, g := range p.groups {
		if !p.isNew(id) && !p.isRemoved(id) {
			staying = append(staying, g.Name)
		}
	}
	volumes := p.data[p.model.Services[0].ID].facts.Volumes.GetVolumes()
	for _, warning := range data.Unclaimed(p.model, volumes, fresh, staying) {
		p.Note("warning: %s", warning)
	}
}

// settleData decides again about the services that are ready.
func (p *project) settleData(ctx context.Context, ready []*translate.Service) error {
	if len(ready) == 0 || ctx.Err() != nil {
		return nil //nolint:nilerr // the caller reports the interruption
	}
	now, err := newProject(ctx, p.call, p.model)
	if err != nil {
		return err
	}
	facts, err := now.readFacts(ctx)
	if err != nil {
		return err
	}
	var failures []error
	for _, s := range ready {
		failures = append(failures, p.settleService(ctx, s, facts[s.ID]))
	}
	return errors.Join(failures...)
}

func (p *project) settleService(ctx context.Context, s *translate.Service, f data.Facts) error {
	first := p.data[s.ID]
	d := data.Decide(p.model, s, f)
	if s.Overlap == translate.OverlapWithoutData && d.Exclusive != f.Group.GetExclusive() {
		s.SetExclusive(d.Exclusive)
		if err := p.updateExclusive(ctx, s); err != nil {
			return fmt.Errorf("service %s: %w", s.Name, err)
		}
	}
	notes, lost := data.Outcome(p.model, s, first.facts, f)
	for _, note := range notes {
		p.Note("%s: %s", s.Name, note)
	}
	wasSaid := func(w data.Warning) bool {
		return slices.ContainsFunc(first.Warnings, func(said data.Warning) bool { return said.Path == w.Path })
	}
	p.warnOfData(s, slices.DeleteFunc(append(lost, d.Warnings...), wasSaid))
	return nil
}

// noteUnseenImage says what an apply cannot know about a service for which it does not wait.
func (p *project) noteUnseenImage(s *translate.Service) {
	d := p.data[s.ID]
	mayLoseData := s.Overlap == translate.OverlapWithoutData && !d.Exclusive
	if mayLoseData && d.facts.Configuration.GetImage() != s.Configuration.Image {
		p.Note("note: service %s: if its new image declares a VOLUME without a mount, that data goes with the container; "+
			"--wait or the next apply checks it", s.Name)
	}
}
