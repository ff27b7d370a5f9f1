package v1

import (
	"context"
	"slices"
	"strings"

	"github.com/asctl/as/internal/core/ownership"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func (s configurationService) ListPools(ctx context.Context, req *pb.ListPoolsRequest) (*pb.ListPoolsResponse, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	namespace, err := plannedNamespace(v.Reader, req.GetParent())
	if err != nil {
		return nil, err
	}
	var names []ownership.Name
	for name, admitted := range s.operations.Ownership.Pools {
		if ownership.Admits(admitted, namespace) {
			names = append(names, name)
		}
	}
	key := func(name ownership.Name) rpc.Key { return rpc.Key{Text: name.Provider + "\x00" + name.ID} }
	slices.SortFunc(names, func(a, b ownership.Name) int { return strings.Compare(key(a).Text, key(b).Text) })
	page, err := rpc.List(req, rpc.Lister[ownership.Name, *pb.Pool]{
		Records: fsm.ListOf(names), Key: key, Message: s.poolMessage,
	})
	return &pb.ListPoolsResponse{
		Pools: page.Rows, NextPageToken: page.Next, TotalSize: page.Total, ContainerProviders: s.containerProviders,
	}, err
}

func (s configurationService) poolMessage(name ownership.Name) *pb.Pool {
	status := s.operations.Platform.Pool(name.Provider, name.ID)
	isBuiltIn := !status.CannotHold
	return &pb.Pool{Balancer: name.Provider, Pool: name.ID, RoutesHostnames: isBuiltIn && !status.TCP, Tcp: status.TCP}
}
