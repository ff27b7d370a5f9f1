package apply

import (
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// checkLocalhost refuses to leave a site only with names that no visitor reaches. A command line for a try on the
// user's computer does that, if it goes to production.
func (p *planner) checkLocalhost(t *Turn) {
	wanted := servedBy(t.Group)
	if len(wanted) == 0 || slices.ContainsFunc(wanted, isReachable) {
		return
	}
	lost := p.lostRoutes(t.had)
	loss := hostnamesOf(lost)
	losesPool := slices.ContainsFunc(wanted, func(r route) bool { return takesAll(t.had, r.pool) && !takesAll(t.Group, r.pool) })
	if losesPool {
		loss = "the requests of its pool"
	}
	isConfirmed := slices.Contains(valuesFor(t.Service, "=", p.Flags.Hostnames), "")
	losesVisitors := losesPool || slices.ContainsFunc(lost, isReachable)
	if p.IsDev || isConfirmed || !losesVisitors {
		return
	}
	p.refuse("service %s would lose %s, and no visitor reaches %s: this node is not one of asserver --dev, "+
		"so choose that with --context; to do it here, add --hostname %[1]s=",
		t.Name, loss, hostnamesOf(wanted))
}

// takesAll reports whether the group, which may be nil, gets the requests of the pool that no host name claims.
func takesAll(g *pb.Group, of pool) bool {
	return slices.ContainsFunc(g.GetBalancers(), func(b *pb.Group_Balancer) bool { return poolOf(b) == of && len(b.Hostnames) == 0 })
}

// isReachable reports whether the name can lead to another computer than the visitor's own.
func isReachable(r route) bool {
	return !strings.HasSuffix("."+autoscaling.HostOf(r.hostname), ".localhost")
}
