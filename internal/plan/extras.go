package plan

import (
	"slices"

	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// TakeExtras takes the machines out of the listing that a late or repeated call has created for a known instance: it
// has another machine, or had ended before the listing began. They never serve.
func (l *HostListing) TakeExtras(now fsm.View, provider, incarnation string) (extras []providers.Machine) {
	l.Machines = slices.DeleteFunc(slices.Clone(l.Machines), func(m providers.Machine) bool {
		i := now.FindInstance(instanceOf(&m))
		isOurs := m.Incarnation == incarnation || isAdopted(now, m)
		if i == nil || i.Provider != provider || !isOurs {
			return false
		}
		isSecond := i.MachineID != "" && i.MachineID != m.ID
		isLate := i.State.Final() && i.MachineID == "" && IsStranger(l.Before, provider, m, incarnation)
		if isSecond || isLate {
			extras = append(extras, m.Clean())
		}
		return isSecond || isLate
	})
	return extras
}
