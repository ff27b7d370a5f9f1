package command

import (
	"context"
	"fmt"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// reserveNames gives every service its group, its names and its shared volumes before any container starts: programs
// resolve names when they start, also those of services that come later. A new group has no configuration until its
// turn, so it launches nothing, and the next apply sees that it is unfinished.
func (p *project) reserveNames(ctx context.Context) error {
	for _, s := range p.model.Services { // no two groups may have a name, even for a moment
		if g := p.groups[s.ID]; g != nil {
			if err := p.updateLists(ctx, g, p.keptNames(s), g.SharedVolumes); err != nil {
				return err
			}
		}
	}
	for _, s := range p.model.Services {
		var err error
		if g := p.groups[s.ID]; g == nil {
			err = p.createEmptyGroup(ctx, s)
		} else {
			names := union(p.keptNames(s), s.Group.ServiceNames)
			err = p.updateLists(ctx, g, names, union(g.SharedVolumes, s.Group.SharedVolumes))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// keptNames returns the names that a service has, less those that the file gives to another.
func (p *project) keptNames(s *translate.Service) []string {
	return slices.DeleteFunc(slices.Clone(p.groups[s.ID].ServiceNames), func(name string) bool {
		return slices.ContainsFunc(p.model.Services, func(other *translate.Service) bool {
			return other != s && slices.Contains(other.Group.ServiceNames, name)
		})
	})
}

func union(have, more []string) []string {
	all := slices.Clone(have)
	for _, item := range more {
		if !slices.Contains(all, item) {
			all = append(all, item)
		}
	}
	return all
}

// updateLists sets the service names and the shared volumes of a group, if they differ.
func (p *project) updateLists(ctx context.Context, g *pb.Group, names, volumes []string) error {
	if slices.Equal(g.ServiceNames, names) && slices.Equal(g.SharedVolumes, volumes) {
		return nil
	}
	wanted := &pb.Group{Name: g.Name, ServiceNames: names, SharedVolumes: volumes}
	if _, err := resource.Groups.Update(ctx, p.conn, wanted, []string{"service_names", "shared_volumes"}); err != nil {
		return fmt.Errorf("group %s: %w", resource.ShortName(g.Name), err)
	}
	return nil
}

func (p *project) createEmptyGroup(ctx context.Context, s *translate.Service) error {
	g := proto.CloneOf(s.Group)
	g.Configuration = nil
	g.MinSize = nil
	g.DesiredCapacity = nil
	_, err := resource.Groups.Create(ctx, p.conn, p.groupName(s.ID), g)
	if err != nil && status.Code(err) != codes.AlreadyExists { // another apply runs
		return atDocument(p.documentOf(resource.Groups, s), err)
	}
	return nil
}
