package control

import (
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/ownership"
	"github.com/asctl/as/internal/fsm"
)

// checkRouting refuses host names and health paths that the group's pools cannot serve. It accepts what has not changed.
func (o Operations) checkRouting(tx *fsm.Tx, g *autoscaling.Group, old *autoscaling.GroupSpec) error {
	for n, b := range g.Balancers {
		if b.RoutingField() == "" || slices.ContainsFunc(old.Balancers, b.Equal) {
			continue
		}
		field := fmt.Sprintf("balancers[%d].%s", n, b.RoutingField())
		switch pool := o.Platform.Pool(b.Provider, b.Pool); {
		case pool.CannotHold:
			return autoscaling.FieldErrorf(field, "needs a balancer of type builtin, and %s has another type", b.Provider)
		case pool.TCP && len(b.Hostnames) > 0:
			return autoscaling.FieldErrorf(field, "needs a pool in mode http, and pool %s of %s has mode tcp", b.Pool, b.Provider)
		case pool.TCP && b.HTTPField() != "":
			return autoscaling.FieldErrorf(fmt.Sprintf("balancers[%d].%s", n, b.HTTPField()),
				"needs a pool in mode http, and pool %s of %s has mode tcp", b.Pool, b.Provider)
		}
		if err := checkPrefixOwners(tx.Reader, g, n, old); err != nil {
			return err
		}
		if name := refusedHostname(tx, g.Namespace, b, old); name != "" {
			// The caller may have no right to know the other namespace or its names.
			return autoscaling.FieldErrorf(hostnameField(n, b, name),
				"%s overlaps a host name that another namespace has in pool %s of %s", name, b.Pool, b.Provider)
		}
		if err := checkRedirectConflicts(tx.Reader, g, n); err != nil {
			return err
		}
	}
	return checkHostnameQuota(tx.Reader, g)
}

// refusedHostname returns a new name of b that overlaps one of another namespace, or "". A caller that edits the other
// group may have it. Without access control, that only takes a name back, for a group that serves all other names.
func refusedHostname(tx *fsm.Tx, namespace string, b autoscaling.BalancerRef, old *autoscaling.GroupSpec) string {
	b.Hostnames = b.ClaimedNames()
	b.RedirectHostnames = nil
	for _, had := range old.Balancers {
		switch {
		case !b.SamePool(had):
		case tx.Rights == nil && len(had.Hostnames) == 0:
			return ""
		default:
			kept := had.ClaimedNames()
			b.Hostnames = slices.DeleteFunc(b.Hostnames, func(name string) bool { return slices.Contains(kept, name) })
		}
	}
	return ownership.ForeignHostname(tx.Reader, namespace, b, tx.Rights)
}
