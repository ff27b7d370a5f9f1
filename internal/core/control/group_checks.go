package control

import (
	"reflect"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// recordNewCheck notes when the group, or an instance whose version has kept settings, gets another health check.
// g is the caller's own copy.
func recordNewCheck(tx *fsm.Tx, was, g *autoscaling.Group) {
	if hasNewCheck(was, g) || hasNewKeptCheck(tx.Reader, was, g) {
		g.CheckChangeTime = tx.Now()
	}
}

func hasNewKeptCheck(r fsm.Reader, was, g *autoscaling.Group) bool {
	if len(was.Kept) == 0 || reflect.DeepEqual(was.Kept, g.Kept) {
		return false
	}
	for i := range r.Instances(g.UID) {
		if hasNewCheck(was.For(i), g.For(i)) {
			return true
		}
	}
	return false
}

// hasNewCheck reports whether g has a probe or a pool's check about which earlier results say nothing. Both send a pool's
// host name, which a program may refuse.
func hasNewCheck(was, g *autoscaling.Group) bool {
	checksOtherwise := func(b autoscaling.BalancerRef) bool { return !slices.ContainsFunc(was.Balancers, b.SameCheck) }
	keepsProbe := assess.Probes(was) && reflect.DeepEqual(was.HealthCheck.Probe, g.HealthCheck.Probe)
	hasNewProbe := assess.Probes(g) && !keepsProbe
	probeLosesHost := assess.Probes(g) && len(g.Balancers) < len(was.Balancers)
	return hasNewProbe || probeLosesHost || slices.ContainsFunc(g.Balancers, checksOtherwise)
}
