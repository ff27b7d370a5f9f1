package fsm

import (
	"slices"
	"sync"

	"github.com/asctl/as/internal/autoscaling"
)

// Change is what applied batches changed since the last Take.
type Change struct {
	Groups  []autoscaling.UID // groups that changed, or whose records did; sorted
	Targets []autoscaling.UID // likewise notification targets, with their deliveries
	All     bool              // a snapshot was restored: everything may have changed
	Events  bool
	Nodes   bool // or the certificates that they serve
	Stores  bool // of providers, their hosts, or the state level: what every group may depend on

	Configurations []autoscaling.UID // sorted
}

// Subscription collects applied changes, each group and target once. Ready receives a
// value when there are changes to Take; its capacity is 1.
type Subscription struct {
	Ready <-chan struct{}
	ready chan struct{}
	m     *Machine

	mu        sync.Mutex
	collected touched
	only      topic // topicNone: everything
}

// Subscribe returns a subscription to applied changes.
func (m *Machine) Subscribe() *Subscription {
	s := &Subscription{ready: make(chan struct{}, 1), m: m}
	s.Ready = s.ready
	m.mu.Lock()
	defer m.mu.Unlock()
	m.subscriptions = append(slices.Clone(m.subscriptions), s)
	return s
}

// Take returns the changes since the last Take. There may be none.
func (s *Subscription) Take() Change {
	t := s.take()
	return t.change()
}

// TakeWithView is Take, and returns the state that has exactly the changes taken so far. A View that
// is taken after Take may have further ones.
func (s *Subscription) TakeWithView() (Change, View) {
	s.m.mu.Lock() // a state is published and its changes are collected under this lock
	t, v := s.take(), s.m.View()
	s.m.mu.Unlock()
	return t.change(), v
}

func (s *Subscription) take() touched {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.collected
	s.collected = touched{}
	return t
}

// Close ends the subscription. Ready receives nothing more.
func (s *Subscription) Close() {
	s.m.mu.Lock()
	defer s.m.mu.Unlock()
	s.m.subscriptions = slices.DeleteFunc(slices.Clone(s.m.subscriptions), func(other *Subscription) bool { return other == s })
}

// OnlyTargets restricts the subscription to changes of notification targets, so that other
// changes do not wake its reader. It returns the subscription.
func (s *Subscription) OnlyTargets() *Subscription { return s.restrict(topicTarget) }

// OnlyEvents likewise restricts the subscription to new events.
func (s *Subscription) OnlyEvents() *Subscription { return s.restrict(topicEvents) }

func (s *Subscription) restrict(only topic) *Subscription {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.only = only
	return s
}

func (s *Subscription) add(t *touched) {
	if !s.collect(t) {
		return
	}
	select {
	case s.ready <- struct{}{}:
	default: // Ready has a value already
	}
}

// collect adds the changes that the subscription is about. It reports whether there are any.
func (s *Subscription) collect(t *touched) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch s.only {
	case topicTarget:
		t = &touched{targets: t.targets, all: t.all}
	case topicEvents:
		t = &touched{events: t.events, all: t.all}
	}
	s.collected.merge(t)
	return !t.empty()
}

// topic determines which subscribers learn about a changed record.
type topic uint8

const (
	topicNone   topic = iota
	topicGroup        // the group that the record is or belongs to
	topicTarget       // likewise the notification target
	topicEvents
	topicNodes
	topicStores
	topicConfiguration
)

// touched is what batches changed.
type touched struct {
	groups, targets, configurations uidSet
	all, events, nodes, stores      bool
}

// uidSet is a set that is cheap to add to. It removes repeated uids only when it is read or full.
type uidSet []autoscaling.UID

// fewUIDs is the size below which a full set grows without being sorted.
const fewUIDs = 1024

func (s *uidSet) add(uid autoscaling.UID) {
	switch n := len(*s); {
	case n > 0 && (*s)[n-1] == uid:
		return // most functions change several records of one group
	case n == cap(*s) && n >= fewUIDs:
		distinct := s.sorted()
		*s = slices.Grow(distinct, len(distinct))
	}
	*s = append(*s, uid)
}

// sorted returns each uid once, in the memory of the set.
func (s uidSet) sorted() []autoscaling.UID {
	slices.Sort(s)
	return slices.Compact(s)
}

// add notes the change of a record.
func (t *touched) add(k *recordKind, id key) {
	switch k.topic {
	case topicGroup:
		t.groups.add(autoscaling.UID(id.a))
	case topicTarget:
		t.targets.add(autoscaling.UID(id.a))
	case topicEvents:
		t.events = true
	case topicNodes:
		t.nodes = true
	case topicStores:
		t.stores = true
	case topicConfiguration:
		t.configurations.add(autoscaling.UID(id.a))
	}
}

func (t *touched) merge(other *touched) {
	for _, uid := range other.groups {
		t.groups.add(uid)
	}
	for _, uid := range other.targets {
		t.targets.add(uid)
	}
	for _, uid := range other.configurations {
		t.configurations.add(uid)
	}
	t.all = t.all || other.all
	t.events = t.events || other.events
	t.nodes = t.nodes || other.nodes
	t.stores = t.stores || other.stores
}

func (t *touched) change() Change {
	return Change{
		Groups: t.groups.sorted(), Targets: t.targets.sorted(), Configurations: t.configurations.sorted(),
		All: t.all, Events: t.events, Nodes: t.nodes, Stores: t.stores,
	}
}

func (t *touched) empty() bool {
	return len(t.groups)+len(t.targets)+len(t.configurations) == 0 && !t.all && !t.events && !t.nodes && !t.stores
}
