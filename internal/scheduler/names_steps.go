package scheduler

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

const (
	// nameDrainTimeout is how long a drain waits for open connections. It is short, because a relay cannot tell a busy
	// connection from one that idles in a client's pool.
	nameDrainTimeout = 10 * time.Second
	countPause       = 500 * time.Millisecond
)

// nameStep is an instance that waits until the relays have a version of the names: one that leads to it, or one that
// no longer does.
type nameStep struct {
	state   autoscaling.AttachmentState
	ports   int // how many were open
	version int
	since   time.Time
	isIdle  bool // no connection was open after the relays had the version
	ending  bool // its end is being written
}

// finishSteps lets the instances go on whose launch or drain has waited for the relays.
func (k *nameKeeper) finishSteps(ctx context.Context, ns *namespaceNames, work plan.NameWork) {
	before := ns.steps
	ns.steps = map[autoscaling.InstanceID]*nameStep{}
	awaited := ns.awaited()
	// isWritten reports whether the instance's step has not ended, and need not wait for writes any more.
	isWritten := func(i *autoscaling.Instance) bool {
		step := before[i.ID]
		if step == nil || step.state != i.Naming.State || step.ports != len(i.OpenPorts()) {
			step = &nameStep{state: i.Naming.State, ports: len(i.OpenPorts()), version: ns.version, since: time.Now()}
		}
		ns.steps[i.ID] = step
		isBehind := func(s *nameSite) bool { return s.version < step.version }
		return !step.ending && !slices.ContainsFunc(awaited, isBehind)
	}
	for _, i := range work.Ready {
		if i.State != autoscaling.InService && ns.hasSettled(i) && isWritten(i.Instance) {
			k.join(ns, i.Instance)
		}
	}
	var inUse []plan.DrainingInstance
	for _, i := range work.Draining {
		if !isWritten(i.Instance) {
			continue
		}
		step := ns.steps[i.ID]
		isInUse := len(i.Names) > 0 && !step.isIdle
		if isInUse && !ns.isDue(step.since.Add(nameDrainTimeout)) {
			inUse = append(inUse, i)
			continue
		}
		k.endStep(ns, i.ID, func(tx *fsm.Tx) { reports.RecordNamesDrained(tx, i.Group, i.ID, isInUse) })
	}
	if len(inUse) > 0 && !ns.counting && ns.isDue(ns.counted.Add(countPause)) {
		k.countConnections(ctx, ns, awaited, inUse)
	}
}

// join lets the instance enter service. If its names do not lead to it on some host, the same entry says so, and
// nobody takes its group for ready.
func (k *nameKeeper) join(ns *namespaceNames, i *autoscaling.Instance) {
	problem, _ := ns.problem()
	k.endStep(ns, i.ID, func(tx *fsm.Tx) {
		if problem.Message != "" {
			reports.RecordRelayProblem(tx, i.Group, problem)
		}
		reports.RecordNamesJoined(tx, i.Group, i.ID)
	})
}

func (k *nameKeeper) endStep(ns *namespaceNames, id autoscaling.InstanceID, end plan.Fact) {
	step := ns.steps[id]
	step.ending = true
	k.report(ns, end, func() { step.ending = false })
}

// countConnections finds out which of the instances have no connection through the relays of the sites.
func (k *nameKeeper) countConnections(
	ctx context.Context, ns *namespaceNames, sites []*nameSite, instances []plan.DrainingInstance,
) {
	ns.counting = true
	steps := map[string]*nameStep{}
	byName := map[string][]providers.NameTarget{}
	for _, i := range instances {
		steps[string(i.ID)] = ns.steps[i.ID]
		for _, name := range i.Names {
			byName[name] = append(byName[name], plan.TargetsOf(i.Instance, i.OpenPorts())...)
		}
	}
	k.t.calls.Go(func() {
		var inUse sync.Map // by instance
		var calls sync.WaitGroup
		for _, s := range sites {
			for name, targets := range byName {
				calls.Go(func() {
					for _, t := range k.targetsInUse(ctx, s.at, ns.id, name, targets) {
						inUse.Store(t.Instance, true)
					}
				})
			}
		}
		calls.Wait()
		k.after(ns, func() {
			ns.counting = false
			ns.counted = time.Now()
			for id, step := range steps {
				_, isInUse := inUse.Load(id)
				step.isIdle = !isInUse
			}
		})
	})
}

// targetsInUse returns the targets to which the host's relay has connections; all of them if it does not tell.
func (k *nameKeeper) targetsInUse(
	ctx context.Context, at plan.NameHost, namespace, name string, targets []providers.NameTarget,
) (inUse []providers.NameTarget) {
	ctx, cancel := context.WithTimeout(ctx, slowSite)
	defer cancel()
	counts, err := k.keepers[at.Provider].NameConnections(ctx, at.Host, k.t.fence.Cluster, namespace, name, targets)
	if err != nil || len(counts) != len(targets) {
		return targets
	}
	for n, count := range counts {
		if count > 0 {
			inUse = append(inUse, targets[n])
		}
	}
	return inUse
}
