package assess

import "github.com/asctl/as/internal/autoscaling"

// A cluster's state that was restored from a backup is older than the machines that exist. So it is held at first: AS does not
// act on it, and compares it with what the providers list. Adoption then brings the records in line with those machines.

// ListedMachine is a machine with the cluster's tag, as its provider lists it while the state is held.
type ListedMachine struct {
	MachineStatus
	Provider, Type string
	Group          string // full name; "" if the provider does not tell, or the machine was attached
	Ended, Parked  bool
	Restartable    bool // it outlasts its end, and people may start it again
	Published      *autoscaling.Published
	Check          autoscaling.MachineCheck
	ImageDigest    string
}

// MayHaveEnteredStandby reports whether the instance could have been put on standby since the backup was taken. People may stop a
// machine on standby and want it back, so adoption puts such an instance on standby if its machine is off, and does not delete
// it.
func MayHaveEnteredStandby(g *autoscaling.Group, i *autoscaling.Instance) bool {
	hasStandby := ReusesMachines(g) && !g.Exclusive && g.State != autoscaling.GroupDeleting
	return hasStandby && i.State == autoscaling.InService && i.RemovalDeadline() == nil
}
