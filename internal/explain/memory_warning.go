package explain

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/fsm"
)

// ReservationWarning says that the group reserves more memory than any host has, or any that can be rented; else "".
func ReservationWarning(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) string {
	if v == nil || v.Template.MemoryMiB > 0 { // a limit takes the place of the reservation
		return ""
	}
	var largest int64
	for h := range r.Hosts(v.Template.Provider) {
		largest = max(largest, h.Allocatable().MemoryMiB)
	}
	if hosts := r.HostGroup(v.Template.Provider); hosts != nil {
		for _, offer := range admission.MarketOf(r, hosts, autoscaling.Never).Offers {
			largest = max(largest, offer.Capacity.MemoryMiB)
		}
	}
	if largest == 0 || int64(g.MemoryReservationMiB) <= largest {
		return ""
	}
	return fmt.Sprintf("memoryReservationMib is %d MiB, and the largest host has %d MiB, so no group can grow on a host "+
		"with one of its instances: lower it, or set 0 to have the need measured", g.MemoryReservationMiB, largest)
}
