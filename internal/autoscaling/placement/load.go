package placement

import "github.com/asctl/as/internal/autoscaling"

// The resource limits of its instances do not tell how full a host is: a container may have no memory limit, and groups keep
// room for instances that they are about to launch. This file adds those amounts to the limits. A container's use is its
// measured memory, and its need is the memory that it is expected to use.

// Fit says what counts as taken on a host when a new instance is tested for room. Each value includes those before it. The
// more urgent a launch is, the lower its Fit.
type Fit uint8

// The fits.
const (
	BesideLimits Fit = iota
	BesideUse        // what the containers of the host use
	BesideNeeds      // the higher of need and use for each container, and the places that groups keep
	BesideAll        // Load.SecondPlace, too
)

// Size is the room that one or more instances take on a host.
type Size struct {
	Limits  autoscaling.Resources
	NeedMiB int64 // the need of the instances that have no memory limit
}

// Plus returns the sum of s and n times other.
func (s Size) Plus(other Size, n int64) Size {
	return Size{Limits: s.Limits.Plus(other.Limits, n), NeedMiB: s.NeedMiB + n*other.NeedMiB}
}

// Load is what is taken of a host beyond the limits of its instances. With the zero value, each counts with its limits.
type Load struct {
	// UseMiB is the use of all containers minus their memory limits. It is negative if they use less than their limits.
	UseMiB int64
	// NeedMiB is the same for the higher of need and use.
	NeedMiB int64
	// Kept is the room that groups have reserved for their instances, and do not use now.
	Kept Size
	// SecondPlace is room for a second instance of a group that has a balancer and only one, so that a deploy can start the new
	// instance before it stops the old one. All such groups of a provider share it, on one host.
	SecondPlace Size
	// Overcommit is how many MiB of limits the host admits for each MiB that it has; 0: one. The host's capacity includes this
	// factor. Use and need must fit in real memory, so Total multiplies them by it, and MissingMiB divides its result.
	Overcommit float64
}

// With returns the load with a new instance, whose need counts in both UseMiB and NeedMiB.
func (l Load) With(needMiB int64) Load {
	l.UseMiB += needMiB
	l.NeedMiB += needMiB
	return l
}

// Total returns what the host's allocatable capacity has to hold for the fit, given the limits of its instances.
func (l Load) Total(limits autoscaling.Resources, fit Fit) autoscaling.Resources {
	var extra Size
	switch fit {
	case BesideLimits:
	case BesideUse:
		extra = Size{NeedMiB: max(0, l.UseMiB)}
	case BesideNeeds:
		extra = Size{NeedMiB: l.NeedMiB}.Plus(l.Kept, 1)
	case BesideAll:
		extra = Size{NeedMiB: l.NeedMiB}.Plus(l.Kept, 1).Plus(l.SecondPlace, 1)
	}
	total := limits.Plus(extra.Limits, 1)
	total.MemoryMiB += int64(float64(extra.NeedMiB) * max(1, l.Overcommit))
	return total
}

// MissingMiB returns how much memory a host of the capacity lacks for the fit.
func (l Load) MissingMiB(capacity, limits autoscaling.Resources, fit Fit) int64 {
	over := l.Total(limits, fit).MemoryMiB - capacity.MemoryMiB
	if capacity.MemoryMiB == 0 || over <= 0 {
		return 0
	}
	return max(1, int64(float64(over)/max(1, l.Overcommit)))
}
