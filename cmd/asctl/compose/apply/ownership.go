package apply

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/asctl/as/cmd/asctl/compose/data"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Owner tells a project's resources from the others of its namespace. With -n or -p, two projects can get the same
// name, so the key name of their files counts, too.
type Owner struct {
	Project *translate.Project
	// RenameFrom is an earlier value of that key, or "".
	RenameFrom string
}

// Owns reports whether the labels are those of a resource of the project.
func (o Owner) Owns(l map[string]string) bool {
	names := []string{"", o.RenameFrom, cmp.Or(o.Project.WrittenName, o.Project.Name)}
	return l[translate.ProjectLabel] == o.Project.Name && slices.Contains(names, labels(l).get(nameLabel))
}

// OwnsConfiguration also counts the configuration of a group that was given the label by hand.
func (o Owner) OwnsConfiguration(c *Cluster, id string) bool {
	g := c.Groups[id]
	isAdopted := o.Owns(g.GetLabels()) && path.Base(g.GetConfiguration().GetName()) == id
	return isAdopted || o.Owns(c.Configurations[id].GetLabels())
}

func (p *planner) owner() Owner { return Owner{p.project, p.RenameFrom} }

// isOwn reports whether a group of any namespace is of the project.
func (p *planner) isOwn(g *pb.Group) bool { return p.Groups[idOf(g)] == g && p.owner().Owns(g.Labels) }

// checkOwnership refuses to change groups and configurations that have the ids of services, but another origin.
func (p *planner) checkOwnership() {
	for _, s := range p.project.Services {
		g := p.Groups[s.ID]
		c := p.Configurations[s.ID]
		switch {
		case g != nil && !p.isOwn(g):
			p.refuseForeign("group", g.Name, g.Labels)
		case c != nil && !p.owner().OwnsConfiguration(p.Cluster, s.ID):
			p.refuseForeign("configuration", c.Name, c.Labels)
		}
	}
}

// checkRename is for a project that is said to be renamed, but would start anew, and so without its data.
func (p *planner) checkRename() {
	if p.RenameFrom == "" || slices.ContainsFunc(p.groups(), p.isOwn) {
		return
	}
	var places []string
	for _, g := range p.Elsewhere {
		project := g.Labels[translate.ProjectLabel]
		if cmp.Or(labels(g.Labels).get(nameLabel), project) == p.RenameFrom {
			places = Union(places, []string{"-p " + project + " -n " + resource.NamespaceIn(g.Name)})
		}
	}
	if len(places) == 0 {
		p.warn("--rename-from has no effect: namespace %s has no project %q", p.project.Namespace, p.RenameFrom)
		return
	}
	p.refuse("project %s is in another namespace, and --rename-from moves no data: to keep it there, add %s",
		p.RenameFrom, strings.Join(places, ", or "))
}

func (p *planner) refuseForeign(noun, name string, l labels) {
	what := fmt.Sprintf("%s %s exists in namespace %s", noun, path.Base(name), p.project.Namespace)
	switch other := l[translate.ProjectLabel]; other {
	case "":
		p.refuse("%s, and does not come from a Compose file: choose another namespace with -n, or let the project "+
			"replace it: %s", what, resource.CommandOn(name, noun+" update", "--label "+translate.ProjectLabel+"="+p.project.Name))
	case p.project.Name:
		p.refuse("%s, and comes from files with name: %s; give each project a namespace of its own with -n, or, if "+
			"this is that project, add --rename-from %[2]s", what, l.get(nameLabel))
	default:
		p.refuse("%s, and belongs to project %s, not to %s: choose that project with -p, or another namespace with -n",
			what, other, p.project.Name)
	}
}

// checkForeignVolumes refuses a volume that two projects get only because they have been given the same name.
func (p *planner) checkForeignVolumes(t *Turn) {
	for _, volume := range t.gainedVolumes() {
		if !strings.HasPrefix(volume, p.project.Name+"_") {
			continue
		}
		for _, g := range p.groups() {
			isNamesake := g.Labels[translate.ProjectLabel] == p.project.Name && !p.isOwn(g)
			if isNamesake && slices.Contains(data.Written(p.Configurations[idOf(g)]), volume) {
				p.refuseForeign("volume", volume, g.Labels)
				break
			}
		}
	}
}

// gainedVolumes returns the named volumes that the service begins to write.
func (t *Turn) gainedVolumes() []string {
	return without(data.Written(t.Configuration), data.Written(t.ran))
}
