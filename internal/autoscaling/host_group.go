package autoscaling

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling/note"
)

// HostGroup makes a group's instances the hosts of a compute provider. The service sets its desired capacity.
type HostGroup struct {
	Provider string            `cbor:"1,keyasint,omitempty"`
	Labels   map[string]string `cbor:"2,keyasint,omitempty"`
	Reserved Reserved          `cbor:"3,keyasint,omitempty"`
	// Spare stays free on all of the provider's hosts together.
	Spare Reserved `cbor:"4,keyasint,omitempty"`
	// ScaleInAfter is how long a host must have been needless before it leaves.
	ScaleInAfter       time.Duration `cbor:"5,keyasint,omitempty"`
	AllowPublicAddress bool          `cbor:"6,keyasint,omitempty"`
	// Namespaces may cause a rental and run on the hosts; nil: all.
	Namespaces []string `cbor:"7,keyasint,omitempty"`
}

// Serves reports whether the namespace's instances may cause a rental and run on the hosts.
func (g *HostGroup) Serves(namespace string) bool {
	return len(g.Namespaces) == 0 || slices.Contains(g.Namespaces, namespace)
}

// DefaultHostGroup returns the defaults of the fields.
func DefaultHostGroup() HostGroup {
	return HostGroup{Reserved: Reserved{MemoryMiB: 256}, ScaleInAfter: 10 * time.Minute}
}

// systemMemoryShare is the part of a machine's memory that its kernel and system take.
const systemMemoryShare = 0.075

// NewHost returns a host with the group's settings, on a machine of the size. Renting and placing use this one capacity,
// unless the engine reports less memory.
func (g *HostGroup) NewHost(cpuMillis, memoryMiB int32) *Host {
	return &Host{
		Provider: g.Provider, Settings: &HostSettings{Labels: g.Labels, Reserved: g.Reserved},
		Capacity: Resources{CPUMillis: int64(cpuMillis), MemoryMiB: int64(float64(memoryMiB) * (1 - systemMemoryShare))},
	}
}

// SmallEngine is the memory that an engine has reported on a machine of the type. Further machines of that type and version are
// planned with it, or one after the other would be rented for an instance that fits on none.
type SmallEngine struct {
	Digest       string `cbor:"1,keyasint,omitempty"`
	InstanceType string `cbor:"2,keyasint,omitempty"`
	MemoryMiB    int64  `cbor:"3,keyasint,omitempty"`
}

// BoughtHost is the part of a host that is an instance of a host group. Both have the same id.
type BoughtHost struct {
	Group UID `cbor:"1,keyasint,omitempty"`
	// NeedlessSince is since when all on the host fits elsewhere; 0: it does not.
	NeedlessSince Time `cbor:"2,keyasint,omitempty" time:"since"`
	// Stays is why the host is not given back now.
	Stays note.Note `cbor:"3,keyasint,omitempty"`
	// Emptying is set while it is drained because it is needless. New demand cancels that.
	Emptying bool `cbor:"4,keyasint,omitempty"`
	// Leaving is set once its instance is being removed. That drain is not cancelled.
	Leaving bool `cbor:"5,keyasint,omitempty"`
}

// IsBought reports whether the host, which may be nil, is an instance of a host group.
func (h *Host) IsBought() bool { return h != nil && h.Bought.Group != "" }

// NamesNoZone reports whether the group has only the default zone.
func (g *GroupSpec) NamesNoZone() bool { return len(g.Zones) == 1 && g.Zones[0].Name == DefaultZone }
