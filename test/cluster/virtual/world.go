package virtual

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/cluster"
	"github.com/asctl/as/internal/cluster/clustertest"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/explain/alerting"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/internal/scheduler"
)

// The names of the providers in the nodes' configuration.
const (
	CloudName    = "sim"
	BalancerName = "edge"
	ListsName    = "files"
)

// Options configure a World.
type Options struct {
	Cloud  sim.Settings
	Limits scheduler.Limits
	// Compute, if set, opens each node's provider in place of Cloud. The ledger and the faults do not see it.
	Compute func(providers.Dependencies) providers.Compute
	// Latency is the duration of each call to a provider, half before its effect and half
	// after; default 4 ms.
	Latency time.Duration
	// CheckDelay is how long a new target takes to pass its first check; default 50 ms.
	CheckDelay time.Duration
	// DrainTime is how long a draining target has open requests; default 200 ms.
	DrainTime time.Duration
	// Pace stretches the cluster's own intervals and time-outs: see cluster.Config.
	Pace int
	// Lenient is for tests without a leader, or with a balancer that does not respond, for longer
	// than the service waits for a drain. Machines may then be stopped while they get traffic,
	// unless they are recorded as removed from the pool.
	Lenient bool
	// Findings, if set, lets each leader send alerts. It gets the findings of the state and the nodes, and may add some.
	Findings func(found *alerting.Findings, inOffice time.Duration)
}

// World is a cluster with its providers and notification targets. It has the methods of
// clustertest.Cluster.
type World struct {
	*clustertest.Cluster
	Cloud *simtest.Cloud
	Lists *Lists
	Pools *Pools
	Books *Ledger
	// Receivers are the endpoints of notification targets.
	Receivers *Receivers
	Ops       control.Operations

	t          testing.TB
	opts       Options
	ready      chan struct{} // closed when Cluster is set
	id         string        // of the cluster
	clocks     map[string]*atomic.Int64
	faults     faults
	capacities capacities
	wire       atomic.Pointer[Tripwire]

	mu       sync.Mutex
	runs     map[string]*run // by node: the one that runs, or ran last
	all      []*run
	storage  map[string]*cluster.Storage // by node, over all its runs
	requests int
	accepted []string // ids of requests that were acknowledged

	story story
}

// New makes a world in the current synctest bubble. The world ends with the test.
func New(t testing.TB, opts Options) *World {
	t.Helper()
	set := func(d *time.Duration, to time.Duration) {
		if *d == 0 {
			*d = to
		}
	}
	set(&opts.Latency, 4*time.Millisecond)
	set(&opts.CheckDelay, 50*time.Millisecond)
	set(&opts.DrainTime, 200*time.Millisecond)
	cloud, err := simtest.New(opts.Cloud)
	if err != nil {
		t.Fatal(err)
	}
	w := &World{
		Cloud: cloud, t: t, opts: opts,
		ready:  make(chan struct{}),
		clocks: map[string]*atomic.Int64{"n1": {}, "n2": {}, "n3": {}},
		runs:   map[string]*run{}, storage: map[string]*cluster.Storage{},
		story: newStory(),
	}
	w.Books = newLedger(opts.Lenient, w.machineState)
	w.Receivers = newReceivers()
	w.Lists = NewLists("db", "cache")
	w.Pools = NewPools(PoolsConfig{
		CheckDelay: opts.CheckDelay, DrainTime: opts.DrainTime, Alive: w.Books.answers,
	}, "web", "api")
	w.Ops = control.Operations{Platform: platform{w}}
	t.Cleanup(func() { w.Advance(time.Minute) }) // runs last: lets the remaining calls end
	w.Cluster = clustertest.New(t, clustertest.Options{Configure: w.configure})
	t.Cleanup(w.release)
	close(w.ready)
	w.Within(patience, "the cluster has its record", func() bool { return w.Leader().View().Cluster() != nil })
	w.id = string(w.Leader().View().Cluster().ID)
	return w
}

// release ends the waits at the gates of frozen and killed nodes.
func (w *World) release() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, r := range w.all {
		r.end()
		close(r.gate.over)
		r.gate.open()
	}
}

// configure prepares the next run of a node and completes its configuration.
func (w *World) configure(cfg *cluster.Config) {
	skew := w.clocks[cfg.NodeID]
	cfg.Clock = func() time.Time { return time.Now().Add(time.Duration(skew.Load())) }
	r := newRun(w, cfg.NodeID, cfg.Logger)
	w.mu.Lock()
	w.runs[cfg.NodeID] = r
	w.all = append(w.all, r)
	w.storage[cfg.NodeID] = cfg.Storage
	w.mu.Unlock()
	cfg.Lead, cfg.Parcel, cfg.Pace = r.lead, r.parcel, w.opts.Pace
	cfg.Reach = r.reach
	cfg.Postpone = upkeep.PostponeWaits
}

// machineState returns the state of an instance's machine at the cloud.
func (w *World) machineState(instance string) providers.MachineState {
	for _, m := range w.machines() {
		if m.Instance == instance {
			return m.State
		}
	}
	return ""
}

// machines returns the cluster's machines from the cloud.
func (w *World) machines() (all []providers.Machine) {
	cloud := w.Cloud.Cloud // hosts that do not respond to the nodes have machines, too
	hosts, err := providers.HostsOf(context.Background(), cloud)
	for _, h := range hosts {
		var listing providers.Listing
		if listing, err = cloud.List(context.Background(), h.ID, w.id); err != nil {
			break
		}
		all = append(all, listing.Machines...)
	}
	if err != nil {
		panic(err) // cannot fail: Refuse applies only to the nodes' calls
	}
	return all
}

func (w *World) run(m *clustertest.Member) *run {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.runs[m.ID]
}

// Member returns the node with the id.
func (w *World) Member(id string) *clustertest.Member {
	for _, m := range w.Members {
		if m.ID == id {
			return m
		}
	}
	w.t.Fatalf("there is no node %s", id)
	return nil
}

// Kill ends a node abruptly: its pending calls to providers do not happen, and responses to it
// are lost. Its storage stays.
func (w *World) Kill(m *clustertest.Member) {
	w.t.Helper()
	w.run(m).gate.shut()
	w.Cluster.Kill(m)
}

// Freeze stops a node like SIGSTOP: nothing leaves it, and its calls to providers neither begin
// nor time out.
func (w *World) Freeze(m *clustertest.Member) {
	w.t.Helper()
	w.run(m).gate.hold()
	w.Partition(m)
}

// Thaw ends Freeze and every partition. The held calls reach the providers then.
func (w *World) Thaw(m *clustertest.Member) {
	w.t.Helper()
	w.Heal()
	w.run(m).gate.open()
}

// SetClock sets a node's wall clock ahead of (or behind) the true time.
func (w *World) SetClock(m *clustertest.Member, ahead time.Duration) {
	w.clocks[m.ID].Store(int64(ahead))
}

// Leader waits for a leader that is confirmed by a quorum, and returns it. It waits longer than
// clustertest.Cluster.Leader, because Options.Pace may slow the cluster down.
func (w *World) Leader() *clustertest.Member {
	w.t.Helper()
	var leader *clustertest.Member
	if !w.comes(patience, func() bool { leader = w.leader(); return leader != nil }) {
		w.fail("no node leads")
	}
	return leader
}

func (w *World) leader() *clustertest.Member {
	for _, m := range w.Members {
		if !m.Running() {
			continue
		}
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		_, err := m.LinearizableView(ctx)
		cancel()
		if err == nil {
			return m
		}
	}
	return nil
}

// Followers returns the running nodes other than the leader.
func (w *World) Followers() []*clustertest.Member {
	w.t.Helper()
	leader := w.Leader()
	return slices.DeleteFunc(slices.Clone(w.Members), func(m *clustertest.Member) bool { return m == leader || !m.Running() })
}

// Advance waits for d in virtual time.
func (w *World) Advance(d time.Duration) { <-time.After(d) }

// Within waits until the condition holds. It fails the test if that takes longer than d.
func (w *World) Within(d time.Duration, what string, condition func() bool) {
	w.t.Helper()
	if !w.comes(d, condition) {
		w.fail("it did not come about within %s that %s", d, what)
	}
}

// comes waits until the condition holds. It returns false if that takes longer than d.
func (w *World) comes(d time.Duration, condition func() bool) bool {
	end := time.Now().Add(d)
	for pause := 5 * time.Millisecond; !condition(); pause = min(2*pause, time.Second) {
		if time.Now().After(end) {
			return false
		}
		w.Advance(pause)
	}
	return true
}

// RestartAll starts all nodes that do not run.
func (w *World) RestartAll() {
	w.t.Helper()
	for _, m := range w.Members {
		if !m.Running() {
			w.Restart(m)
		}
	}
}
