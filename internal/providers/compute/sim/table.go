package sim

import (
	"net/netip"
	"time"

	"github.com/asctl/as/internal/providers"
)

// graveLife is how long the id of a removed instance stays refused. A later call would come from a leader of a day ago.
const graveLife = 24 * time.Hour

// grave is the record of a removed machine.
type grave struct {
	cluster string
	spoke   string
	epoch   uint64
	dug     int64
}

// table has all records of the cloud. Code that changes a record also calls save, saveGrave or a sibling, which write
// the change for the journal. One goroutine at a time uses the table; see Cloud.turn.
type table struct {
	store     string
	machines  map[string]*machine
	order     []*machine // the same machines in a stable order
	listed    listed
	outside   map[string]*machine // machines without an instance, by the platform's id
	holders   map[string]string   // instances of adopted machines, by the platform's id
	gone      map[string]bool     // ids of removed machines that had an id of their own
	graves    map[string]grave
	dug       []string // instances with a grave, oldest first
	zones     map[string]int
	volumes   map[volume]map[string]bool // whether each machine writes it, by the platform's id
	addresses *addressPool
	names     map[string]string // one copy of each cluster, group, zone and incarnation
	tags      map[tag]*tag      // one copy of each
	callers   map[caller]*caller
	accident  chan struct{} // closed when a machine ends without a call

	recording bool   // whether there is a journal
	records   []byte // of this batch
	scratch   []byte // of the line that is read
}

// listed is the last listing. It is returned again until a record changes, or a machine starts or ends.
type listed struct {
	cluster  string
	machines map[string][]providers.Machine // by host
	until    int64
}

func newTable(store string, pool netip.Prefix) *table {
	return &table{
		store:     store,
		machines:  make(map[string]*machine),
		outside:   make(map[string]*machine),
		holders:   make(map[string]string),
		gone:      make(map[string]bool),
		graves:    make(map[string]grave),
		zones:     make(map[string]int),
		volumes:   make(map[volume]map[string]bool),
		addresses: newAddressPool(pool),
		names:     make(map[string]string),
		tags:      make(map[tag]*tag),
		callers:   make(map[caller]*caller),
		accident:  make(chan struct{}),
	}
}

// reset empties the table before the journal is read from its beginning.
func (t *table) reset(store string) {
	fresh := newTable(store, t.addresses.prefix)
	fresh.recording, fresh.accident = t.recording, t.accident
	*t = *fresh
}

// wake wakes the goroutines that wait for an accident.
func (t *table) wake() {
	close(t.accident)
	t.accident = make(chan struct{})
}

func (t *table) intern(s string) string {
	if known, ok := t.names[s]; ok {
		return known
	}
	t.names[s] = s
	return s
}

func (t *table) tag(g tag) *tag {
	known := t.tags[g]
	if known == nil {
		fresh := g // &g would put every call's tag on the heap
		known = &fresh
		t.tags[fresh] = known
	}
	return known
}

func (t *table) caller(c caller) *caller {
	known := t.callers[c]
	if known == nil {
		known = &caller{t.intern(c.incarnation), c.epoch}
		t.callers[*known] = known
	}
	return known
}

// put adds a machine or replaces the record of the same instance.
func (t *table) put(m *machine) {
	t.listed = listed{}
	if old := t.machines[m.instance]; old != nil {
		t.zones[old.zone]--
		t.addresses.free(old.netAddress())
		m.slot = old.slot
		t.order[m.slot] = m
	} else {
		m.slot = int32(len(t.order))
		t.order = append(t.order, m)
	}
	t.machines[m.instance] = m
	if m.hasOwnID() {
		t.holders[m.id] = m.instance
	}
	t.zones[m.zone]++
	t.addresses.hold(m.netAddress())
}

// drop removes a machine. Without a grave, no trace of it is left.
func (t *table) drop(m *machine) {
	t.listed = listed{}
	delete(t.machines, m.instance)
	delete(t.holders, m.id)
	last := t.order[len(t.order)-1]
	t.order[m.slot], last.slot = last, m.slot
	t.order[len(t.order)-1] = nil
	t.order = t.order[:len(t.order)-1]
	t.vacate(m)
}

// vacate frees the machine's address and its room in the zone.
func (t *table) vacate(m *machine) {
	if t.zones[m.zone]--; t.zones[m.zone] == 0 {
		delete(t.zones, m.zone)
	}
	t.addresses.free(m.netAddress())
}

func (t *table) bury(instance string, g grave) {
	if old, ok := t.graves[instance]; ok {
		g.dug = old.dug
	} else {
		t.dug = append(t.dug, instance)
	}
	t.graves[instance] = g
}

// forget removes graves that are older than graveLife.
func (t *table) forget(now int64) {
	for len(t.dug) > 0 && now-t.graves[t.dug[0]].dug > int64(graveLife) {
		delete(t.graves, t.dug[0])
		t.dug = t.dug[1:]
	}
}

func (t *table) save(m *machine) {
	t.listed = listed{}
	if t.recording {
		t.records = appendMachine(t.records, m)
	}
}

func (t *table) saveGrave(instance string) {
	if t.recording {
		t.records = appendGrave(t.records, instance, t.graves[instance])
	}
}

// find returns the instance's machine, or nil if it was never made. It checks the fence and records it.
func (t *table) find(fence providers.Fence, instance string) (*machine, error) {
	m := t.machines[instance]
	if m == nil {
		return nil, nil
	}
	if m.cluster != fence.Cluster {
		return nil, providers.Errorf(providers.Conflict, "machine %s belongs to cluster %q", machineID(instance), m.cluster)
	}
	if err := fence.Check(m.last.incarnation, m.last.epoch); err != nil {
		return nil, providers.Errorf(providers.StaleEpoch, "instance %s: %w", instance, err)
	}
	if now := (caller{fence.Incarnation, fence.Epoch}); *m.last != now {
		m.last = t.caller(now)
		t.save(m)
	}
	return m, nil
}

// existing is find for calls that need a machine.
func (t *table) existing(fence providers.Fence, instance string) (*machine, error) {
	if buried, err := t.checkGrave(fence, instance); err != nil {
		return nil, err
	} else if buried {
		return nil, removed(instance)
	}
	m, err := t.find(fence, instance)
	if m == nil && err == nil {
		err = notMade(instance)
	}
	return m, err
}

// checkGrave reports whether the instance was removed. It returns StaleEpoch if a newer leader than the caller removed
// it.
func (t *table) checkGrave(fence providers.Fence, instance string) (buried bool, err error) {
	g, ok := t.graves[instance]
	if err := fence.Check(g.spoke, g.epoch); err != nil && g.cluster == fence.Cluster {
		return true, providers.Errorf(providers.StaleEpoch, "instance %s: %w", instance, err)
	}
	return ok, nil
}

func removed(instance string) error {
	return providers.Errorf(providers.StaleEpoch, "instance %s was removed", instance)
}

func notMade(instance string) error {
	return providers.Errorf(providers.NotFound, "instance %s has no machine", instance)
}
