package plan

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

const (
	// firstPortWait is how long an instance that has passed a check waits for its first port. Databases pass their
	// checks over a Unix socket while they are set up, and listen afterwards.
	firstPortWait = 15 * time.Second
	// usualPortsWait is how long an instance waits for the ports that are open on all others.
	usualPortsWait = time.Minute
)

// NameWork is what the instances of a namespace need from its relays.
type NameWork struct {
	// Ready are the instances whose ports become targets once they accept a connection.
	Ready []ReadyInstance
	// Draining are the instances that wait until the relays no longer lead to them.
	Draining []DrainingInstance
	// IsIncomplete is set while the ports of an instance in service have never been tried, as after a restore. Relays
	// may lead to it already, and writing the names now would take that away.
	IsIncomplete bool
}

// ReadyInstance is an instance that is in service, or waits only for its names.
type ReadyInstance struct {
	*autoscaling.Instance
	// Closed are the ports that have not accepted a connection yet.
	Closed []providers.NameTarget
	// Wait is how long a launch waits for them; forever if MustAccept is set.
	Wait       time.Duration
	MustAccept bool
}

// DrainingInstance is an instance that leaves the names.
type DrainingInstance struct {
	*autoscaling.Instance
	// Names are those whose open connections the drain waits for.
	Names []string
}

// NameWorkOf reads the instances of the namespace's groups with names.
func NameWorkOf(r fsm.Reader, namespace string) (w NameWork) {
	for g := range r.NamedGroups(namespace) {
		usual := assess.UsualPorts(r, g)
		for i := range r.Instances(g.UID) {
			switch {
			case i.Naming.Is(autoscaling.AttachmentDraining):
				w.Draining = append(w.Draining, DrainingInstance{i, drainedNames(r, g, i)})
			case isReadyForNames(g, i):
				w.Ready = append(w.Ready, readyInstance(r, g, i, usual))
				isUntried := i.Naming == nil && !IsOnSilentHost(r, i)
				w.IsIncomplete = w.IsIncomplete || isUntried
			}
		}
	}
	return w
}

// drainedNames returns none for an exclusive group. Its clients hold idle connections, and the successor starts only
// after the drain.
func drainedNames(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) []string {
	if g.Exclusive || !i.MachineRunning || IsOnSilentHost(r, i) {
		return nil
	}
	return g.ServiceNames
}

// readyInstance decides how long a launch waits for its ports. Nothing says which ones a program opens: a worker may
// have the image of a server. The other instances of the group are the best hint.
func readyInstance(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, usual []int32) ReadyInstance {
	isOpen := func(port int32) bool { return slices.Contains(i.OpenPorts(), port) }
	ready := ReadyInstance{Instance: i, Closed: TargetsOf(i, slices.DeleteFunc(assess.NamedPorts(r, i), isOpen))}
	if i.State == autoscaling.InService || len(ready.Closed) == 0 {
		return ready
	}
	isUsual := func(t providers.NameTarget) bool { return slices.Contains(usual, t.Port) }
	ready.MustAccept = assess.MustAccept(r, g, i, usual)
	switch {
	case slices.ContainsFunc(ready.Closed, isUsual):
		ready.Wait = usualPortsWait
	case len(i.OpenPorts()) == 0 && !assess.IsWorker(g, i):
		ready.Wait = firstPortWait
	}
	return ready
}

// decideUnnamed clears what is left from names that the group, or its whole namespace, no longer has.
func (l *look) decideUnnamed() {
	group := l.g.UID
	if len(l.g.ServiceNames) == 0 && assess.HasCondition(l.g, autoscaling.ConditionRelayFailing) {
		l.decide("names", func(tx *fsm.Tx) { reports.RecordRelayProblem(tx, group, autoscaling.Condition{}) })
	}
	hasVerdict := !ConnectionVerdict{}.IsRecordedIn(l.g)
	if hasVerdict && !l.r.HasServiceNames(l.g.Namespace) {
		var none autoscaling.Condition
		l.decide("names", func(tx *fsm.Tx) { reports.RecordConnections(tx, group, none, none) })
	}
	for some := range slices.Chunk(l.unnamed, maxPerDecision) {
		l.decide("names", func(tx *fsm.Tx) {
			for _, id := range some {
				if i := lifecycle.LiveInstance(tx, group, id); i != nil && len(tx.Group(group).ServiceNames) == 0 {
					lifecycle.LeaveNames(tx, new(*i))
				}
			}
		})
	}
}

// nameSpec returns the names that the machine of an instance or job resolves, or nil if its namespace has none.
func nameSpec(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) *providers.NameSpec {
	switch {
	case !r.HasServiceNames(g.Namespace):
		return nil
	case i.ID.IsJob():
		return &providers.NameSpec{Namespace: g.Namespace}
	}
	return &providers.NameSpec{Namespace: g.Namespace, Own: g.ServiceNames}
}

// NameUse returns the fact that the machine is created with the names, which may be nil; nil if that is recorded.
func (m Machine) NameUse(names *providers.NameSpec) Fact {
	use := autoscaling.NamesUnknown
	switch {
	case names == nil:
	case len(names.Own) == 0:
		use = autoscaling.NamesResolved
	default:
		use = autoscaling.NamesServed
	}
	i := m.Instance
	if i.NameUse == use {
		return nil
	}
	return func(tx *fsm.Tx) { reports.RecordNameUse(tx, i.Group, i.ID, use) }
}

// NeedsNames reports whether the effect creates, starts or resumes a machine, which expects its names to resolve.
func (m Machine) NeedsNames() bool {
	isFirstStart := m.Action == Start && m.Instance.RunningSince == 0 // later ones only ask whether it still runs
	return m.Action == Ensure || m.Action == Resume || isFirstStart
}

// NamesFailure returns the fact that the effect is not carried out, because the host does not take the names. That
// says nothing about the instance's version, and another host may do.
func (m Machine) NamesFailure(namespace string, err error) Fact {
	i := m.Instance
	message := note.RelayFailed(namespace, i.Host, err.Error())
	if !FailsLaunch(err) {
		return m.Failure(message, RetryAfter(err))
	}
	r := reports.LaunchFailure{Group: i.Group, Instance: i.ID, Message: message, Blocked: true, OutOfCapacity: true}
	broken := HostBroken(i.Provider, i.Host, err)
	return func(tx *fsm.Tx) {
		if broken != nil {
			broken(tx)
		}
		reports.RecordLaunchFailed(tx, r)
	}
}
