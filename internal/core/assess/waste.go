package assess

import (
	"cmp"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// This file finds the rented machines that did no useful work, and lengthens backoffs for them. It reads them
// from the records of instances, so every leader finds the same. See "Wasted machines" in ../upkeep/DESIGN.md.

const (
	// UsefulService is how long a machine has to serve, after its grace period, before its failure is no waste.
	UsefulService = 10 * time.Minute
	// From the second wave of waste on, the pause doubles from wastePauseBase, up to most of a day.
	wastePauseBase    = 5 * time.Minute
	maxWasteDoublings = 8
)

// Waste is the wasted machines that a group has rented since its last useful one.
type Waste struct {
	Machines []*autoscaling.Instance // in the order of their rental
	// since is the earliest rental that counts.
	since autoscaling.Time
	// lastUse is when the last useful machine stopped serving, given that none serves.
	lastUse autoscaling.Time
}

// CountsWaste reports whether a machine that the group launches in vain costs more than the attempt's time.
func CountsWaste(r fsm.Reader, g *autoscaling.Group) bool {
	return g.HostGroup != nil || r.Catalog(ProviderOf(r, g)).BillingPeriod > 0
}

// WasteOf returns the waste of a group, in all zones and of all types.
func WasteOf(r fsm.Reader, g *autoscaling.Group) Waste {
	if !CountsWaste(r, g) {
		return Waste{}
	}
	return wasteAmong(r, g, func(*autoscaling.Instance) bool { return true })
}

// HasWaste reports whether ResetLaunchFailures would forget wasted machines.
func HasWaste(r fsm.Reader, g *autoscaling.Group) bool { return len(WasteOf(r, g).Machines) > 0 }

// wasteAmong returns the waste among the instances that accept returns true for.
func wasteAmong(r fsm.Reader, g *autoscaling.Group, accept func(*autoscaling.Instance) bool) (w Waste) {
	w.since = g.WasteResetTime
	add := func(i *autoscaling.Instance) {
		switch {
		case !isRented(i) || !accept(i):
		case WhyWasted(g, i) != "":
			w.Machines = append(w.Machines, i)
		case i.Served:
			w.since = max(w.since, RentalTime(i)+1)
			w.lastUse = max(w.lastUse, i.StateTime, i.UnhealthySince(), silentSince(r, i))
		}
	}
	for i := range r.Instances(g.UID) {
		add(i)
	}
	for i := range r.FinalInstances(g.UID) { // the newest first
		if i.EndTime < w.since {
			break
		}
		add(i)
	}
	w.Machines = slices.DeleteFunc(w.Machines, func(i *autoscaling.Instance) bool { return RentalTime(i) < w.since })
	slices.SortStableFunc(w.Machines, byRentalTime)
	return w
}

func isRented(i *autoscaling.Instance) bool {
	return i.MachineID != "" && i.Origin == autoscaling.OriginCreated && !i.Warm
}

// RentalTime returns when the instance's machine was created.
func RentalTime(i *autoscaling.Instance) autoscaling.Time {
	return max(i.CreateTime, i.MachineCreateTime) // the platform's clock may be behind
}

func byRentalTime(a, b *autoscaling.Instance) int { return cmp.Compare(RentalTime(a), RentalTime(b)) }

// silentSince returns since when the host that the instance is does not respond; 0: it does, or it is no host.
func silentSince(r fsm.Reader, i *autoscaling.Instance) autoscaling.Time {
	if h := HostOf(r, i); h != nil {
		return cmp.Or(h.UnreachableSince, h.LostSince)
	}
	return 0
}

// WhyWasted returns why the instance's machine did no useful work; "": it did, or still may.
func WhyWasted(g *autoscaling.Group, i *autoscaling.Instance) note.Note {
	switch {
	case i.Failure() != "":
		return i.Failure()
	case isCancelled(i):
		return note.RemovedUnused()
	case isEarly(g, i, i.UnhealthySince()):
		return note.Unhealthy(i.UnhealthySource(), i.UnhealthyReason())
	}
	return ""
}

// isCancelled reports whether the instance was removed before it served or failed, as by a scale-in.
func isCancelled(i *autoscaling.Instance) bool {
	return !i.Served && !IsStaying(i) && i.Failure() == ""
}

// HasFailure reports whether a machine has failed, and was not only removed before it served.
func (w Waste) HasFailure() bool { return w.waves() > 0 }

// isEarly reports whether a failure at that time, which is 0 for none, ends the instance's service before it is useful.
func isEarly(g *autoscaling.Group, i *autoscaling.Instance, failure autoscaling.Time) bool {
	if failure == 0 {
		return false
	}
	served, ok := FirstServed(i.Timeline)
	return ok && failure.Sub(served) < UsefulService+g.For(i).HealthCheck.GracePeriod
}

// wasteTime returns when a machine turned out to be wasted.
func wasteTime(i *autoscaling.Instance) autoscaling.Time {
	for e := range i.Timeline.All() {
		isFailure := e.Message != "" && e.Message == i.Failure()
		if isFailure || e.State.LeavingForGood() {
			return autoscaling.Earliest(e.Time, i.UnhealthySince())
		}
	}
	return cmp.Or(i.UnhealthySince(), i.StateTime)
}

// waves returns how many attempts have failed. A machine that was rented before a failure was known is no new attempt.
func (w Waste) waves() (n int) {
	known := autoscaling.Time(0)
	for _, i := range w.Machines {
		if RentalTime(i) >= known && !isCancelled(i) {
			n++
			known = wasteTime(i)
		}
	}
	return n
}

// pause returns what a backoff gains by the waste.
func (w Waste) pause() time.Duration {
	return wastePauseBase<<min(max(w.waves()-1, 0), maxWasteDoublings) - wastePauseBase
}

// Cause returns why the last machine was wasted. There has to be one.
func (w Waste) Cause(g *autoscaling.Group) note.Note {
	return WhyWasted(g, w.Machines[len(w.Machines)-1])
}

// PauseAfterWaste returns what the backoff of the instance's placement gains if its machine is wasted. Failures that
// cost nothing, such as a sold-out type, do not count. i is the caller's own copy, which may not be put yet.
func PauseAfterWaste(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) time.Duration {
	if !isRented(i) || !CountsWaste(r, g) || WhyWasted(g, i) == "" {
		return 0
	}
	w := wasteAmong(r, g, func(other *autoscaling.Instance) bool {
		isSameVersion := other.Configuration == i.Configuration && other.Version == i.Version
		return other.ID != i.ID && isSameVersion && other.Zone == i.Zone && other.InstanceType == i.InstanceType
	})
	if len(w.Machines) == 0 || RentalTime(i) < w.since {
		return 0
	}
	w.Machines = append(w.Machines, i)
	slices.SortStableFunc(w.Machines, byRentalTime)
	return w.pause()
}

// PausesAfterWaste reports whether the backoff is longer because of wasted machines.
func PausesAfterWaste(r fsm.Reader, g *autoscaling.Group, b autoscaling.Backoff) bool {
	isThere := func(i *autoscaling.Instance) bool { return i.Zone == b.Zone && i.InstanceType == b.Type }
	return CountsWaste(r, g) && wasteAmong(r, g, isThere).pause() > 0
}

// SilenceDue reports whether FollowSilence has something to write about a rented host and its instance.
func SilenceDue(g *autoscaling.Group, i *autoscaling.Instance, h *autoscaling.Host) bool {
	switch {
	case !i.Served:
		return false
	case i.Failure() != "":
		return !h.IsSilent()
	}
	return isEarly(g, i, h.UnreachableSince)
}
