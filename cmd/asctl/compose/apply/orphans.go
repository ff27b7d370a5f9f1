package apply

import (
	"slices"

	"github.com/asctl/as/cmd/asctl/compose/data"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/rpc/convert"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Orphan is a service of the project that the files no longer have.
type Orphan struct {
	ID       string
	Deletion Deletion
	// heirs has the ids of the services that need its volume, if it can serve visitors until the turn of one.
	heirs []string
}

// Deletion says when an orphan is deleted. Its volumes stay.
type Deletion int

const (
	// Never is for an apply without --remove-orphans.
	Never Deletion = iota
	// First is before the turn of a service that needs its volume.
	First
	// Last is when all services are ready, because their old versions may use it.
	Last
)

func (o Owner) isOrphan(g *pb.Group) bool {
	id := idOf(g)
	isActive := slices.ContainsFunc(o.Project.Services, func(s *translate.Service) bool { return s.ID == id })
	return !isActive && !slices.Contains(o.Project.Inactive, id) && o.Owns(g.Labels)
}

// OrphanWarnings returns a warning for each service that stays although the files no longer have it.
func (o Owner) OrphanWarnings(c *Cluster) []string { return o.orphanWarnings(c, routesOf) }

func (o Owner) orphanWarnings(c *Cluster, keptRoutes func(*pb.Group) []route) (warnings []string) {
	for _, g := range c.groups() {
		if !o.isOrphan(g) || g.State == pb.Group_DELETING {
			continue
		}
		command := resource.CommandOn(g.Name, "group delete", "--force", "--wait")
		if configuration := c.Configurations[idOf(g)]; configuration != nil {
			command += " && " + resource.CommandOn(configuration.Name, "configuration delete")
		}
		warning := "service " + idOf(g) + " is not in the files, and stays"
		if routes := keptRoutes(g); len(routes) > 0 {
			warning += "; it still gets the requests for " + hostnamesOf(routes)
		}
		warnings = append(warnings, warning+"; to delete it: "+command)
	}
	return warnings
}

// keptRoutes returns those that an orphan has after its handover.
func (p *planner) keptRoutes(g *pb.Group) []route {
	for _, o := range slices.Backward(p.Operations) {
		if o.Action == Reroute && o.Service == idOf(g) {
			return routesOf(o.Group)
		}
	}
	return routesOf(p.beforeTurns(g))
}

func (p *planner) planOrphans() {
	for _, g := range p.groups() {
		if !p.owner().isOrphan(g) {
			if p.Turn(idOf(g)) == nil {
				p.handOverFromBystander(g, false)
			}
			continue
		}
		o := &Orphan{ID: idOf(g)}
		p.Orphans = append(p.Orphans, o)
		if p.RemoveOrphans {
			o.Deletion = Last
			p.checkDeletion(g)
		}
		if g.State == pb.Group_DELETING {
			continue
		}
		p.planVolumeHandover(o, g)
		if o.Deletion == First {
			p.note("service %s is deleted first, since another one needs its volume", o.ID)
			continue
		}
		p.handOverFromBystander(g, true)
	}
	slices.SortStableFunc(p.Orphans, func(a, b *Orphan) int { return p.WorkersFirst(a.ID, b.ID) })
	uses := func(a, b *Orphan) bool { return RunsJobsIn(p.Hooks, p.groupName(a.ID), p.groupName(b.ID)) }
	p.Orphans = JobGroupsLast(p.Orphans, uses, uses)
	p.checkRenames()
	if !p.RemoveOrphans && len(p.Orphans) > 0 {
		p.note("--remove-orphans deletes the services that are not in the files, and keeps their volumes")
		p.Warnings = append(p.Warnings, p.owner().orphanWarnings(p.Cluster, p.keptRoutes)...)
	}
}

// checkDeletion refuses to delete a service that may be an orphan only by a slip, or whose tasks nothing would wait for.
func (p *planner) checkDeletion(g *pb.Group) {
	last := readRecord(g.Labels)
	lost := p.lostRoutes(g)
	reader := p.ruleThatReads(idOf(g))
	lacksFlag := len(p.Flags.Hostnames) == 0 && slices.ContainsFunc(lost, func(r route) bool { return r.isIn(last.hostnames) })
	mayHaveNamesake := p.project.WrittenName != "" && p.project.WrittenName != p.project.Name
	refuse := func(doubt string) {
		p.refuse("--remove-orphans would delete service %s: %s; if it should go, run %s",
			idOf(g), doubt, resource.CommandOn(g.Name, "group delete", "--force", "--wait"))
	}
	switch files := p.forgottenFiles(last); {
	case files != "":
		refuse("repeat " + files)
	case mayHaveNamesake && last.name == "":
		refuse("it may come from the files of another project")
	case lacksFlag:
		refuse("give " + hostnamesOf(lost) + " to another service with --hostname")
	case reader != "":
		refuse("the formula in " + reader + " names it, and would have no data, so change that")
	case HidesTasks(g):
		refuse("that cuts the tasks of its single-use instances, which have no busyCheck, so omit the flag until they have ended")
	case len(lost) > 0:
		p.warn("the host name %s goes with service %s", hostnamesOf(lost), idOf(g))
	}
}

// ruleThatReads names a rule of the files whose formula has an input of the group, or returns "".
func (p *planner) ruleThatReads(id string) string {
	for _, t := range p.Turns {
		for _, rule := range t.Rules {
			for _, input := range convert.InputsOf(rule.Spec) {
				if input.Group == id {
					return "rule " + rule.ID + " of service " + t.Name
				}
			}
		}
	}
	return ""
}

// planVolumeHandover looks for a service that cannot start while the orphan writes its volume.
func (p *planner) planVolumeHandover(o *Orphan, g *pb.Group) {
	written := data.Facts{GroupName: g.Name, Configuration: p.Configurations[o.ID], Volumes: p.Volumes}.Written()
	for _, t := range p.Turns {
		regained := p.factsOf(t).Regained(t.Configuration)
		gained := Union(t.gainedVolumes(), regained)
		for _, volume := range common(Union(data.Written(t.Configuration), regained), written) {
			orphanShares := slices.Contains(g.SharedVolumes, volume)
			heirShares := slices.Contains(t.Group.SharedVolumes, volume)
			areRivals := g.Exclusive && t.Group.Exclusive && !orphanShares && !heirShares
			mayBeRenamed := g.Exclusive && t.Group.Exclusive && slices.Contains(gained, volume)
			switch {
			case orphanShares && heirShares && !mayBeRenamed:
			case orphanShares && heirShares && !p.RemoveOrphans:
				p.warn("service %s writes volume %s beside service %s, which is not in the files, and under another host name; "+
					"for a rename, add --remove-orphans", t.Name, volume, o.ID)
			case p.RemoveOrphans:
				o.Deletion = First
				t.InheritsVolume = true
				if _, hasQuota := p.Namespace.GetQuotas()["groups"]; !hasQuota && len(g.Balancers) > 0 {
					o.heirs = append(o.heirs, t.ID)
				}
			case areRivals && slices.Contains(gained, volume):
				p.refuse("service %s needs volume %s of service %s, which is not in the files: add --remove-orphans, "+
					"which stops %[3]s first and keeps the volume", t.Name, volume, o.ID)
			}
		}
	}
}

// goesAtOnce reports whether the group is deleted before any other operation.
func (p *Plan) goesAtOnce(id string) bool {
	return slices.ContainsFunc(p.Orphans, func(o *Orphan) bool { return o.ID == id && o.Deletion == First && o.heirs == nil })
}

// Deleted returns the ids of the orphans that are deleted at one of the times.
func (p *Plan) Deleted(times ...Deletion) (ids []string) {
	for _, o := range p.Orphans {
		if slices.Contains(times, o.Deletion) {
			ids = append(ids, o.ID)
		}
	}
	return ids
}
