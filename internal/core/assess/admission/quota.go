package admission

import (
	"math"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// RoomInQuota returns how many more instances the quota of the group's namespace allows.
func RoomInQuota(r fsm.Reader, g *autoscaling.Group) int32 {
	limit, limited := r.Namespace(g.Namespace).Quota(autoscaling.QuotaInstances)
	if !limited || g.HostGroup != nil {
		return math.MaxInt32
	}
	return max(0, limit-UsedQuota(r, g))
}

// DescribeInstanceQuota returns how much of the quota of instances is in use.
func DescribeInstanceQuota(r fsm.Reader, g *autoscaling.Group) note.Note {
	limit, _ := r.Namespace(g.Namespace).Quota(autoscaling.QuotaInstances)
	return note.QuotaReached(autoscaling.QuotaInstances, g.Namespace, UsedQuota(r, g), limit)
}

// MustStopWaiting reports whether such a wait delays a successor or the deletion of the group. It ends with the next pass;
// see ExpireDeadline.
func MustStopWaiting(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) bool {
	if !assess.WaitsWhileOff(i) {
		return false
	}
	if g.State == autoscaling.GroupDeleting {
		return true
	}
	counts := r.Counts(g.UID)
	if g.Exclusive {
		return g.Desired > 0
	}
	isFull := counts.Usage.HasTooManyLeaving(&g.GroupSpec) || RoomInQuota(r, g) == 0
	return isFull && counts.Capacity < g.Desired
}
