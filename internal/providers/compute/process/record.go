package process

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/process/cgroup"
)

// mark is the highest fence that an instance has seen. Older callers may not act on the instance.
type mark struct {
	Cluster     string   `json:"cluster"`
	Incarnation string   `json:"incarnation"`
	Superseded  []string `json:"superseded,omitempty"` // incarnations whose calls are refused
	Epoch       uint64   `json:"epoch"`
}

const supersededLimit = 16

// admit accepts or refuses the call of a fence and reports whether the mark changed. The first call of another
// incarnation takes over the instance for good.
func (m *mark) admit(instance string, fence providers.Fence) (changed bool, err error) {
	stale := fence.Check(m.Incarnation, m.Epoch)
	switch {
	case fence.Cluster != m.Cluster:
		return false, providers.Errorf(providers.Conflict, "%s belongs to cluster %q", instance, m.Cluster)
	case stale != nil:
		return false, providers.Errorf(providers.StaleEpoch, "%s: %w", instance, stale)
	case fence.Incarnation == m.Incarnation:
		changed = fence.Epoch > m.Epoch
		m.Epoch = fence.Epoch
		return changed, nil
	case slices.Contains(m.Superseded, fence.Incarnation):
		return false, providers.Errorf(providers.StaleEpoch, "%s: the cluster's state was restored since then", instance)
	}
	m.Superseded = append(m.Superseded, m.Incarnation)
	if over := len(m.Superseded) - supersededLimit; over > 0 {
		m.Superseded = slices.Delete(m.Superseded, 0, over)
	}
	m.Incarnation, m.Epoch = fence.Incarnation, fence.Epoch
	return true, nil
}

func markOf(fence providers.Fence) mark {
	return mark{Cluster: fence.Cluster, Incarnation: fence.Incarnation, Epoch: fence.Epoch}
}

// record is machine.json. It changes only under the instance's gate.
type record struct {
	mark
	Spec       providers.MachineSpec    `json:"spec"`
	Address    string                   `json:"address"`
	Endpoints  []providers.PortEndpoint `json:"endpoints,omitempty"` // that of a dynamic port
	CreateTime time.Time                `json:"create_time"`
	Halted     bool                     `json:"halted,omitempty"`     // no start is allowed any more
	Signalled  bool                     `json:"signalled,omitempty"`  // Signal sends nothing any more
	RemoveTime time.Time                `json:"remove_time,omitzero"` // removed, although its files may still exist
	// ReleaseTime is when the instance released the machine. The process belongs to no instance, and the entry only
	// keeps its name and address.
	ReleaseTime time.Time `json:"release_time,omitzero"`
	Adopted     *adopted  `json:"adopted,omitempty"`
	RunAs       *account  `json:"run_as,omitempty"` // nil: as asserver
	Parked      *parked   `json:"parked,omitempty"` // nil: the provider has stopped none of its processes
	// Cgroup limits the processes that the provider starts. nil: nothing is limited.
	Cgroup  *cgroup.Group `json:"cgroup,omitempty"`
	Allowed []string      `json:"allowed_commands,omitempty"` // as in the settings when the machine was made
}

func (r *record) removed() bool { return !r.RemoveTime.IsZero() }

func (r *record) released() bool { return !r.ReleaseTime.IsZero() }

// live reports whether the machine belongs to an instance.
func (r *record) live() bool { return !r.removed() && !r.released() }

// machineID returns the name of the machine itself, which does not change when it is released and adopted.
func (r *record) machineID() string {
	if r.Adopted != nil {
		return r.Adopted.MachineID
	}
	return r.Spec.Instance
}

// home returns the instance whose entry has the machine's address, and its directory if this provider started it.
func (r *record) home() string {
	if r.Adopted != nil && r.Adopted.Home != "" {
		return r.Adopted.Home
	}
	return r.Spec.Instance
}

// adopted identifies a machine that existed before the instance.
type adopted struct {
	MachineID string `json:"machine_id"`
	Home      string `json:"home,omitempty"` // the instance that released it before; empty: none
}

// tombstone is the record of a removed instance.
type tombstone struct {
	mark
	RemoveTime time.Time `json:"remove_time"`
}

// run is run.json. The starter writes it once, under the instance's lock, just before it executes the command.
type run struct {
	identity
	Epoch     uint64    `json:"epoch"`
	StartTime time.Time `json:"start_time"`
}

// exit is exit.json: how the process ended, if a node saw it.
type exit struct {
	PID     int       `json:"pid"`
	Message string    `json:"message"`
	Time    time.Time `json:"time"`
	// Status is unknown if the command did not start.
	Status providers.Exit `json:"status,omitzero"`
}
