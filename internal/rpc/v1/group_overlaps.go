package v1

import (
	"context"
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/ownership"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// warnOfOverlaps tells the editor of two namespaces that both have a host name, which a copied manifest can cause. g is
// nil if the request failed.
func (s groupService) warnOfOverlaps(ctx context.Context, g *pb.Group) {
	for _, b := range g.GetBalancers() {
		group := groupName(g.GetName())
		ref := autoscaling.BalancerRef{Provider: b.GetProvider(), Pool: b.GetPool(), Hostnames: b.GetHostnames()}
		ref.RedirectHostnames = b.GetRedirectHostnames()
		if name := ownership.ForeignHostname(s.node.View().Reader, group.Namespace, ref, nil); name != "" {
			rpc.Warn(ctx, fmt.Sprintf("group %s: %s overlaps a host name that another namespace has in pool %s of %s",
				group.ID, name, ref.Pool, ref.Provider))
		}
	}
}
