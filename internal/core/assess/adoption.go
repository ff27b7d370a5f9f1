package assess

import "github.com/asctl/as/internal/autoscaling"

// A state that was restored from a backup may not know all machines. This file helps to compare it with those that exist.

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

// MayHaveEnteredStandby reports whether the instance of a restored state could have been put on standby since that was saved.
func MayHaveEnteredStandby(g *autoscaling.Group, i *autoscaling.Instance) bool {
	hasStandby := ReusesMachines(g) && !g.Exclusive && g.State != autoscaling.GroupDeleting
	return hasStandby && i.State == autoscaling.InService && i.RemovalDeadline() == nil
}
