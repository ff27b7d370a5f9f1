package driver

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/asctl/as/cmd/asctl/changeset"
	"github.com/asctl/as/cmd/asctl/compose/data"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// An apply refuses to start a service without its data. The planner that decides this makes no calls, so this file reads two of
// its inputs beforehand, each only if a service needs it. If the caller may not see one of them, the apply goes on without it.

// readHostVolumes lists the hosts' volumes, so that the planner can tell whether a volume with "external: true" exists. It asks
// for all namespaces, because a volume that no group has used yet belongs to none.
func (p *project) readHostVolumes(ctx context.Context) error {
	if !slices.ContainsFunc(p.model.Services, func(s *translate.Service) bool { return len(s.ExternalVolumes) > 0 }) {
		return nil
	}
	everywhere := resource.Query{Parent: resource.NamespaceName(resource.AllNamespaces), SkipSizes: true}
	response, _, err := resource.Volumes.List(ctx, p.conn, everywhere, 0)
	if changeset.UnlessWithheld(err) != nil {
		return fmt.Errorf("the external volumes of project %s: %w", p.model.Name, err)
	}
	listed, _ := response.(*pb.ListVolumesResponse)
	p.cluster.HostVolumes = slices.Concat(listed.GetVolumes(), p.cluster.Volumes.GetVolumes())
	return nil
}

// readFormerImages inspects the image that a service runs now, if the service writes a named volume and changes to an image
// with a VOLUME. The planner compares the two: if the VOLUME has moved, the named volume would stay mounted at a path no longer
// used.
func (p *project) readFormerImages(ctx context.Context) error {
	c := &p.cluster
	c.FormerImages = map[string]*pb.ImageFacts{}
	for _, s := range p.model.Services {
		ran := cmp.Or(c.Launched[s.ID], c.Configurations[s.ID])
		if len(data.Written(ran)) == 0 || ran.Image == s.Configuration.Image || len(c.Images[s.ID].GetVolumes()) == 0 {
			continue
		}
		request := &pb.InspectImageRequest{Parent: p.namespace, Group: s.ID, Configuration: changeset.ImageFields(ran)}
		facts, err := pb.NewConfigurationServiceClient(p.conn).InspectImage(ctx, request)
		if changeset.UnlessWithheld(err) != nil {
			return fmt.Errorf("the image that service %s runs: %w", s.Name, err)
		}
		c.FormerImages[s.ID] = facts
	}
	return nil
}
