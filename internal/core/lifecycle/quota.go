package lifecycle

import (
	"math"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// RoomInQuota returns how many more instances the quota of the group's namespace allows.
func RoomInQuota(r fsm.Reader, g *autoscaling.Group) int32 {
	limit, limited := r.Namespace(g.Namespace).Quota(autoscaling.QuotaInstances)
	if !limited || g.HostGroup != nil {
		return math.MaxInt32
	}
	return max(0, limit-usedQuota(r, g))
}

// DescribeInstanceQuota returns how much of the quota of instances is in use.
func DescribeInstanceQuota(r fsm.Reader, g *autoscaling.Group) note.Note {
	limit, _ := r.Namespace(g.Namespace).Quota(autoscaling.QuotaInstances)
	return note.QuotaReached(autoscaling.QuotaInstances, g.Namespace, usedQuota(r, g), limit)
}
