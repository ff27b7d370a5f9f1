package apply

import (
	"slices"

	"github.com/asctl/as/cmd/asctl/compose/data"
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
	// Spares has the ids of services whose task an earlier apply may have left running. It would break that task, and
	// so lets it end first.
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
		deletion := Operation{Action: Delete, Service: o.ID, Precedes: o.heirs, Spares: p.runningTasks()}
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
		p.Operations = append(p.Operations, Operation{Action: Write, Service: t.ID, Awaits: t.Awaits, Spares: p.tasksBrokenBy(t)})
	}
	for _, id := range p.Deleted(Last) {
		p.Operations = append(p.Operations, Operation{Action: Delete, Service: id, Awaits: all, Spares: p.runningTasks(), IsLast: true})
	}
}

// runningTasks returns the ids of the project's services whose task or preDeploy may not have ended.
func (p *planner) runningTasks() (ids []string) {
	for _, g := range p.groups() {
		if p.isOwn(g) && g.PreDeployStatus.GetWaitReason() != "" {
			ids = append(ids, idOf(g))
		}
	}
	return ids
}

// tasksBrokenBy returns the running tasks that may use a service which its turn stops, such as their database. Many
// files lack depends_on, so any task may use a service with data. The server orders the jobs of one service, but not
// those of a task and of the orphan that it replaces.
func (p *planner) tasksBrokenBy(t *Turn) []string {
	stops := t.Group.Exclusive && t.had.GetCounts().GetInService() > 0 && p.Deploys(t.Service)
	hasData := len(data.Written(t.ran)) > 0 || len(p.image(t.ID).GetVolumes()) > 0
	return slices.DeleteFunc(without(p.runningTasks(), []string{t.ID}), func(id string) bool {
		task := p.Turn(id)
		mayUse := hasData || task == nil || p.needs(task, t, map[*Turn]bool{})
		losesService := stops && mayUse
		mayBeReplaced := task == nil && t.IsNew() && t.HasTask()
		return !losesService && !mayBeReplaced
	})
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
