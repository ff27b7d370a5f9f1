package storage

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// LastServed returns an instance that the group has in service, or had last; or nil. Its record may not be final yet.
func LastServed(r fsm.Reader, g *autoscaling.Group) *autoscaling.Instance {
	var left *autoscaling.Instance // the last one that has failed over, whose record outlives its successors
	isLater := func(i *autoscaling.Instance) bool { return left == nil || i.CreateTime > left.CreateTime }
	for i := range r.Instances(g.UID) {
		switch {
		case !i.Served:
		case !HasFailedOver(r, i):
			return i
		case isLater(i):
			left = i
		}
	}
	for i := range r.FinalInstances(g.UID) { // the newest first
		if i.Served && isLater(i) {
			return i
		}
	}
	return left
}

// KeepsFailingOn reports whether the host has repeatedly failed to create a machine of the version since an instance
// served. That never degrades the host, because no other instance of the group shows that the host is at fault. A program
// that crashes does not count: it may refuse its data, and would start elsewhere without it.
func KeepsFailingOn(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion, h *autoscaling.Host) bool {
	failures := 0
	for i := range r.FinalInstances(g.UID) { // the newest first
		if i.Served {
			return false
		}
		gotNoMachine := i.MachineID == "" && i.Failure() != ""
		if gotNoMachine && i.Host == h.ID && r.ConfigurationVersion(i.Configuration, i.Version) == v {
			failures++
		}
		if failures == autoscaling.DegradedAfter {
			return true
		}
	}
	return false
}
