package changeset

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// imageCheckTimeout bounds all lookups of one command. The server bounds each.
const imageCheckTimeout = 5 * time.Second

// CheckImages has the server warn of each group that keeps its image although its tag names another
// image by now. A lookup that fails changes nothing.
func (r *Rollout) CheckImages(ctx context.Context, steps []*Step) {
	ctx, cancel := context.WithTimeout(ctx, imageCheckTimeout)
	defer cancel()
	conn, err := r.Connect()
	if err != nil {
		return
	}
	var lookups sync.WaitGroup
	for _, g := range r.keepingImages(ctx, steps) {
		lookups.Go(func() {
			_, _ = pb.NewGroupServiceClient(conn).GetGroup(ctx, &pb.GetGroupRequest{Name: g.Name, CheckImage: true})
		})
	}
	lookups.Wait()
}

// keepingImages returns the groups that the steps describe, or whose configuration they do, and whose tag may have moved.
// One with a recorded digest counts unless it gets a version that resolves the tag again. Any other may get a version that
// its instances already have.
func (r *Rollout) keepingImages(ctx context.Context, steps []*Step) (groups []*pb.Group) {
	keepsImage := func(s *Step) bool {
		c, _ := s.outcome().(*pb.Configuration)
		resolvesTag := s.Changes() && !hasKeepImage(s)
		return c.GetImage() != "" && !resolvesTag
	}
	if slices.ContainsFunc(steps, keepsImage) {
		groups, _ = r.Groups(ctx, "")
	}
	for _, s := range steps {
		g, _ := s.Current.(*pb.Group)
		isListed := slices.ContainsFunc(groups, func(other *pb.Group) bool { return other.Name == s.Name })
		if g != nil && s.Document != nil && !isListed {
			groups = append(groups, g)
		}
	}
	return slices.DeleteFunc(groups, func(g *pb.Group) bool {
		namespace, _ := resource.SplitName(g.Name)
		configuration := manifest.FullName(g.GetConfiguration().GetName(), namespace+"/configurations/")
		deploys := func(s *Step) bool {
			namesOther := s.Name == g.Name && slices.Contains(s.Paths, "configuration.name")
			concerns := s.Name == configuration || namesOther
			return s.Changes() && concerns
		}
		namesTag := func(s *Step) bool {
			c, _ := s.outcome().(*pb.Configuration)
			return s.Name == configuration && c.GetImage() != "" && !autoscaling.IsPushedImage(c.Image)
		}
		if g.ImageDigest == "" {
			return !slices.ContainsFunc(steps, namesTag)
		}
		keeps := func(s *Step) bool { return s.Name == configuration && hasKeepImage(s) }
		return slices.ContainsFunc(steps, deploys) && !slices.ContainsFunc(steps, keeps)
	})
}

// hasKeepImage reports whether the step leaves a configuration whose new versions get the group's present image.
func hasKeepImage(s *Step) bool {
	c, _ := s.outcome().(*pb.Configuration)
	return c.GetProviderConfig().GetFields()["keepImage"].GetBoolValue()
}
