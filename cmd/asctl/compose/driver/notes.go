package driver

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/asctl/as/cmd/asctl/changeset"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// finish ends an apply that has changed all services: it tells what goes on, and where the site is.
func (p *project) finish(ctx context.Context, refreshes *changeset.Rollout) error {
	groups, err := refreshes.Groups(ctx, "")
	if err != nil {
		p.Note("warning: the changes were applied, but asctl cannot check the services: %v; see asctl group list -n %s",
			err, p.model.Namespace)
		return nil
	}
	if p.Flags.Wait {
		err = p.AwaitCertificates(ctx, groups)
	} else {
		err = refreshes.Finish(ctx)
	}
	if err := cmp.Or(err, p.checkMark(ctx)); err != nil {
		return err
	}
	p.warnDifferentImages(groups)
	for _, g := range groups {
		if p.Flags.Wait {
			p.NameFinishing(ctx, g)
		}
		p.warnOfEmptyService(g, refreshes)
		if warning := g.Refresh.GetWatchWarning(); warning != "" && refreshes.Started(g) {
			p.Note("warning: service %s: %s", output.Last(g.Name), warning)
		}
	}
	state := "is applied; to follow it: asctl group list -n " + p.model.Namespace + " --watch"
	if p.Flags.Wait {
		state = "is ready in namespace " + p.model.Namespace
	}
	p.Note("project %s %s", p.model.Name, state)
	p.noteSites(ctx)
	return nil
}

// warnOfEmptyService says what "ready" does not show of a service that has size 0, or had it. A one-off service has run, and
// a worker has answered its check.
func (p *project) warnOfEmptyService(g *pb.Group, refreshes *changeset.Rollout) {
	s := p.plan.Turn(output.Last(g.Name))
	if s == nil || g.GetMaxSize() == 0 || s.Once {
		return
	}
	followsQueue := len(s.Sources) > 0 && apply.IsWorker(g)
	if followsQueue {
		return
	}
	isEmpty := g.GetDesiredCapacity() == 0
	hasHadNoCanary := g.Refresh.GetMessageCode() == note.RefreshNothingServes().Code() && refreshes.Started(g)
	switch {
	case !isEmpty && hasHadNoCanary:
		p.Note("warning: service %s had no container, so this version starts without a canary, and is not rolled back if it fails", s.Name)
	case !isEmpty:
	case len(g.Balancers) > 0 && !s.ScalesToZero():
		p.Note("warning: service %s has no container, and no request starts one: give it a minSize of 1, or scaleToZero", s.Name)
	case s.IsNew(), hasHadNoCanary, s.HasOtherChecks(g):
		p.Note("warning: service %s has no container, so this version has not been tried; to start one: %s",
			s.Name, resource.CommandOn(g.Name, "group set-desired", "1", "--wait"))
	}
}

// noteSites says where visitors reach the project. The API has no pool's address. A certificate means HTTPS.
func (p *project) noteSites(ctx context.Context) {
	if !slices.ContainsFunc(p.plan.Turns, func(s *apply.Turn) bool { return len(s.Group.Balancers) > 0 }) {
		p.Note("no service has a host name, so visitors reach none; to give one a name: --hostname SERVICE=NAME")
		return
	}
	_, certificates, _ := resource.Certificates.List(ctx, p.conn, resource.Query{}, 0) // not every caller may see them
	var certified []string
	for _, m := range certificates {
		certified = append(certified, m.(*pb.Certificate).Hostnames...)
	}
	for _, s := range p.plan.Turns {
		for _, b := range s.Group.Balancers {
			for _, name := range b.Hostnames {
				host := autoscaling.HostOf(name)
				_, domain, _ := strings.Cut(host, ".")
				switch {
				case slices.Contains(certified, host), slices.Contains(certified, "*."+domain):
					p.Note("%s is at https://%s", s.Name, name)
				case p.board != nil && strings.HasSuffix("."+host, ".localhost"):
					p.Note("%s is at %s; with asserver --dev, open http://%s:7500%s", s.Name, name, host, strings.TrimPrefix(name, host))
				default:
					p.Note("%s is at %s, in pool %s of balancer %s", s.Name, name, b.Pool, b.Provider)
				}
			}
			for _, name := range b.RedirectHostnames {
				p.Note("%s redirects to %s", name, autoscaling.BalancerRef{Hostnames: b.Hostnames}.MainHost())
			}
		}
	}
}

// warnDifferentImages warns of services that share a tag and run different images, as after a refresh of only one.
func (p *project) warnDifferentImages(groups []*pb.Group) {
	first := map[string]*pb.Group{} // by image
	for _, g := range groups {
		s := p.plan.Turn(output.Last(g.Name))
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
