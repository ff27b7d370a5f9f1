package fsm

import "github.com/asctl/as/internal/autoscaling"

// hostMemories stores how much memory the containers of each host use, by provider and host.
var hostMemories = flat(
	func(st *state) *table[string, *autoscaling.HostMemory] { return &st.hostMemories },
	func(m *autoscaling.HostMemory) key { return key{a: m.Provider, b: m.Host} },
)

// HostMemory returns the memory use of a host's containers, or nil before its first reading.
func (r Reader) HostMemory(provider, host string) *autoscaling.HostMemory {
	m, _ := r.st.hostMemories.get(name(provider, host))
	return m
}

// PutHostMemory stores the memory use of a host's containers. It wakes no subscriber.
func (tx *Tx) PutHostMemory(m *autoscaling.HostMemory) { tx.put(kindHostMemory, m) }

func (tx *Tx) deleteHostMemory(provider, host string) {
	tx.delete(kindHostMemory, key{a: provider, b: host})
}
