package server

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/balancer/builtin"
)

// traffic feeds this node's built-in balancers from its applied state, so that serving does not depend on the leader.
type traffic struct {
	machine *fsm.Machine
	edges   map[string]*builtin.Edge
	// parts are the groups' shares of the pools.
	parts   map[plan.SetKey]map[autoscaling.UID][]providers.Target
	keys    map[autoscaling.UID][]plan.SetKey // the pools that each group has a part in
	groups  poolGroups
	read    bool             // the state of a cluster was read
	index   uint64           // of the last view that was followed
	stamp   autoscaling.Time // of that view
	skipped bool             // changes were not followed since

	node  startingNode
	file  *targetFile  // nil: the node has no data directory
	saved savedTargets // what the pools serve

	certificates storedCertificates
	following    chan struct{} // closed after the first update
}

func newTraffic(m *fsm.Machine, edges map[string]*builtin.Edge) *traffic {
	return &traffic{
		machine: m, edges: edges, groups: newPoolGroups(),
		parts: map[plan.SetKey]map[autoscaling.UID][]providers.Target{}, keys: map[autoscaling.UID][]plan.SetKey{},
		saved:        savedTargets{Pools: map[string][]providers.Target{}},
		certificates: storedCertificates{edges: edges}, following: make(chan struct{}),
	}
}

// Run follows the applied state until ctx ends.
func (t *traffic) Run(ctx context.Context) error {
	if len(t.edges) == 0 {
		<-ctx.Done()
		return nil
	}
	if t.file != nil {
		saving, stop := context.WithCancel(context.WithoutCancel(ctx)) // ends after the last update
		var saver sync.WaitGroup
		defer saver.Wait()
		defer stop()
		saver.Go(func() { t.file.run(saving) })
	}
	if !t.awaitState(ctx) {
		return nil
	}
	changes := t.machine.Subscribe()
	defer changes.Close()
	t.follow(fsm.Change{All: true}, t.machine.View())
	close(t.following)
	followPaced(ctx, changes.Ready, func() { t.follow(changes.TakeWithView()) })
	return nil
}

// A group may change with every log entry, and an update reads all its instances. So a pause follows each update.
const (
	pausePerWork = 4 // times as long as the update took
	leastPause   = 5 * time.Millisecond
	longestPause = 250 * time.Millisecond // a slow update must not keep traffic on an instance that leaves
)

// followPaced calls update whenever ready receives, until ctx ends. The first change after a pause is followed at once.
func followPaced(ctx context.Context, ready <-chan struct{}, update func()) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-ready:
		}
		began := time.Now()
		update()
		if providers.Pause(ctx, min(max(pausePerWork*time.Since(began), leastPause), longestPause)) != nil {
			return
		}
	}
}

// follow updates the pools to the view. The change must name all groups that differ from the last update: the leader
// stops a draining instance once the nodes have reported the index of the view.
func (t *traffic) follow(change fsm.Change, view fsm.View) {
	_, index := view.LogPosition()
	// The index goes back when the node sets its data aside and gets the state again. It may stay lower if the cluster
	// was recovered from another node, but then the state is of a later time.
	isOlder := index < t.index && view.Stamp() <= t.stamp
	certificatesMayDiffer := change.All || change.Nodes || t.skipped
	if certificatesMayDiffer && !isOlder {
		t.followCertificates(view)
	}
	if t.keeps(view.Hold()) || isOlder {
		t.skipped = true
		for _, e := range t.edges {
			e.Server.SetApplied(t.index) // pools that have no targets to keep listen, too
		}
		return
	}
	t.read = view.Cluster() != nil // the first leader may not have written it yet
	touched := map[plan.SetKey]bool{}
	if change.All || t.skipped {
		for key := range t.pools {
			touched[key] = true
		}
		clear(t.parts)
		clear(t.keys)
		t.groups.reset(t.pools)
		for g := range view.Groups("") {
			t.readGroup(view, g.UID, touched)
		}
	} else {
		for _, group := range change.Groups {
			t.readGroup(view, group, touched)
		}
	}
	t.index, t.stamp, t.skipped = index, view.Stamp(), false
	maps.Copy(touched, t.groups.changed) // for drainIfLeft
	changed := t.setGroups()
	for key := range touched {
		var targets []providers.Target
		for _, group := range slices.Sorted(maps.Keys(t.parts[key])) {
			targets = append(targets, t.groups.drainIfLeft(key, group, t.parts[key][group])...)
		}
		t.edges[key.Provider].Server.SetTargets(key.Name, index, targets)
		changed = t.saved.set(key, targets, view.Stamp()) || changed
	}
	for _, e := range t.edges {
		e.Server.SetApplied(index)
	}
	t.save(changed)
}

// pools yields the pools that this node serves.
func (t *traffic) pools(yield func(plan.SetKey) bool) {
	for name, e := range t.edges {
		for _, pool := range e.Server.Pools() {
			if !yield(plan.SetKey{Kind: plan.Pool, Provider: name, Name: pool}) {
				return
			}
		}
	}
}

// keeps reports whether the pools keep their targets, because the state is held. A node that was
// started since then and has saved no newer ones serves those of the state, unless they are another cluster's.
func (t *traffic) keeps(h *autoscaling.Hold) bool { return h != nil && (t.read || h.Foreign) }

func (t *traffic) readGroup(view fsm.View, group autoscaling.UID, touched map[plan.SetKey]bool) {
	for _, key := range t.keys[group] {
		delete(t.parts[key], group)
		touched[key] = true
	}
	delete(t.keys, group)
	t.groups.read(group, view.Group(group))
	for _, share := range plan.PoolShares(view.Reader, group) {
		if t.edges[share.Key.Provider] == nil {
			continue
		}
		if t.parts[share.Key] == nil {
			t.parts[share.Key] = map[autoscaling.UID][]providers.Target{}
		}
		t.parts[share.Key][group] = share.Targets
		t.keys[group] = append(t.keys[group], share.Key)
		touched[share.Key] = true
	}
}
