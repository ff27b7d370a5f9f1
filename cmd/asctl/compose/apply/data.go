package apply

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/asctl/as/cmd/asctl/compose/data"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// decideData makes the service exclusive or not.
func (p *planner) decideData(t *Turn) data.Decision {
	if p.Deploys(t.Service) {
		t.KeepDataDirectory(true)
	}
	d := data.Decide(p.project, t.Service, p.factsOf(t))
	t.SetExclusive(d.Exclusive)
	if d.UntilReady {
		ordinary := &pb.Group{Name: p.groupName(t.ID), ReplaceUnknown: t.Group.ReplaceUnknown}
		p.addPatch(Adjust, Patch{ordinary, []string{"exclusive", "replace_unknown"}}, t.ID)
	}
	for _, text := range d.Notes {
		p.note("%s: %s", t.Name, text)
	}
	for _, text := range d.Warnings {
		p.warn("service %s: %s", t.Name, text)
	}
	for _, text := range d.Refusals {
		p.refuse("service %s: %s", t.Name, text)
	}
	for _, text := range d.EmptyStarts {
		p.refuseEmptyStart(t, text)
	}
	p.checkExternalVolumes(t)
	return d
}

func (p *planner) factsOf(t *Turn) data.Facts {
	f := data.Facts{
		GroupName: p.groupName(t.ID), Group: t.had, Configuration: t.ran, Image: p.image(t.ID),
		FormerImage: p.FormerImages[t.ID], Volumes: p.Volumes,
		Running: t.Reveal(cmp.Or(p.Launched[t.ID], t.ran), p.SecretID),
	}
	for _, h := range p.Volumes.GetUnreachableHosts() {
		f.SilentHosts = append(f.SilentHosts, path.Base(h.Name))
	}
	if t.had.GetCounts().GetInService() > 0 {
		f.Serves = t.had.Counts.GetOutdated() == 0 && !p.Unsettled[t.ID]
		f.SilentHosts = common(f.SilentHosts, p.Placement[t.ID])
	}
	return f
}

func (p *planner) warnOfUnclaimedVolumes() {
	var fresh, staying []string
	for _, t := range p.Turns {
		if t.IsNew() {
			fresh = append(fresh, p.groupName(t.ID))
		}
	}
	for id, g := range p.Groups {
		if !p.IsNew(id) && !p.owner().isOrphan(g) {
			staying = append(staying, g.Name)
		}
	}
	p.Warnings = append(p.Warnings, data.Unclaimed(p.project, p.Volumes.GetVolumes(), fresh, staying)...)
}

// checkImages names the new images that no host can run, or whose facts are unknown.
func (p *planner) checkImages() {
	hosts := p.hosts()
	var unknown []string
	var reason string
	for _, t := range p.Turns {
		facts := p.Images[t.ID]
		mayRun := func(h *pb.Host) bool { return h.Architecture == "" || h.Architecture == facts.Architecture }
		switch {
		case facts == nil, t.ran.GetImage() == t.Configuration.Image:
		case facts.UnknownReason != "":
			unknown = append(unknown, t.Name)
			reason = facts.UnknownReason
		case facts.Architecture != "" && len(hosts) > 0 && !slices.ContainsFunc(hosts, mayRun):
			p.warn("service %s: its image is for %s, and no host has that architecture", t.Name, facts.Architecture)
		}
	}
	if len(unknown) > 0 {
		p.note("not checked: VOLUME and EXPOSE in the images of %s: %s", strings.Join(unknown, ", "), reason)
	}
}
