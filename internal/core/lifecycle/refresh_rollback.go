package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// LeftByRollback returns the instances in service that still have the version which the group's rollback takes back.
func LeftByRollback(r fsm.Reader, g *autoscaling.Group) (left []*autoscaling.Instance) {
	good := MatchRefreshGoal(r, g.Refresh)
	bad := MatchVersion(r, g.Refresh.Target.Digest)
	for i := range r.Instances(g.UID) {
		if i.State == autoscaling.InService && bad.Matches(i) && !good.Matches(i) {
			left = append(left, i)
		}
	}
	return left
}
