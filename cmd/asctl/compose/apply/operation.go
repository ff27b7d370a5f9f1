package apply

import (
	"slices"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Operation is one thing that an apply does. Of those that are due, the first in the plan goes first.
type Operation struct {
	Action Action
	// Service is the id of the service that it changes.
	Service string
	// Patch is for Adjust and Reroute.
	Patch
	// Awaits has the ids of the services that have to be ready before it is due.
	Awaits []string
	// Precedes has the ids of services. If there are any, it is due only when the turn of one is.
	Precedes []string
	// Spares has the ids of the services whose task it would break. It waits while one of these runs.
	Spares []string
	// IsLast reports that it is due only when all else is done, and nothing has failed the command.
	IsLast bool
}

// Action is the kind of an operation.
type Action int

const (
	// Reclaim makes groups wait for the restore of deleted volumes.
	Reclaim Action = iota
	// Delete deletes a service, and keeps its volumes.
	Delete
	// Adjust patches a group as a part of what its documents ask for, so it gets no line of output.
	Adjust
	// Write is the turn of a service. It is due when the services of its depends_on can be used.
	Write
	// Reroute patches the host names of a group.
	Reroute
)

// Patch sets the fields of a group that Paths names. Without any, it creates the group.
type Patch struct {
	Group *pb.Group
	Paths []string
}

// LeavesPools reports whether the patch takes the last balancer from its group.
func (p Patch) LeavesPools() bool {
	return slices.Contains(p.Paths, "balancers") && len(p.Group.Balancers) == 0
}

// addPatch adds an operation that changes a group when the services are ready.
func (p *planner) addPatch(action Action, patch Patch, awaits ...string) {
	p.Operations = append(p.Operations, Operation{Action: action, Service: idOf(patch.Group), Patch: patch, Awaits: awaits})
}

// orderOperations adds the turns and the deletions to the patches. Patches that await nothing come before the turns,
// and so before any container starts.
func (p *planner) orderOperations() {
	first := []Operation{{Action: Reclaim}}
	for _, o := range p.Orphans {
		deletion := Operation{Action: Delete, Service: o.ID, Precedes: o.heirs}
		if p.goesAtOnce(o.ID) {
			first = append(first, deletion)
		} else if o.Deletion == First {
			p.Operations = append(p.Operations, deletion)
		}
	}
	p.Operations = append(first, p.Operations...)
	var all []string
	for _, t := range p.Turns {
		all = append(all, t.ID)
		p.Operations = append(p.Operations, Operation{Action: Write, Service: t.ID, Awaits: t.Awaits})
	}
	for _, id := range p.Deleted(Last) {
		p.Operations = append(p.Operations, Operation{Action: Delete, Service: id, Awaits: all, IsLast: true})
	}
}

// HandsOverTo reports whether some routes do not reach the state of the files unless the service is ready.
func (p *Plan) HandsOverTo(t *Turn) bool {
	return slices.ContainsFunc(p.Operations, func(o Operation) bool { return o.Action == Reroute && slices.Contains(o.Awaits, t.ID) })
}

// Awaits reports whether an operation comes only when the service is ready.
func (p *Plan) Awaits(t *Turn) bool {
	return slices.ContainsFunc(p.Operations, func(o Operation) bool { return slices.Contains(o.Awaits, t.ID) })
}

// DelaysTurn reports whether the turn of another service awaits this one, so that the apply cannot end without it.
func (p *Plan) DelaysTurn(t *Turn) bool {
	return slices.ContainsFunc(p.Turns, func(other *Turn) bool { return slices.Contains(other.Awaits, t.ID) })
}
