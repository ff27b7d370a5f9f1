package apply

import (
	"slices"
	"strings"
)

// warnOfStops gives one warning for all services that the apply stops while others use them. The server says who does.
func (p *planner) warnOfStops() {
	var stops, users []string
	for _, g := range p.groups() {
		if len(g.UsedBy) == 0 || g.GetDesiredCapacity() == 0 || !p.stops(idOf(g)) {
			continue
		}
		stops = append(stops, idOf(g)+" (used by "+strings.Join(g.UsedBy, ", ")+")")
		users = Union(users, g.UsedBy)
	}
	workers := slices.DeleteFunc(users, func(id string) bool { return !IsWorker(p.Groups[id]) })
	switch {
	case len(workers) > 0:
		p.warn("this apply stops %s; the running tasks of %s may fail", strings.Join(stops, ", "), strings.Join(workers, ", "))
	case len(stops) > 0:
		p.warn("this apply stops %s", strings.Join(stops, ", "))
	}
}

// stops reports whether the service with the id restarts, or is deleted before the others have their new versions.
func (p *planner) stops(id string) bool {
	if t := p.Turn(id); t != nil {
		return !t.IsNew() && p.stopsContainers(t)
	}
	return slices.Contains(p.Deleted(First), id)
}
