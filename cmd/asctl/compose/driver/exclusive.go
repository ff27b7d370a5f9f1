package driver

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// shrinkTimeout is how long the further containers of a service may take to stop, unless --timeout says otherwise.
const shrinkTimeout = 10 * time.Minute

// mustShrink reports whether a group, which may be nil, has too many instances to become exclusive.
func mustShrink(g *pb.Group) bool {
	return !g.GetExclusive() && max(g.GetCounts().GetTotal(), g.GetDesiredCapacity()) > 1
}

// shrink brings a service that becomes exclusive down to one instance.
func (p *project) shrink(ctx context.Context, s *translate.Service) error {
	if !s.Group.Exclusive {
		return nil
	}
	wanted := &pb.Group{Name: p.groupName(s.ID), MinSize: s.Group.MinSize, MaxSize: s.Group.MaxSize}
	return p.resize(ctx, s, wanted, mustShrink, "one container", "can become exclusive with one")
}

// resize gives a group that is too large the wanted sizes, and waits until it no longer is. goal and purpose are for messages.
func (p *project) resize(
	ctx context.Context, s *translate.Service, wanted *pb.Group, isTooLarge func(*pb.Group) bool, goal, purpose string,
) error {
	groups := pb.NewGroupServiceClient(p.conn)
	request := &pb.GetGroupRequest{Name: wanted.Name}
	g, err := groups.GetGroup(ctx, request)
	if err != nil || !isTooLarge(g) {
		return err
	}
	paths := []string{"min_size", "max_size", "warm_pool"}
	if g.Exclusive { // its max_size is always 1
		wanted.DesiredCapacity = wanted.MaxSize
		paths = []string{"min_size", "desired_capacity"}
	}
	showWarnings := p.FollowWarnings(ctx, g.Name)
	defer showWarnings()
	if _, err := resource.Groups.Update(ctx, p.conn, wanted, paths); err != nil {
		return err
	}
	p.showState(s.Name, "waiting until it has "+goal)
	deadline := p.Now().Add(cmp.Or(p.patientWith(s.ID).Flags.Timeout, shrinkTimeout))
	for p.Now().Before(deadline) {
		g, err = groups.GetGroup(ctx, request)
		if err != nil || !isTooLarge(g) {
			return err
		}
		if err := client.Sleep(ctx, app.PollInterval); err != nil {
			return err
		}
	}
	return app.Exit{Code: app.ExitTimedOut, Err: fmt.Errorf(
		"group %s still has %d instances, and %s: see %s",
		s.ID, g.Counts.GetTotal(), purpose, resource.CommandOn(g.Name, "explain group"))}
}
