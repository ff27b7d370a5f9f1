package command

import (
	"context"
	"slices"

	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Only an exclusive group keeps the data of a VOLUME that its image declares, and only a host knows the image. So a
// single container behind a pool begins as exclusive. If it has served and no volume was kept for it, it stops being
// so, and its deploys have no gap.

// decideExclusive makes the groups exclusive whose images keep data, or may.
func (p *project) decideExclusive(ctx context.Context) {
	p.undecided = map[string]bool{}
	for _, s := range p.model.Services {
		g := p.groups[s.ID]
		wantsNoGap := s.Group.GetMaintenance().GetMinHealthyPercent() == 100
		wasDecided := !p.isNew(s.ID) && !g.Exclusive
		if !s.ExclusiveIfImageKeepsData || wantsNoGap || wasDecided {
			continue
		}
		kept, isKnown := p.keptVolumes(ctx, g)
		s.Group.Exclusive = !isKnown || len(kept) > 0
		p.undecided[s.ID] = !isKnown
	}
}

// keptVolumes returns the volumes that are kept for the image of an exclusive group, which may be nil.
func (p *project) keptVolumes(ctx context.Context, g *pb.Group) (kept []*pb.Volume, isKnown bool) {
	if g.GetCounts().GetInService() == 0 || resource.RefreshRuns(g.Refresh) {
		return nil, false
	}
	response, volumes, err := resource.Volumes.List(ctx, p.conn, resource.Query{Parent: p.namespace}, 0)
	if err != nil {
		return nil, false
	}
	for _, m := range volumes {
		if v := m.(*pb.Volume); isUnnamed(v) && slices.Contains(v.Groups, g.Name) {
			kept = append(kept, v)
		}
	}
	allRespond := len(response.(*pb.ListVolumesResponse).UnreachableHosts) == 0
	return kept, allRespond || len(kept) > 0
}

// isUnnamed reports whether a container has the volume only because its image declares the path.
func isUnnamed(v *pb.Volume) bool { return v.KeptPath != "" && len(v.Users) > 0 }

// settleExclusive decides about a service that has become ready.
func (p *project) settleExclusive(ctx context.Context, s *translate.Service) error {
	if !p.undecided[s.ID] {
		return nil
	}
	g, err := pb.NewGroupServiceClient(p.conn).GetGroup(ctx, &pb.GetGroupRequest{Name: p.groupName(s.ID)})
	if err != nil {
		return err
	}
	switch kept, isKnown := p.keptVolumes(ctx, g); {
	case !isKnown:
		return nil // the next apply looks again
	case len(kept) > 0:
		p.Note("%s: its image keeps data at %s, so each deploy stops its container before the next starts",
			s.Name, kept[0].KeptPath)
		return nil
	}
	s.Group.Exclusive = false
	wanted := &pb.Group{Name: g.Name, ReplaceUnknown: s.Group.ReplaceUnknown}
	_, err = resource.Groups.Update(ctx, p.conn, wanted, []string{"exclusive", "replace_unknown"})
	return err
}
