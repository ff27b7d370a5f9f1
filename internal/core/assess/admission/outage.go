package admission

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// Long pauses after failures protect money and the instances that serve. A group that has neither to lose would only
// stay down after the cause is gone, so its pauses stop doubling early.
const (
	outageFailures = 4
	// OutagePause is the longest pause of such a group, 40 s. It leaves the attempt a third of a minute.
	OutagePause = placement.BackoffBase << (outageFailures - 1)
)

// RetriesOften reports whether the group has nothing healthy in service, and can launch without renting anything.
func RetriesOften(r fsm.Reader, g *autoscaling.Group) bool {
	return g.State == autoscaling.GroupActive && !servesAny(r, g) && len(FreeHosts(r, g)) > 0
}

// FailuresForPause returns how many of the group's failures in a row lengthen its next pause.
func FailuresForPause(r fsm.Reader, g *autoscaling.Group, failures int32) int32 {
	if failures > outageFailures && RetriesOften(r, g) {
		return outageFailures
	}
	return failures
}

// PauseOf returns how long the backoff lasts after its last failure, as the group is now.
func PauseOf(r fsm.Reader, g *autoscaling.Group, b autoscaling.Backoff) time.Duration {
	b.Failures = FailuresForPause(r, g, b.Failures)
	return placement.LaunchDelay(&b, g.UID)
}

func servesAny(r fsm.Reader, g *autoscaling.Group) bool {
	counts := r.Counts(g.UID)
	inService := counts.ByState[autoscaling.InService]
	if inService == 0 || inService > counts.Unhealthy {
		return inService > 0
	}
	for i := range r.Instances(g.UID) { // unhealthy instances may also be those that are leaving
		if i.State == autoscaling.InService && i.Health != autoscaling.HealthUnhealthy {
			return true
		}
	}
	return false
}

// FreeHosts returns the hosts on which a launch of the group costs nothing more: they exist, and have room for it or
// hold an instance that it follows. A provider without hosts may rent its machines, also if it names no prices.
func FreeHosts(r fsm.Reader, g *autoscaling.Group) (hosts []*autoscaling.Host) {
	v := assess.ConfigurationOf(r, g)
	if v == nil || g.HostGroup != nil || assess.Rents(r, v.Template.Provider) {
		return nil
	}
	size := placement.DemandOf(&g.GroupSpec, &v.Template).Size
	pin := DecideVolumes(r, g, v)
	for h := range r.Hosts(v.Template.Provider) {
		if h.IsBroken() || !pin.Allows(h) || !Reaches(r, g, v, h) {
			continue
		}
		taken, own := r.HostUse(g.UID, h.Provider, h.ID)
		if own.Instances > 0 || h.Allocatable().Hold(taken.Plus(size, 1)) {
			hosts = append(hosts, h)
		}
	}
	return hosts
}
