package scheduler

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// repairNamesEvery is how often names are written although they have not changed, and hosts are asked for leftovers.
const repairNamesEvery = 15 * time.Second

// nameKeeper keeps the relays on all hosts at the service names of the state. Its goroutine decides, and never waits
// for a host: calls run beside it, and pass their results back through the inbox.
type nameKeeper struct {
	t       *term
	keepers map[string]providers.NameKeeper
	inbox   *inbox
	dials   chan struct{} // has a value for each port that is being tried
	isUsed  atomic.Bool   // a namespace has had names in this term
	relays  sync.Map      // has a relayKey for the relays that this term has written and can reach

	// The goroutine of run owns these.
	namespaces map[string]*namespaceNames
	asked      map[plan.NameHost]bool // for leftovers
}

// namespaceNames is what the keeper knows of a namespace that has names, or has had some.
type namespaceNames struct {
	id    string
	names []providers.ServiceName
	// version counts the changes of names. It is 0 until they are known.
	version  int
	sites    map[plan.NameHost]*nameSite
	probes   map[autoscaling.InstanceID]*portProbe
	steps    map[autoscaling.InstanceID]*nameStep
	counting bool      // connections are being counted
	counted  time.Time // when that ended
	telling  bool      // a condition is being written
	dirty    bool
	wake     time.Time // zero: only a change leads to more work

	firstTriesEnd time.Time // when writes stop waiting for the first tries of ports; zero: none is under way
	connections   connectionWatch
}

func newNameKeeper(t *term) *nameKeeper {
	k := &nameKeeper{
		t: t, keepers: map[string]providers.NameKeeper{}, inbox: newInbox(), dials: make(chan struct{}, t.Limits.Probes),
		namespaces: map[string]*namespaceNames{}, asked: map[plan.NameHost]bool{},
	}
	for name, compute := range t.Compute {
		if keeper, ok := compute.(providers.NameKeeper); ok {
			k.keepers[name] = keeper
		}
	}
	return k
}

// note tells the keeper that the group or one of its instances may have changed.
func (k *nameKeeper) note(view fsm.View, group autoscaling.UID) {
	if view.HasServiceNames("") {
		k.isUsed.Store(true)
	}
	if !k.isUsed.Load() {
		return
	}
	g := view.Group(group)
	if g == nil {
		return
	}
	k.inbox.put(func(context.Context) {
		if k.namespaces[g.Namespace] != nil || len(g.ServiceNames) > 0 {
			k.namespace(g.Namespace).dirty = true
		}
	})
}

func (k *nameKeeper) namespace(id string) *namespaceNames {
	if k.namespaces[id] == nil {
		k.namespaces[id] = &namespaceNames{id: id, sites: map[plan.NameHost]*nameSite{}}
	}
	return k.namespaces[id]
}

// after has fn called on the keeper's goroutine, and the namespace reconciled afterwards.
func (k *nameKeeper) after(ns *namespaceNames, fn func()) {
	k.inbox.put(func(context.Context) {
		fn()
		ns.dirty = true
	})
}

// report writes a fact, and then calls fn as after does.
func (k *nameKeeper) report(ns *namespaceNames, f plan.Fact, fn func()) {
	k.t.reporter.report(fact{apply: f, then: func(_ context.Context, err error) {
		if err != nil { // not written: do not try again at once
			time.AfterFunc(unchangedPause, func() { k.after(ns, fn) })
			return
		}
		k.after(ns, fn)
	}})
}

func (ns *namespaceNames) wakeAt(at time.Time) {
	if ns.wake.IsZero() || at.Before(ns.wake) {
		ns.wake = at
	}
}

// isDue reports whether the time has come. If not, the namespace is reconciled then.
func (ns *namespaceNames) isDue(at time.Time) bool {
	if time.Now().Before(at) {
		ns.wakeAt(at)
		return false
	}
	return true
}

func (k *nameKeeper) run(ctx context.Context) {
	var search <-chan time.Time
	if len(k.keepers) > 0 {
		ticker := time.NewTicker(repairNamesEvery)
		defer ticker.Stop()
		search = ticker.C
	}
	timer := time.NewTimer(maxPause)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-search:
			k.findLeftovers(ctx)
		case <-timer.C:
		case <-k.inbox.ready:
			for _, fn := range k.inbox.take() {
				fn(ctx)
			}
		}
		timer.Reset(k.reconcileDue(ctx))
	}
}

// reconcileDue reconciles the namespaces that have changed or are due, and returns the time until the next one is.
func (k *nameKeeper) reconcileDue(ctx context.Context) time.Duration {
	pause := maxPause
	for _, ns := range k.namespaces {
		isDue := !ns.wake.IsZero() && !time.Now().Before(ns.wake)
		if ns.dirty || isDue {
			ns.dirty = false
			ns.wake = time.Time{}
			if err := k.reconcile(ctx, ns); err != nil {
				k.t.complain("service names not kept", err)
				ns.wakeAt(time.Now().Add(quarantine))
			}
		}
		if !ns.wake.IsZero() {
			pause = min(pause, time.Until(ns.wake))
		}
	}
	return pause
}

// reconcile reads the namespace from the newest state, and starts all that is due.
func (k *nameKeeper) reconcile(ctx context.Context, ns *namespaceNames) (err error) {
	defer recovered(&err)
	view := k.t.State.View()
	work := plan.NameWorkOf(view.Reader, ns.id)
	k.probePorts(ctx, ns, work.Ready)
	if work.IsIncomplete || ns.awaitsFirstTries() {
		return nil // a probe is under way
	}
	if names := plan.ServiceNames(view.Reader, ns.id); ns.version == 0 || !plan.SameNames(names, ns.names) {
		ns.names = names
		ns.version++
	}
	k.keepSites(ctx, view, ns)
	k.finishSteps(ctx, ns, work)
	k.tellProblem(view, ns)
	k.watchConnections(ctx, view, ns)
	if len(ns.names)+len(ns.sites) == 0 && !ns.connections.isBusy {
		delete(k.namespaces, ns.id)
	}
	return nil
}

// findLeftovers asks each host once in a term for which namespaces it has relays. An earlier leader may not have got
// to remove them.
func (k *nameKeeper) findLeftovers(ctx context.Context) {
	for provider, keeper := range k.keepers {
		for _, host := range k.t.observed[provider].responding() {
			at := plan.NameHost{Provider: provider, Host: host}
			if k.asked[at] {
				continue
			}
			k.asked[at] = true
			k.t.calls.Go(func() {
				calling, cancel := context.WithTimeout(ctx, k.t.Limits.CallTimeout)
				defer cancel()
				found, err := keeper.NamespacesWithNames(calling, host, k.t.fence.Cluster)
				k.inbox.put(func(context.Context) { k.addLeftovers(at, found, err) })
			})
		}
	}
}

func (k *nameKeeper) addLeftovers(at plan.NameHost, namespaces []string, err error) {
	k.asked[at] = err == nil
	for _, id := range namespaces {
		if ns := k.namespace(id); ns.sites[at] == nil {
			ns.sites[at] = &nameSite{at: at, isLeftover: true}
			ns.dirty = true
			k.isUsed.Store(true)
		}
	}
}
