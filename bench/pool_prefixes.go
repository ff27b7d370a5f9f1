package main

import (
	"context"
	"fmt"
	"net"

	"google.golang.org/protobuf/types/known/fieldmaskpb"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// routeByName gives the pool's group its host, or that many prefixes of it. The load then asks for a path below the
// first prefix.
func (p *runningPool) routeByName(ctx context.Context, prefixes int) error {
	host, _, err := net.SplitHostPort(p.address)
	if err != nil {
		return err
	}
	entry := &pb.Group_Balancer{Provider: "edge", Pool: "web"}
	for n := range prefixes {
		entry.Hostnames = append(entry.Hostnames, fmt.Sprintf("%s/service-%d", host, n))
	}
	if prefixes == 0 {
		entry.Hostnames = []string{host}
	}
	conns, err := dial(p.api, 1)
	if err != nil {
		return err
	}
	defer closeAll(conns)
	_, err = pb.NewGroupServiceClient(conns[0]).UpdateGroup(ctx, &pb.UpdateGroupRequest{
		Group:      &pb.Group{Name: parent + "/groups/g0", Balancers: []*pb.Group_Balancer{entry}},
		UpdateMask: &fieldmaskpb.FieldMask{Paths: []string{"balancers"}},
	})
	p.load.do = getFrom(p.address + "/service-0/items/7")
	return err
}
