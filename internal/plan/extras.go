package plan

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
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

// TakeReleased takes the machines out of the listing that have the tag of an instance which has left them to their
// users. The listing is old, a late call has tagged them, or their users have restored them. They are released again.
func (l *HostListing) TakeReleased(now fsm.View, provider, incarnation string) (released []providers.Machine) {
	if now.Hold() != nil {
		return nil
	}
	l.Machines = slices.DeleteFunc(slices.Clone(l.Machines), func(m providers.Machine) bool {
		isOurs := m.Incarnation == incarnation || isAdopted(now, m)
		isReleased := isOurs && hasLeft(now, provider, &m)
		if isReleased {
			released = append(released, m.Clean())
		}
		return isReleased
	})
	return released
}

// hasLeft reports whether the instance in the machine's tag has ended, and has left that machine alive.
func hasLeft(v fsm.View, provider string, m *providers.Machine) bool {
	i := v.FindInstance(instanceOf(m))
	if i == nil {
		r := v.Released(provider, m.ID)
		return r != nil && r.Instance == instanceOf(m)
	}
	hasEnded := i.State.Final() && i.Provider == provider && i.MachineID == m.ID
	return hasEnded && (i.State == autoscaling.Detached || i.Origin == autoscaling.OriginAttached)
}
