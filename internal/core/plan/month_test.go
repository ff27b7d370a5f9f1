package plan_test

import (
	"container/heap"
	"flag"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

var monthDays = flag.Int("sim.days", 30, "days that the simulated month has")

const monthGroups = 50

// TestAMonthOfFiftyGroups runs fifty groups through thirty days of everything that
// people, programs, machines, providers and leaders do, from event to event: time
// jumps to the next. What must hold of a group is checked after each change of it,
// the whole state once a day, and in the end everything has to come to rest.
// Replay a month with -sim.seed.
func TestAMonthOfFiftyGroups(t *testing.T) {
	tier.Long(t)
	if testing.Short() {
		t.Skip("a month takes a while")
	}
	seed := *seedFlag
	if seed == 0 {
		seed = 1
	}
	m := newMonth(t, seed)
	began := time.Now()
	m.run(controltest.Start.Add(time.Duration(*monthDays) * 24 * time.Hour))
	m.comeToRest()
	t.Logf("seed %d: %d days, %d groups, %d instances, %d activities kept, %d writes in %s; did %v",
		seed, *monthDays, m.born, m.ids.instances, m.activities(), m.index, time.Since(began).Round(time.Second), m.did)
	if *monthDays >= 30 && *seedFlag == 0 {
		m.checkNothingIsMissing()
	}
}

// month is a simulation that knows when something happens next.
type month struct {
	*simulation
	events  eventHeap
	count   int
	dirty   []autoscaling.UID
	queued  map[autoscaling.UID]bool
	wakes   map[autoscaling.UID]autoscaling.Time
	chief   *chief
	lists   map[string]*guarded // access lists and pools, by name
	outside map[string]*providers.Machine
	did     map[string]int // what happened how often
	reached map[autoscaling.InstanceState]bool
	ended   map[autoscaling.ActivityKind]map[autoscaling.ActivityStatus]bool
	program map[autoscaling.UID]bool // a hooks' program will look at the group
}

// chief is what a leader has in memory.
type chief struct {
	term      uint64
	grace     autoscaling.Time
	released  bool // its first listing has been compared
	busy      map[autoscaling.InstanceID]bool
	inventory plan.Inventory
	waiting   []func() // for a listing that begins later
	listing   bool     // one is on its way
	shares    map[autoscaling.UID][]plan.Share
	sets      map[plan.SetKey]*monthSet
}

type event struct {
	at autoscaling.Time
	n  int
	fn func()
}

type eventHeap []event

func (h eventHeap) Len() int { return len(h) }
func (h eventHeap) Less(a, b int) bool {
	return h[a].at < h[b].at || h[a].at == h[b].at && h[a].n < h[b].n
}
func (h eventHeap) Swap(a, b int) { h[a], h[b] = h[b], h[a] }
func (h *eventHeap) Push(x any)   { *h = append(*h, x.(event)) }
func (h *eventHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}

func newMonth(t judge, seed uint64) *month {
	m := &month{
		simulation: newSimulation(t, seed), queued: map[autoscaling.UID]bool{}, wakes: map[autoscaling.UID]autoscaling.Time{},
		lists: map[string]*guarded{}, outside: map[string]*providers.Machine{}, did: map[string]int{},
		reached: map[autoscaling.InstanceState]bool{}, ended: map[autoscaling.ActivityKind]map[autoscaling.ActivityStatus]bool{},
		program: map[autoscaling.UID]bool{},
	}
	m.check = func() {} // groups are checked one by one
	m.old = 12 * time.Hour
	p := m.ops.Platform.(*controltest.Platform)
	for n := range monthSets {
		p.Pools["edge/"+setName(n)] = assess.PoolStatus{HasHealthCheck: true}
		p.Lists["files/"+setName(n)] = assess.ListStatus{}
		m.lists["edge/"+setName(n)], m.lists["files/"+setName(n)] = newGuarded(), newGuarded()
	}
	m.cloud.started, m.cloud.stopping = m.starts, m.stops
	m.takeOver()
	for range monthGroups {
		m.bear()
	}
	m.often(15*time.Minute, m.makeRequest)
	m.often(45*time.Minute, m.misfortune)
	m.often(3*time.Hour, m.fault)
	m.often(4*time.Hour, m.takeOver)
	m.every(6*time.Hour, m.sweep)
	m.every(24*time.Hour, m.checkEverything)
	return m
}

// after schedules a function.
func (m *month) after(d time.Duration, fn func()) {
	m.count++
	heap.Push(&m.events, event{m.now.Add(d), m.count, fn})
}

// often runs a function at random times until the month is over. mean is the average time
// between two runs.
func (m *month) often(mean time.Duration, fn func()) {
	m.after(time.Duration(m.rng.ExpFloat64()*float64(mean)), func() {
		if !m.calm {
			fn()
			m.often(mean, fn)
		}
	})
}

func (m *month) every(d time.Duration, fn func()) {
	m.after(d, func() {
		fn()
		m.every(d, fn)
	})
}

func (m *month) between(low, high time.Duration) time.Duration {
	return low + time.Duration(m.rng.Int64N(int64(high-low)))
}

// run runs the scheduled functions until the end.
func (m *month) run(end autoscaling.Time) {
	for {
		m.lookAround()
		if len(m.events) == 0 || m.events[0].at > end {
			m.now = end
			return
		}
		e := heap.Pop(&m.events).(event)
		m.now = max(m.now, e.at)
		m.steps++
		e.fn()
	}
}

// mark makes the scheduler look at a group.
func (m *month) mark(group autoscaling.UID) {
	if !m.queued[group] {
		m.queued[group] = true
		m.dirty = append(m.dirty, group)
	}
}

func (m *month) lookAround() {
	for n := 0; len(m.dirty) > 0; n++ {
		if n > 10_000 {
			m.fail("decisions about group %s do not come to an end", m.dirty[0])
		}
		group := m.dirty[0]
		m.dirty = m.dirty[1:]
		delete(m.queued, group)
		m.look(group)
	}
}

// write commits what fn writes about a group, and reports whether it wrote anything.
func (m *month) write(group autoscaling.UID, what string, fn func(*fsm.Tx) error) bool {
	if !m.do(what, fn) {
		return false
	}
	m.checkGroup(group)
	m.mark(group)
	return true
}

func (m *month) look(group autoscaling.UID) {
	c := m.chief
	p := plan.Look(m.view().Reader, group, m.now, plan.Outside{HoldReplacements: m.now < c.grace})
	m.share(c, group, p.Shares)
	if c.released {
		for _, effect := range p.Machines {
			m.call(c, effect)
		}
	}
	for _, d := range p.Decisions {
		before := m.view().Counts(group)
		if m.write(group, d.Name, func(tx *fsm.Tx) error { return d.Apply(tx, m.ops) }) {
			m.checkDecision(group, d.Name, before)
		}
	}
	if p.Wake == 0 {
		return
	}
	if p.Wake <= m.now && len(p.Decisions) == 0 {
		m.fail("group %s wants to be woken at %s, which is past, and has nothing to do", group, p.Wake)
	}
	if at, set := m.wakes[group]; !set || p.Wake < at {
		m.wakes[group] = p.Wake
		m.after(p.Wake.Sub(m.now), func() {
			if m.wakes[group] <= m.now {
				delete(m.wakes, group)
			}
			m.mark(group)
		})
	}
}

// takeOver begins a new term. Calls of the old leader may still have their effect.
func (m *month) takeOver() {
	m.did["leader"]++
	m.term++
	m.note("leader of term %d", m.term)
	m.chief = &chief{
		term: m.term, grace: m.now.Add(10 * time.Second), busy: map[autoscaling.InstanceID]bool{}, inventory: plan.Inventory{Provider: "sim", Lag: 2 * time.Second},
		shares: map[autoscaling.UID][]plan.Share{}, sets: map[plan.SetKey]*monthSet{},
	}
	for _, g := range m.groups() { // no set is written before all of its parts are known
		m.gather(m.chief, g.UID, plan.Shares(m.view().Reader, g.UID))
	}
	for _, key := range slices.SortedFunc(maps.Keys(m.chief.sets), compareKeys) {
		m.rewrite(m.chief, key)
	}
	m.list(m.chief, time.Second)
	m.after(10*time.Second, m.markAll)
	m.markAll()
}

func (m *month) markAll() {
	for _, g := range m.groups() {
		m.mark(g.UID)
	}
}

// sweep forgets what is old.
func (m *month) sweep() {
	for _, state := range [][]*autoscaling.Group{m.groups(), slices.Collect(m.view().DeletedGroups("", ""))} {
		for _, g := range state {
			m.do("sweep", func(tx *fsm.Tx) error { upkeep.SweepGroup(tx, g.UID, 500); return nil })
		}
	}
}
