package lifecycle

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/fsm"
)

// FailsLately reports whether the host is broken, or launches that work elsewhere have just failed on it.
func FailsLately(h *autoscaling.Host, now autoscaling.Time) bool {
	return h.Rests(now.Add(-placement.BackoffMax))
}

// FailingHosts returns the staying hosts of a host group that fail lately.
func FailingHosts(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (found []*autoscaling.Host) {
	if g.HostGroup == nil {
		return nil
	}
	for h := range r.Hosts(g.HostGroup.Provider) {
		if h.IsBought() && !h.Bought.Leaving && FailsLately(h, now) {
			found = append(found, h)
		}
	}
	return found
}

// pauseAfterWaste returns what a backoff gains because the instance was paid for and never became a host. From the
// second time on it doubles, up to most of a day. Failures that cost nothing, such as a sold-out type, do not count.
func pauseAfterWaste(r fsm.Reader, i *autoscaling.Instance, failures int32) time.Duration {
	const base, maxDoublings = 5 * time.Minute, 8
	wasted := int32(0)
	for other := range r.FinalInstances(i.Group) {
		if other.MachineID != "" && !other.Served && other.Version == i.Version {
			wasted++
		}
	}
	return base<<min(wasted, failures-1, maxDoublings) - base
}
