package reports

import (
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// HasMoved reports whether a running machine does not have its instance's main address. Further addresses
// may come and go. The first one may come late, after step START.
func HasMoved(i *autoscaling.Instance, addresses []string) bool {
	if !i.MachineRunning || len(addresses) == 0 {
		return false
	}
	if len(i.Addresses) == 0 {
		return i.State != autoscaling.Pending || i.Step != autoscaling.StepStart && i.Step != autoscaling.StepCreate
	}
	return !slices.Contains(addresses, i.Addresses[0])
}

// RecordAddresses records the addresses of a machine that has got one late, or that others have connected otherwise.
// Access lists and pools follow.
func RecordAddresses(tx *fsm.Tx, r Machine) {
	i := lifecycle.LiveInstance(tx, r.Group, r.Instance)
	if i == nil || !HasMoved(i, r.Addresses) {
		return
	}
	c := *i
	if len(i.Addresses) == 0 {
		c.Addresses = r.Addresses
		lifecycle.PutInstance(tx, &c)
		return
	}
	message := note.AddressesChanged(strings.Join(i.Addresses, ", "), strings.Join(r.Addresses, ", "))
	c.Addresses = r.Addresses
	lifecycle.AddTimelineEntry(tx, &c, c.Step, message)
	lifecycle.PutInstance(tx, &c)
	tx.Emit(lifecycle.InstanceEvent(tx, &c, autoscaling.EventDriftRepaired, message))
}
