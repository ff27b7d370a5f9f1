package ownership

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// IsForeignPrefix reports whether the name would take a path from a host that another namespace serves in the pool. A
// prefix that the other namespace has itself does not count: sharing it is how a site moves, and ForeignHostname says
// who may do that.
func IsForeignPrefix(r fsm.Reader, namespace string, pool autoscaling.BalancerRef, name string) bool {
	isForeign := false
	for g := range r.Groups("") {
		for _, b := range g.Balancers {
			if g.Namespace == namespace || !pool.SamePool(b) {
				continue
			}
			if slices.Contains(b.Hostnames, name) {
				return false
			}
			isForeign = isForeign || b.Serves(autoscaling.HostOf(name))
		}
	}
	return isForeign
}
