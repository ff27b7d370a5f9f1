package upkeep

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// Listed has the cluster's machines as the providers list them while the state is held.
type Listed struct {
	Incarnation autoscaling.UID // of the held state; empty: nothing was listed
	Machines    map[autoscaling.InstanceID]assess.ListedMachine
	// Complete has the hosts that were listed. The empty host stands for all hosts of its provider.
	Complete map[ListedHost]bool
	Problems []string // why the others were not
	// Joined are the bought hosts that have no record, and have proved themselves.
	Joined []*autoscaling.Host
}

// ListedHost names a host of a compute provider.
type ListedHost struct{ Provider, Host string }

// Comparison says how a group of a held state differs from what runs.
type Comparison struct {
	Group            *autoscaling.Group // nil for machines of no group that the state has
	Found, Unchecked int
	Gone             []autoscaling.InstanceID
	// Unknown are running or parked machines without an instance, the newest first. Ahead are running ones whose
	// instances the state has as launching: they may serve already.
	Unknown, Ahead []assess.ListedMachine
	// Resumed are the machines that run although the state has them in the warm pool.
	Resumed []assess.ListedMachine
	// Resting and Off are the machines of Gone that still exist. People may have stopped the former on standby, so adoption
	// puts them there. It leads to delete the latter.
	Resting, Off []assess.ListedMachine
}

// Compare returns a comparison for each group that has instances or machines.
func (l *Listed) Compare(r fsm.Reader) (all []Comparison) {
	unknown := l.unknown(r)
	for g := range r.Groups("") {
		name := autoscaling.GroupResource(g.Namespace, g.ID)
		c := Comparison{Group: g, Unknown: unknown[name]}
		delete(unknown, name)
		if g.HostGroup != nil {
			c.Unknown, unknown[name] = l.splitHosts(r, g, c.Unknown)
		}
		for i := range r.Instances(g.UID) {
			l.compareInstance(&c, i)
		}
		for h := range r.LifecycleHooks(g.UID) {
			if h.Transition == autoscaling.TransitionLaunching {
				c.Ahead = nil // only the hook can tell whether they may serve
			}
		}
		if c.Found+c.Unchecked+len(c.Gone)+len(c.Unknown) > 0 {
			all = append(all, c)
		}
	}
	var others Comparison
	for _, machines := range unknown {
		others.Unknown = append(others.Unknown, machines...)
	}
	if len(others.Unknown) > 0 {
		slices.SortFunc(others.Unknown, newestFirst)
		all = append(all, others)
	}
	return all
}

func (l *Listed) compareInstance(c *Comparison, i *autoscaling.Instance) {
	m, listed := l.Machines[i.ID]
	switch {
	case listed && !m.Ended && (!m.Parked || i.MayBeParked()):
		c.Found++
		switch {
		case !m.Running:
		case i.State == autoscaling.Warmed:
			c.Resumed = append(c.Resumed, m)
		case !i.Warm && !i.Served && (i.State == autoscaling.Initial || i.State.Launching()):
			c.Ahead = append(c.Ahead, m)
		}
	case listed && i.State == autoscaling.Standby: // people may have stopped it
		c.Found++
	case !i.HasMachine() || i.Stopped || i.Released || i.Step == autoscaling.StepRelease: // it expects no machine
	case listed || l.Complete[ListedHost{i.Provider, i.Host}] || l.Complete[ListedHost{Provider: i.Provider}]:
		c.Gone = append(c.Gone, i.ID)
		c.addIfStopped(i, m)
	default:
		c.Unchecked++
	}
}

func (c *Comparison) addIfStopped(i *autoscaling.Instance, m assess.ListedMachine) {
	switch {
	case !m.Ended || !m.Restartable || i.OnlyReleased():
	case assess.MayHaveEnteredStandby(c.Group, i):
		c.Resting = append(c.Resting, m)
	default:
		c.Off = append(c.Off, m)
	}
}

func hasMachineOf(machines []assess.ListedMachine, id autoscaling.InstanceID) bool {
	return slices.ContainsFunc(machines, func(m assess.ListedMachine) bool { return m.Instance == id })
}

// unknown returns the running and parked machines without an instance that can be adopted, by group.
func (l *Listed) unknown(r fsm.Reader) map[string][]assess.ListedMachine {
	byGroup := map[string][]assess.ListedMachine{}
	for _, m := range l.Machines {
		alive := m.Running || m.Parked
		if alive && !m.Instance.IsJob() && isAdoptable(r.Cluster(), m.Incarnation) && r.FindInstance(m.Instance) == nil {
			byGroup[m.Group] = append(byGroup[m.Group], m)
		}
	}
	for _, machines := range byGroup {
		slices.SortFunc(machines, newestFirst)
	}
	return byGroup
}

// isAdoptable reports whether the held state continues the incarnation. The machines of others were abandoned. A cluster
// that is taken over may have been restored or recovered since its backup.
func isAdoptable(c *autoscaling.Cluster, incarnation autoscaling.UID) bool {
	return slices.Contains(c.AcceptedIncarnations, incarnation) ||
		c.Hold != nil && c.Hold.TakeOver && slices.ContainsFunc(c.AcceptedIncarnations, incarnation.Replaces)
}

// accepted returns the incarnations whose machines belong to the cluster after adoption.
func (l *Listed) accepted(c *autoscaling.Cluster) []autoscaling.UID {
	all := slices.Clone(c.AcceptedIncarnations)
	for _, m := range l.Machines {
		if isAdoptable(c, m.Incarnation) && !slices.Contains(all, m.Incarnation) {
			all = append(all, m.Incarnation)
		}
	}
	slices.Sort(all)
	return all
}

func newestFirst(a, b assess.ListedMachine) int {
	return cmp.Or(cmp.Compare(b.CreateTime, a.CreateTime), cmp.Compare(a.Instance, b.Instance))
}

// adopt makes the group's records those of the machines that run, before anything acts on them.
func (c *Comparison) adopt(tx *fsm.Tx, hold *autoscaling.Hold) {
	group := c.Group.UID
	lifecycle.RecordOnStandby(tx, group, c.Resting)
	gone := slices.DeleteFunc(slices.Clone(c.Gone), func(id autoscaling.InstanceID) bool { return hasMachineOf(c.Resting, id) })
	for _, id := range gone {
		if hasMachineOf(c.Off, id) {
			lifecycle.EndRestartableMachine(tx, group, id, note.MachineEnded(""))
			continue
		}
		lifecycle.EndMachine(tx, group, id, true, "")
	}
	if len(c.Unknown)+len(c.Ahead)+len(c.Resumed) > 0 {
		lifecycle.RemoveGone(tx, group, gone) // they must not count as serving, nor be replaced a second time
	}
	lifecycle.RecordResumed(tx, group, c.Resumed, hold.TakeOver)
	unknown := slices.DeleteFunc(slices.Clone(c.Unknown), func(m assess.ListedMachine) bool { return m.Parked })
	parked := slices.DeleteFunc(slices.Clone(c.Unknown), func(m assess.ListedMachine) bool { return !m.Parked })
	if hold.TakeOver || c.Group.HostGroup != nil {
		unknown = lifecycle.RecordInService(tx, group, unknown)
		lifecycle.RecordWarmed(tx, group, parked)
	}
	setStandIns(tx, group, slices.Concat(c.Ahead, unknown))
}
