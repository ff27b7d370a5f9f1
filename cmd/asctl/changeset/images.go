package changeset

import (
	"context"
	"slices"
	"sync"
	"time"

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
	byName := stepsByName(steps)
	// configurations are as the steps leave them, by name.
	configurations := map[string]*pb.Configuration{}
	keepsImage := false
	for _, s := range steps {
		if s.Kind != resource.Configurations {
			continue
		}
		c := s.outcome().(*pb.Configuration)
		configurations[s.Name] = c
		resolvesTag := s.Changes() && !hasKeepImage(c)
		keepsImage = keepsImage || c.Image != "" && !resolvesTag
	}
	if keepsImage {
		groups, _ = r.Groups(ctx, "")
	}
	isListed := map[string]bool{}
	for _, g := range groups {
		isListed[g.Name] = true
	}
	for _, s := range steps {
		if g, _ := s.Current.(*pb.Group); g != nil && s.Document != nil && !isListed[s.Name] {
			groups = append(groups, g)
		}
	}
	return slices.DeleteFunc(groups, func(g *pb.Group) bool {
		name := configurationOf(g.Name, g)
		c := configurations[name]
		if g.ImageDigest == "" {
			return c.GetImage() == "" || autoscaling.IsPushedImage(c.Image)
		}
		own := byName[g.Name]
		namesOther := own != nil && slices.Contains(own.Paths, "configuration.name")
		getsVersion := c != nil && byName[name].Changes()
		return (namesOther || getsVersion) && !hasKeepImage(c)
	})
}

// hasKeepImage reports whether the configuration's new versions get the group's present image. c may be nil.
func hasKeepImage(c *pb.Configuration) bool {
	return c.GetProviderConfig().GetFields()["keepImage"].GetBoolValue()
}
