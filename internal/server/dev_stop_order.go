package server

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
	"github.com/asctl/as/internal/providers"
)

// The kinds of groups, in the order in which they stop unless depends_on says otherwise.
const (
	kindWorker = iota
	kindServer
	kindStore
)

// stopping is a group with the instances that have to stop.
type stopping struct {
	*autoscaling.Group
	instances []*autoscaling.Instance
	kind      int
}

// stopOrder returns the instances that stop together, each before those that it may need. A group follows all that name it
// in depends_on. Since files often leave that out, workers come first and exclusive groups last, and newer groups before
// older ones.
func stopOrder(r fsm.Reader, all []providers.Machine) [][]*autoscaling.Instance {
	groups := stoppingGroups(r, all)
	rounds := [][]*autoscaling.Instance{nil} // the first is for the workers that no group needs
	isPlaced := map[*stopping]bool{}
	var place func(*stopping)
	place = func(g *stopping) {
		if isPlaced[g] {
			return
		}
		isPlaced[g] = true
		dependents := slices.DeleteFunc(slices.Clone(groups), func(other *stopping) bool { return !other.dependsOn(g) })
		if g.kind == kindWorker && len(dependents) == 0 {
			rounds[0] = append(rounds[0], g.instances...)
			return
		}
		for _, dependent := range dependents {
			place(dependent)
		}
		rounds = append(rounds, g.instances)
	}
	for _, g := range groups {
		place(g)
	}
	return rounds
}

// stoppingGroups returns the groups of the machines by kind, and the newest first.
func stoppingGroups(r fsm.Reader, all []providers.Machine) []*stopping {
	byGroup := map[autoscaling.UID]*stopping{}
	for _, m := range all {
		i := r.FindInstance(autoscaling.InstanceID(m.Instance))
		if i == nil || i.OnlyReleased() {
			continue
		}
		g := cmp.Or(byGroup[i.Group], &stopping{Group: r.Group(i.Group)})
		g.instances = append(g.instances, i)
		g.kind = max(g.kind, kindOf(r, g.Group, i))
		byGroup[i.Group] = g
	}
	return slices.SortedFunc(maps.Values(byGroup), func(a, b *stopping) int {
		return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(b.CreateTime, a.CreateTime))
	})
}

// kindOf takes each instance that accepts no connections for a worker, since no other can need it.
func kindOf(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) int {
	ports := i.OpenPorts()
	if i.Naming == nil { // nothing has tried them
		ports = lifecycle.NamedPorts(r, i)
	}
	switch {
	case len(ports) == 0, g.BusyCheckOf(i) != nil:
		return kindWorker
	case g.Exclusive:
		return kindStore
	}
	return kindServer
}

func (g *stopping) dependsOn(other *stopping) bool {
	var list strings.Builder
	key := autoscaling.DependsOnLabel
	for part := 2; g.Labels[key] != ""; part++ {
		list.WriteString(g.Labels[key])
		key = autoscaling.DependsOnLabel + "." + strconv.Itoa(part)
	}
	return g.Namespace == other.Namespace && slices.Contains(strings.Split(list.String(), ","), other.ID)
}
