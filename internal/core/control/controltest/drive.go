package controltest

import (
	"errors"
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// Step writes what plan.Look decides about every group, and finishes the current step of every
// live instance once, in the order of their ids. It reports whether anything changed.
func (w *World) Step() bool {
	before, sequence := w.View().LogPosition()
	var groups []autoscaling.UID
	for g := range w.View().Groups("") {
		groups = append(groups, g.UID)
	}
	for _, g := range groups {
		was := w.View()
		w.reconcile(g)
		for _, i := range slices.Collect(w.View().Instances(g)) {
			// Leaving INITIAL is a step of its own, which only a pass takes.
			if old := was.Instance(g, i.ID); old != nil && old.State != autoscaling.Initial {
				w.Write(func(tx *fsm.Tx) { w.answer(tx, i) })
			}
		}
	}
	after, next := w.View().LogPosition()
	return after != before || next != sequence
}

// StepTogether finishes the current step of all instances of a group in one function. In a
// large group it is much faster than Step.
func (w *World) StepTogether(group autoscaling.UID) {
	w.Write(func(tx *fsm.Tx) {
		for _, i := range slices.Collect(tx.Instances(group)) { // a copy: the loop changes the instances
			w.answer(tx, i)
		}
	})
}

// Drive steps until nothing changes.
func (w *World) Drive() {
	for range 1000 {
		if !w.Step() {
			return
		}
	}
	panic("the state does not come to rest")
}

// reconcile writes what one pass of the scheduler decides about a group.
func (w *World) reconcile(group autoscaling.UID) {
	for _, portion := range upkeep.Portions(w.View().Reader, w.Platform, group, w.Now, nil) {
		w.Write(portion)
	}
	outside := plan.Outside{Load: w.Ops.Platform.Load, ParkModes: w.Ops.Platform.ParkModes, NeedsReadiness: w.Ops.NeedsReadiness}
	for n, d := range plan.Look(w.View().Reader, group, w.Now, outside).Decisions {
		err := w.Do(func(tx *fsm.Tx) error { return d.Apply(tx, w.Ops) })
		isOutdated := n > 0 && errors.Is(err, upkeep.ErrNothingChanged) // by an earlier decision; the scheduler makes another pass
		if err != nil && !isOutdated {
			panic(err)
		}
	}
}

// answer reports that the instance's current step is done.
func (w *World) answer(tx *fsm.Tx, i *autoscaling.Instance) {
	switch step := i.Step; {
	case step == autoscaling.StepCreate && i.Origin == autoscaling.OriginAttached:
		w.adopt(tx, i)
	case step == autoscaling.StepCreate:
		w.create(tx, i)
	case step == autoscaling.StepStart:
		reports.RecordMachineRunning(tx, machine(i))
	case step == autoscaling.StepCheck:
		w.healthy(tx, i)
	case step == autoscaling.StepPark:
		reports.RecordMachineParked(tx, machine(i))
	case step == autoscaling.StepStop:
		reports.RecordMachineStopped(tx, i.Group, i.ID)
	case step == autoscaling.StepDelete:
		reports.RecordMachineDeleted(tx, i.Group, i.ID)
	case step == autoscaling.StepRelease:
		reports.RecordMachineReleased(tx, i.Group, i.ID)
	case i.State == autoscaling.Initial:
		upkeep.BeginLaunches(tx, i.Group, []autoscaling.InstanceID{i.ID}, upkeep.SurveyOf(tx.Reader, tx.Group(i.Group), tx.Now()))
	default: // also an instance at rest, if the group has other pools or lists than before
		w.attach(tx, i)
	}
}

// create reports that the instance's machine was made, or why not.
func (w *World) create(tx *fsm.Tx, i *autoscaling.Instance) {
	failure := reports.LaunchFailure{Group: i.Group, Instance: i.ID}
	if w.ZoneFull[i.Zone] || w.ZoneFull[i.Zone+"/"+i.InstanceType] {
		failure.OutOfCapacity, failure.Message = true, note.Text("no room in zone "+i.Zone)
	} else if w.LaunchFails != nil {
		failure.Message = note.Text(w.LaunchFails(i))
	}
	if failure.Message != "" {
		reports.RecordLaunchFailed(tx, failure)
		return
	}
	if w.Launch != nil {
		w.Launch(tx, i, machine(i))
		return
	}
	reports.RecordMachineCreated(tx, machine(i))
}

// attach confirms the pending changes of the instance's access lists and pools.
func (w *World) attach(tx *fsm.Tx, i *autoscaling.Instance) {
	one := []autoscaling.InstanceID{i.ID}
	for _, l := range i.AccessLists {
		r := reports.Access{Group: i.Group, Provider: l.Provider, List: l.List}
		switch l.State {
		case autoscaling.AttachmentAdding:
			r.Added = one
		case autoscaling.AttachmentRemoving:
			r.Removed = one
		}
		reports.RecordAccess(tx, r)
	}
	for _, b := range i.Balancers {
		r := reports.Targets{Group: i.Group, Provider: b.Provider, Pool: b.Pool}
		switch b.State {
		case autoscaling.AttachmentAdding:
			r.Added = one
		case autoscaling.AttachmentRemoving:
			r.Removed = one
		case autoscaling.AttachmentDraining:
			if w.SlowDrains {
				continue
			}
			reports.RecordDrained(tx, reports.Drained{Group: i.Group, Provider: b.Provider, Pool: b.Pool, Instances: one})
		}
		reports.RecordTargets(tx, r)
	}
}

// adopt reports that the machine of an attached instance was adopted, as the platform
// knows it.
func (w *World) adopt(tx *fsm.Tx, i *autoscaling.Instance) {
	m := w.Platform.Machine(i.Provider, i.MachineID)
	if w.LaunchFails != nil {
		if why := w.LaunchFails(i); why != "" {
			reports.RecordLaunchFailed(tx, reports.LaunchFailure{Group: i.Group, Instance: i.ID, Message: note.Text(why)})
			return
		}
	}
	reports.RecordMachineAdopted(tx, reports.Machine{Group: i.Group, Instance: i.ID, MachineID: i.MachineID, Addresses: m.Addresses})
}

func (w *World) healthy(tx *fsm.Tx, i *autoscaling.Instance) {
	for _, b := range i.Balancers {
		reports.RecordTargetHealth(tx, reports.Health{Group: i.Group, Instance: i.ID, Provider: b.Provider, Pool: b.Pool, Healthy: true})
	}
	if i := tx.Instance(i.Group, i.ID); i.Step != autoscaling.StepCheck {
		return
	}
	reports.RecordProbe(tx, reports.Health{Group: i.Group, Instance: i.ID, Healthy: true})
}

func machine(i *autoscaling.Instance) reports.Machine {
	return reports.Machine{
		Group: i.Group, Instance: i.ID, MachineID: "m-" + string(i.ID[2:]), Addresses: []string{address(i.ID)},
	}
}

// address returns an address that is unique for the first 65,536 instances.
func address(id autoscaling.InstanceID) string {
	var high, low byte
	fmt.Sscanf(string(id[len(id)-4:]), "%02x%02x", &high, &low)
	return fmt.Sprintf("10.0.%d.%d", high, low)
}
