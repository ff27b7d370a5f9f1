package command

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// finish ends an apply that has changed all services: it tells what goes on, and where the site is.
func (p *project) finish(ctx context.Context, refreshes *rollout) error {
	groups, err := refreshes.groups(ctx, "")
	if err != nil {
		p.Note("warning: the groups cannot be read again: %v", err) // the changes were made
		return nil
	}
	if p.Flags.Wait {
		err = p.awaitCertificates(ctx, groups)
	} else {
		err = refreshes.finish(ctx)
	}
	if err != nil {
		return err
	}
	p.warnDifferentImages(groups)
	p.warnOfLoops(groups)
	p.noteNoFirewall(ctx)
	state := "is applied; to follow it: asctl group list -n " + p.model.Namespace + " --watch"
	if p.Flags.Wait {
		state = "is ready in namespace " + p.model.Namespace
	}
	p.Note("project %s %s", p.model.Name, state)
	p.noteSites(ctx)
	return nil
}

// noteSites says where visitors reach the project. The API has no pool's address. A certificate means HTTPS.
func (p *project) noteSites(ctx context.Context) {
	if !slices.ContainsFunc(p.model.Services, func(s *translate.Service) bool { return len(s.Group.Balancers) > 0 }) {
		p.Note("no service has a host name, so visitors reach none; to give one a name: --hostname SERVICE=NAME")
		return
	}
	_, certificates, _ := resource.Certificates.List(ctx, p.conn, resource.Query{}, 0) // not every caller may see them
	var certified []string
	for _, m := range certificates {
		certified = append(certified, m.(*pb.Certificate).Hostnames...)
	}
	for _, s := range p.model.Services {
		for _, b := range s.Group.Balancers {
			for _, name := range b.Hostnames {
				_, domain, _ := strings.Cut(name, ".")
				if slices.Contains(certified, name) || slices.Contains(certified, "*."+domain) {
					p.Note("%s is at https://%s", s.Name, name)
				} else {
					p.Note("%s is at %s, in pool %s of balancer %s", s.Name, name, b.Pool, b.Provider)
				}
			}
		}
	}
}

// noteNoFirewall says that names do not separate projects, if there is another. An empty namespace default is none.
func (p *project) noteNoFirewall(ctx context.Context) {
	_, namespaces, _ := resource.Namespaces.List(ctx, p.conn, resource.Query{}, 0) // the note is not worth a failure
	for _, m := range namespaces {
		name := resource.NameOf(m)
		isOther := name != p.namespace
		if isOther && output.Last(name) == autoscaling.DefaultNamespace {
			_, groups, _ := resource.Groups.List(ctx, p.conn, resource.Query{Parent: name}, 1)
			isOther = len(groups) > 0
		}
		if isOther {
			p.Note("note: a service name is no firewall: containers of other namespaces can reach these services " +
				"at the hosts' private addresses, so give each database a password")
			return
		}
	}
}

// isRemoved reports whether a group is of the project, and the files no longer have it.
func (p *project) isRemoved(id string) bool {
	isInFiles := p.service(id) != nil || slices.Contains(p.model.Inactive, id)
	return !isInFiles && p.owns(p.groups[id].GetLabels())
}

// noteRemovedServices names the groups of the project that the files no longer have.
func (p *project) noteRemovedServices() {
	for _, id := range slices.Sorted(maps.Keys(p.groups)) {
		g := p.groups[id]
		if !p.isRemoved(id) || g.State == pb.Group_DELETING {
			continue
		}
		command := resource.CommandOn(g.Name, "group delete", "--force", "--wait")
		if c := p.configurations[id]; c != nil {
			command += " && " + resource.CommandOn(c.Name, "configuration delete")
		}
		p.Note("warning: service %s is not in the files, and stays; to delete it: %s", id, command)
	}
}

// warnOfLoops names the services whose containers fail soon after they are ready, and so may have passed the wait.
func (p *project) warnOfLoops(groups []*pb.Group) {
	for _, g := range groups {
		for _, c := range g.Conditions {
			if c.Reason == "CRASH_LOOP" || c.Reason == "UNHEALTHY_LOOP" {
				p.Note("warning: service %s: %s", output.Last(g.Name), c.Message)
			}
		}
	}
}

// warnDifferentImages warns of services that share a tag and run different images, as after a refresh of only one.
func (p *project) warnDifferentImages(groups []*pb.Group) {
	first := map[string]*pb.Group{} // by image
	for _, g := range groups {
		s := p.service(output.Last(g.Name))
		if s == nil || g.ImageDigest == "" || resource.RefreshRuns(g.Refresh) {
			continue
		}
		image := s.Configuration.Image
		switch other := first[image]; {
		case other == nil:
			first[image] = g
		case other.ImageDigest != g.ImageDigest:
			p.Note("warning: services %s and %s have different images of %s; give the new image a tag of its own, "+
				"or run both %s and %s", output.Last(other.Name), s.ID, image,
				resource.CommandOn(other.Name, "group refresh", "--all"), resource.CommandOn(g.Name, "group refresh", "--all"))
		}
	}
}
