package assess

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// IsNewRental reports whether AS has rented the instance's machine, and that has not served for UsefulService.
func IsNewRental(r fsm.Reader, i *autoscaling.Instance, now autoscaling.Time) bool {
	if i.MachineID == "" || i.Origin != autoscaling.OriginCreated || i.ID.IsJob() || !Rents(r, i.Provider) {
		return false
	}
	return now.Sub(max(ServedAt(i), RentalTime(i))) < UsefulService
}

// MayBeReclaimed reports whether a check has failed a new machine of which nobody knows yet whether it still exists.
func MayBeReclaimed(r fsm.Reader, i *autoscaling.Instance) bool {
	return i.UnhealthySource().IsFallible() && !i.Stopped && IsNewRental(r, i, i.UnhealthySince())
}

// IsDemoted reports whether the zone and type go last in the order of the group's launches.
func IsDemoted(g *autoscaling.Group, zone, instanceType string, now autoscaling.Time) bool {
	return slices.ContainsFunc(g.Reclaims, func(r autoscaling.Reclaim) bool {
		return r.Zone == zone && r.Type == instanceType && r.Demotes(now)
	})
}
