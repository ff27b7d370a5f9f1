package apply

import (
	"slices"

	"github.com/asctl/as/cmd/asctl/compose/data"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// No operation may end a task or a preDeploy job, or take away what that uses. The plan says which tasks an operation
// would break. Whether one runs is known only when the operation is due, since this apply or another may start it.

// spareTasks sets Spares in each operation, and RerunSpares in each turn.
func (p *planner) spareTasks() {
	var tasks []string
	for _, g := range p.groups() {
		mayRunOne := g.Rollout.GetPreDeploy() != nil || p.Unsettled[idOf(g)] // a job outlasts the setting that started it
		if p.isOwn(g) && mayRunOne {
			tasks = append(tasks, idOf(g))
		}
	}
	for _, t := range p.Turns {
		if t.HasTask() {
			tasks = Union(tasks, []string{t.ID})
		}
	}
	for n, o := range p.Operations {
		p.Operations[n].Spares = slices.DeleteFunc(slices.Clone(tasks), func(id string) bool { return !p.breaks(o, id) })
	}
	for _, t := range p.Turns {
		if t.HasTask() {
			t.RerunSpares = slices.DeleteFunc(slices.Clone(tasks), func(id string) bool { return id == t.ID || !p.mayUse(id, t) })
		}
	}
}

// breaks reports whether the operation may make the task of the service with the id fail. Any task may use any name.
// The server orders the jobs and deploys of one service.
func (p *planner) breaks(o Operation, id string) bool {
	switch {
	case o.Action == Delete:
		return true
	case o.Service == id:
		return false
	case o.Action != Write:
		return slices.Contains(o.Paths, "service_names") && losesName(p.Groups[o.Service], o.Group)
	}
	t := p.Turn(o.Service)
	if t.IsNew() {
		return p.isRemovedTask(id) && t.HasTask() // it may be the same task under a new name
	}
	interrupts := p.mayUse(id, t) && p.stopsContainers(t)
	return interrupts || losesName(t.had, t.Group)
}

func (p *planner) isRemovedTask(id string) bool {
	task := p.Turn(id)
	return task == nil || !task.HasTask()
}

// mayUse reports whether the task of the service with the id may need the other service. Many files lack depends_on, so
// any task may use one with data.
func (p *planner) mayUse(id string, t *Turn) bool {
	servesData := p.hasData(t) && !t.StaysTask()
	isOfEarlierFiles := p.Unsettled[id] && !t.StaysTask() // their depends_on is not known
	return servesData || p.isRemovedTask(id) || isOfEarlierFiles || p.needs(p.Turn(id), t, map[*Turn]bool{})
}

// StaysTask reports whether the service only runs jobs, before and after its turn.
func (t *Turn) StaysTask() bool { return t.Once && t.had.GetDesiredCapacity() == 0 }

func losesName(had, gets *pb.Group) bool {
	return len(without(had.GetServiceNames(), gets.ServiceNames)) > 0
}

func (p *planner) hasData(t *Turn) bool {
	return len(data.Written(t.ran)) > 0 || len(p.image(t.ID).GetVolumes()) > 0
}

// stopsContainers reports whether the turn of a service that exists replaces or removes some.
func (p *planner) stopsContainers(t *Turn) bool {
	size := t.had.GetDesiredCapacity()
	if p.Unsettled[t.ID] || t.ran == nil || t.Group.GetMaxSize() < size {
		return true
	}
	for _, d := range t.Documents {
		_, isConfiguration := d.Spec.(*pb.Configuration)
		deploys := isConfiguration && len(d.Changes(t.ran))+len(d.Omitted(t.ran)) > 0
		shrinks := d.ApplyDesired && t.Group.GetDesiredCapacity() < size
		if deploys || shrinks {
			return true
		}
	}
	return false
}

// awaitStores keeps a task without depends_on from starting on a database that this apply is stopping. It awaits no
// service that may be a part of the application, since that may not become ready without the task.
func (p *planner) awaitStores() {
	for _, store := range p.Turns {
		standsAlone := len(store.DependsOn) == 0 && store.Builder == "" && len(routesOf(store.Group)) == 0 && !store.HasTask()
		restarts := !store.IsNew() && p.hasData(store) && p.stopsContainers(store)
		hasGap := restarts || store.InheritsVolume
		if !standsAlone || !hasGap {
			continue
		}
		for _, t := range p.Turns {
			deploys := t.IsNew() || p.stopsContainers(t)
			runs := t.HasTask() && deploys
			isOrdered := p.needs(t, store, map[*Turn]bool{}) || p.needs(store, t, map[*Turn]bool{})
			if runs && !isOrdered && t.Configuration.Image != store.Configuration.Image {
				t.Awaits = append(t.Awaits, store.ID)
			}
		}
	}
}
