package plan

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// PoolShares returns a group's parts of balancer pools in a fixed order. Nodes that serve
// a pool themselves read them from their applied state.
func PoolShares(r fsm.Reader, group autoscaling.UID) []Share {
	g := r.Group(group)
	if g == nil || r.Counts(group).Balanced == 0 && len(g.StandIns) == 0 {
		return nil // the common case: this is called for each entry that changes the group
	}
	s := shares{group: group, g: g, deploy: newDeploy(r, g)}
	for i := range r.Instances(group) {
		if len(i.Balancers) > 0 {
			s.add(i)
		}
	}
	s.addStandIns(g)
	var pools []Share
	for _, share := range s.all() {
		if share.Key.Kind == Pool {
			pools = append(pools, share)
		}
	}
	return pools
}
