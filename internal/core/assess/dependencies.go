package assess

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// CheckAttachments returns a DEPENDENCY_MISSING error if a pool or access list of the
// group is missing or cannot be used now. v is the version that the group launches
// from, nil if it has none. Pools are not checked while LOAD_BALANCER is suspended,
// since nothing is registered with them.
func CheckAttachments(platform Platform, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) *autoscaling.Error {
	g = g.ForVersion(v)
	if !Suspends(g, autoscaling.ProcessLoadBalancer) {
		for _, b := range g.Balancers {
			pool := platform.Pool(b.Provider, b.Pool)
			switch {
			case pool.Problem != "":
				return MissingDependency("balancers", note.PoolUnusable(b.Pool, b.Provider, pool.Problem))
			case !pool.HasHealthCheck && slices.Contains(g.HealthCheck.Types, autoscaling.HealthBalancer):
				return MissingDependency("balancers", note.PoolUnchecked(b.Pool, b.Provider))
			case v != nil && TargetPort(b, v) == 0:
				if problem := checkPortOfPool(platform, g, v, b); problem != nil {
					return problem
				}
			}
		}
	}
	if v != nil && platform.HasEndpoints(&v.Template) {
		if problem := checkPorts(g, v); problem != nil {
			return problem
		}
	}
	for _, l := range g.AccessLists {
		if list := platform.AccessList(l.Provider, l.List); list.Problem != "" {
			return MissingDependency("access_lists", note.ListUnusable(l.List, l.Provider, list.Problem))
		}
	}
	return nil
}

// checkPortOfPool returns an error unless the pool's own port can stand in for one of the group or the version.
func checkPortOfPool(platform Platform, g *autoscaling.Group, v *autoscaling.ConfigurationVersion, b autoscaling.BalancerRef,
) *autoscaling.Error {
	switch port := platform.Pool(b.Provider, b.Pool).Port; {
	case port == 0:
		return MissingDependency("balancers", note.PoolWithoutPort(b.Pool, b.Provider, g.Configuration.ID))
	case platform.HasEndpoints(&v.Template):
		return MissingDependency("balancers", note.PortNotListed(port, g.Configuration.ID))
	case g.WarmPool != nil && !Probes(g) && port != ProbePort(g, v):
		return MissingDependency("warm_pool", note.WarmPoolWithoutPort(g.Configuration.ID))
	}
	return nil
}

// TargetPort returns the port that the balancer sends requests to: its own, else the
// first of the configuration; 0: neither names one, and the pool uses its own.
func TargetPort(b autoscaling.BalancerRef, v *autoscaling.ConfigurationVersion) int32 {
	if b.Port == 0 && len(v.Template.Ports) > 0 {
		return v.Template.Ports[0]
	}
	return b.Port
}
