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
		if i == nil || i.Provider != provider || !IsOurs(now, m, incarnation) {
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

// TakeReleased takes the machines out of the listing that belong to their users, and have the tag of an instance which
// has left them. The listing is old, a late call has tagged them, or their users have restored them. They are released again.
func (l *HostListing) TakeReleased(now fsm.View, provider, incarnation string) (released []providers.Machine) {
	if now.Hold() != nil {
		return nil
	}
	l.Machines = slices.DeleteFunc(slices.Clone(l.Machines), func(m providers.Machine) bool {
		isReleased := IsOurs(now, m, incarnation) && hasLeft(now, provider, &m)
		if isReleased {
			released = append(released, m.Clean())
		}
		return isReleased
	})
	return released
}

// IsOurs reports whether the machine has the tag of this incarnation, or of one that it continues.
func IsOurs(v fsm.View, m providers.Machine, incarnation string) bool {
	return m.Incarnation == incarnation || isAdopted(v, m)
}

// hasLeft reports whether the machine has outlived the instance in its tag. The machine's id decides, since the tag may
// be that of any instance that it has had, whose record may have expired.
func hasLeft(v fsm.View, provider string, m *providers.Machine) bool {
	i := v.FindInstance(instanceOf(m))
	isItsMachine := i != nil && i.Provider == provider && i.MachineID == m.ID
	switch {
	case isItsMachine && !i.State.Final():
		return false
	case isItsMachine && (i.Released || i.State == autoscaling.Detached || i.Origin == autoscaling.OriginAttached):
		return true
	}
	return v.Released(provider, m.ID) != nil || isAttached(v, provider, m.ID)
}

// isAttached reports whether a live instance has adopted the machine.
func isAttached(v fsm.View, provider, machineID string) bool {
	for g := range v.LiveGroups() {
		for i := range v.Instances(g.UID) {
			if i.MachineID == machineID && i.Origin == autoscaling.OriginAttached && i.Adopted && i.Provider == provider {
				return true
			}
		}
	}
	return false
}
