package fsm

import (
	"iter"

	"github.com/asctl/as/internal/autoscaling"
)

// Nodes, provider stores, hosts, namespaces, tokens, orphans and released machines belong to no other record and
// are found by their key alone.

// flatTables has the part of the state with these records.
type flatTables struct {
	nodes        table[string, *autoscaling.Node]
	stores       table[string, *autoscaling.ProviderStore]
	hosts        table[string, *autoscaling.Host] // by provider, host
	hostMemories table[string, *autoscaling.HostMemory]
	namespaces   table[string, *autoscaling.Namespace]
	orphans      table[string, *autoscaling.Orphan]      // by provider, instance
	released     table[string, *autoscaling.Released]    // by provider, machine
	secrets      table[string, *autoscaling.Secret]      // by namespace, id
	images       table[string, *autoscaling.PushedImage] // by namespace, id
	certificates table[string, *autoscaling.Certificate]
	acmeAccounts table[string, *autoscaling.ACMEAccount]
	volumeHomes  table[string, *autoscaling.VolumeHome]  // by provider, volume
	volumeMounts table[string, *autoscaling.VolumeHome]  // by the namespace and group of Mount, provider, volume
	volumeOwners table[string, *autoscaling.VolumeOwner] // by provider, volume, host
	backups      table[string, *autoscaling.BackupRecord]
	repositories table[string, *autoscaling.BackupRepository] // at most one
	alertLedgers table[string, *autoscaling.AlertLedger]      // by target
	sources      table[string, *autoscaling.MetricSource]     // by namespace, id
	tokens       table[string, *autoscaling.Token]
	bootstrap    table[string, *autoscaling.Bootstrap] // at most one
	staged       table[string, *autoscaling.StagedPart]
	instanceKeys table[string, *autoscaling.InstanceKey] // by number
	levels       table[string, *autoscaling.StateLevel]  // at most one
}

// flat returns records that are kept in one table of the state.
func flat[T any](in func(*state) *table[string, *T], id func(*T) key) records[T] {
	return records[T]{
		key: id,
		put: func(st *state, r *T) (*T, error) {
			at := id(r)
			replaced, _ := edit(in(st), st.mutable).set(at.name(), r)
			return replaced, nil
		},
		remove: func(st *state, id key) *T {
			removed, _ := in(st).get(id.name())
			in(st).delete(st.mutable, id.name())
			return removed
		},
		all: func(st *state) iter.Seq[*T] { return values(in(st).all(st.mutable)) },
	}
}

var nodes = flat(
	func(st *state) *table[string, *autoscaling.Node] { return &st.nodes },
	func(n *autoscaling.Node) key { return key{a: n.ID} },
)

func (r Reader) Node(id string) *autoscaling.Node {
	n, _ := r.st.nodes.get(id)
	return n
}

// Nodes returns the nodes by id.
func (r Reader) Nodes() iter.Seq[*autoscaling.Node] { return nodes.all(r.st) }

func (tx *Tx) PutNode(n *autoscaling.Node) { tx.put(kindNode, n) }
func (tx *Tx) DeleteNode(id string)        { tx.delete(kindNode, key{a: id}) }

var providerStores = permanent(flat(
	func(st *state) *table[string, *autoscaling.ProviderStore] { return &st.stores },
	func(s *autoscaling.ProviderStore) key { return key{a: s.Provider} },
))

func (r Reader) ProviderStore(provider string) *autoscaling.ProviderStore {
	s, _ := r.st.stores.get(provider)
	return s
}

// Catalog returns what the provider last said that it offers. It is zero if that is unknown.
func (r Reader) Catalog(provider string) autoscaling.Catalog {
	if s := r.ProviderStore(provider); s != nil && s.Catalog != nil {
		return *s.Catalog
	}
	return autoscaling.Catalog{}
}

// ProviderStores returns the stores by provider.
func (r Reader) ProviderStores() iter.Seq[*autoscaling.ProviderStore] {
	return providerStores.all(r.st)
}

func (tx *Tx) PutProviderStore(s *autoscaling.ProviderStore) { tx.put(kindStore, s) }

func permanent[T any](r records[T]) records[T] {
	r.permanent = true
	return r
}

var orphans = flat(
	func(st *state) *table[string, *autoscaling.Orphan] { return &st.orphans },
	func(o *autoscaling.Orphan) key { return key{a: o.Provider, b: string(o.Instance)} },
)

// Orphan returns the record of a machine in quarantine.
func (r Reader) Orphan(provider string, instance autoscaling.InstanceID) *autoscaling.Orphan {
	id := key{a: provider, b: string(instance)}
	o, _ := r.st.orphans.get(id.name())
	return o
}

// Orphans returns the orphans by provider and instance.
func (r Reader) Orphans() iter.Seq[*autoscaling.Orphan] { return orphans.all(r.st) }

// OrphanedMachine returns the orphan with the platform's name for the machine.
func (r Reader) OrphanedMachine(provider, machineID string) *autoscaling.Orphan {
	for o := range r.Orphans() {
		if o.Provider == provider && o.MachineID == machineID {
			return o
		}
	}
	return nil
}

func (tx *Tx) PutOrphan(o *autoscaling.Orphan) { tx.put(kindOrphan, o) }

func (tx *Tx) DeleteOrphan(provider string, instance autoscaling.InstanceID) {
	tx.delete(kindOrphan, key{a: provider, b: string(instance)})
}

var releasedMachines = flat(
	func(st *state) *table[string, *autoscaling.Released] { return &st.released },
	func(m *autoscaling.Released) key { return key{a: m.Provider, b: m.MachineID} },
)

// Released returns the record of a machine that was released and still runs.
func (r Reader) Released(provider, machineID string) *autoscaling.Released {
	m, _ := r.st.released.get(name(provider, machineID))
	return m
}

// AllReleased returns the released machines by provider and machine.
func (r Reader) AllReleased() iter.Seq[*autoscaling.Released] { return releasedMachines.all(r.st) }

func (tx *Tx) PutReleased(m *autoscaling.Released) { tx.put(kindReleased, m) }

func (tx *Tx) DeleteReleased(provider, machineID string) {
	tx.delete(kindReleased, key{a: provider, b: machineID})
}
