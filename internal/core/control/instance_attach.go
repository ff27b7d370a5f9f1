package control

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// AttachInstancesRequest asks to make existing machines instances of the group. The
// machines are at the provider of the group's configuration (assess.ProviderOf).
type AttachInstancesRequest struct {
	Caller
	Group      GroupName
	MachineIDs []string // as the provider names them, 1 to MaxBatch
	// Entrusted machines may be terminated as if the service had created them. Others are
	// released when their instance leaves.
	Entrusted bool
	RunHooks  bool // launch hooks hold the instances
}

// AttachInstances opens an ATTACH activity and raises desired by the number of
// machines. The provider decides in the end: a machine that another group or cluster
// has marked meanwhile fails.
func (o Operations) AttachInstances(tx *fsm.Tx, req AttachInstancesRequest) (*autoscaling.Activity, error) {
	g, err := FindGroup(tx.Reader, req.Group)
	if err != nil {
		return nil, err
	}
	if err := checkNoHostGroup(g, "attach", ownsMachines); err != nil {
		return nil, err
	}
	if err := checkNumber("machine_ids", "machine", len(req.MachineIDs), MaxBatch); err != nil {
		return nil, err
	}
	a := newManualRequest(req.Caller, note.Attached(req.name(), describeMachines(req.MachineIDs), g.ID))
	a.kind = autoscaling.Attach
	a.allowBusy, a.allowInCooldown = true, true
	a.cooldown = g.DefaultCooldown
	to := g.Desired + int32(len(req.MachineIDs))
	r := firstRefusal(
		func() *refusal { return refuseRequest(tx, g, &a) },
		func() *refusal { return refuseIfExclusive(g) },
		func() *refusal { return refuseIfSuspended(g, autoscaling.ProcessLaunch) },
		func() *refusal { return refuseWithoutProvider(tx.Reader, g) },
	)
	var machines []assess.MachineStatus
	if r == nil {
		machines, r = o.findAttachable(tx, g, req.MachineIDs)
	}
	if r != nil && r.reason == autoscaling.NotFound { // as with any name: an error, not an outcome
		return nil, r.err(tx, g)
	}
	if r == nil {
		r = firstRefusal(
			func() *refusal { return refuseOutOfBounds(g, to) },
			func() *refusal { return o.refuseUnusable(tx, g) },
			func() *refusal { return refuseBeyondBound(tx, g, to) },
			func() *refusal { return refuseBeyondQuota(tx, g, int32(len(machines))) },
		)
	}
	if r != nil {
		return recordRefusal(tx, g, &a, r), nil
	}
	activity := openMove(tx, *g, to, &a)
	lifecycle.AttachMachines(tx, tx.Group(g.UID), activity, machines, req.Entrusted, req.RunHooks, a.action)
	lifecycle.PutActivity(tx, activity)
	return tx.Activity(activity.ID), nil
}

// describeMachines returns the machine or how many there are.
func describeMachines(ids []string) note.Note {
	if len(ids) == 1 {
		return note.OneMachine(ids[0])
	}
	return note.Machines(len(ids))
}

func refuseWithoutProvider(r fsm.Reader, g *autoscaling.Group) *refusal {
	if assess.ProviderOf(r, g) != "" {
		return nil
	}
	return refuse(autoscaling.DependencyMissing, note.NoProvider(g.ID))
}

// findAttachable returns the machines, or a refusal that names each one that cannot be
// attached.
func (o Operations) findAttachable(tx *fsm.Tx, g *autoscaling.Group, ids []string) ([]assess.MachineStatus, *refusal) {
	b := batch{field: "machine_ids"}
	provider := assess.ProviderOf(tx.Reader, g)
	taken := beingAttached(tx.Reader, provider)
	machines := make([]assess.MachineStatus, len(ids))
	for n, id := range ids {
		m := o.Platform.Machine(provider, id)
		if m.ID == "" {
			m.ID = id
		}
		if reason, why := refuseMachine(tx, g, m, taken); reason != "" {
			b.refuse(n, reason, why)
		}
		taken[m.ID] = note.MachineTwice(m.ID)
		machines[n] = m
	}
	return machines, b.refusal()
}

// refuseMachine returns why the machine cannot be attached; an empty reason: it can.
func refuseMachine(tx *fsm.Tx, g *autoscaling.Group, m assess.MachineStatus,
	taken map[string]note.Note) (autoscaling.Reason, note.Note) {
	foreign := m.Cluster != "" && m.Cluster != string(tx.Cluster().ID)
	switch {
	case m.Reason != "":
		return m.Reason, m.Problem
	case foreign:
		return autoscaling.PermissionDenied, note.ForeignMachine(m.ID)
	case m.Instance != "" && !isUndecided(tx.Reader, assess.ProviderOf(tx.Reader, g), m):
		return autoscaling.InUse, describeOwner(tx.Reader, m)
	case taken[m.ID] != "":
		return autoscaling.InUse, taken[m.ID]
	case m.Restricted && m.Instance == "" && !wasReleasedIn(tx.Reader, g, m): // with an instance, it is undecided
		return autoscaling.PermissionDenied, note.MachineRestricted(m.ID, g.Namespace, assess.ProviderOf(tx.Reader, g))
	case !m.Running:
		return autoscaling.WrongState, note.MachineStopped(m.ID)
	case isInForeignZone(g, m):
		return autoscaling.WrongState, note.MachineElsewhere(m.ID, m.Zone, g.ID)
	}
	return "", ""
}

// wasReleasedIn reports whether the machine was last an instance in the group's namespace.
func wasReleasedIn(r fsm.Reader, g *autoscaling.Group, m assess.MachineStatus) bool {
	released := r.Released(assess.ProviderOf(r, g), m.ID)
	return released != nil && released.Namespace == g.Namespace
}

// isUndecided reports whether the machine is one that a restored state does not know, and that no caller had removed
// or abandoned.
func isUndecided(r fsm.Reader, provider string, m assess.MachineStatus) bool {
	o := r.Orphan(provider, m.Instance)
	isAbandoned := m.Incarnation != "" && !slices.Contains(r.Cluster().AcceptedIncarnations, m.Incarnation)
	return o != nil && o.RemoveAfter == 0 && !o.Instance.IsJob() && !isAbandoned
}

// describeOwner returns which instance of which group has the machine.
func describeOwner(r fsm.Reader, m assess.MachineStatus) note.Note {
	i := r.FindInstance(m.Instance)
	if i == nil {
		return note.MachineOwned(m.ID, m.Instance)
	}
	g := r.Group(i.Group)
	switch {
	case g == nil:
		return note.MachineOwned(m.ID, m.Instance)
	case i.State.Final():
		return note.MachineLeaving(m.ID, m.Instance, g.ID)
	}
	return note.MachineOwned(m.ID, m.Instance, g.ID)
}

// beingAttached returns the machines that are being attached and do not bear the cluster's
// mark yet, with the reason why another request cannot have them, by the platform's name.
func beingAttached(r fsm.Reader, provider string) map[string]note.Note {
	taken := map[string]note.Note{}
	for g := range r.LiveGroups() {
		for a := range r.RunningActivities(g.UID) {
			if a.Kind != autoscaling.Attach {
				continue
			}
			for i := range r.InstancesSince(g.UID, a.StartTime) {
				if i.Activity == a.ID && !i.Adopted && i.Provider == provider {
					taken[i.MachineID] = note.MachineAttaching(i.MachineID, g.ID, i.ID)
				}
			}
		}
	}
	return taken
}

// isInForeignZone reports whether the machine is in a zone that the group does not
// have: rebalancing would replace it as soon as it serves. A group without named zones
// accepts machines of all zones.
func isInForeignZone(g *autoscaling.Group, m assess.MachineStatus) bool {
	return m.Zone != "" && m.Zone != autoscaling.DefaultZone && !g.HasZone(m.Zone) && !g.HasZone(autoscaling.DefaultZone)
}
