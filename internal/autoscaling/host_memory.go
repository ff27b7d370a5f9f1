package autoscaling

import (
	"cmp"
	"slices"
	"time"
)

// Containers need not have a memory limit, so limits alone do not tell whether a host has room for another. The leader
// therefore measures the containers, and stores the result as a HostMemory, which decides where launches fit. A reading is one
// measurement. A container's use is the smoothed value that is stored. Its need is the estimate of what an instance of its
// version will use.

// usePeriod is how long a reading counts.
const usePeriod = time.Minute

// HostMemory is the stored memory use of a host's containers: for each, its highest reading of the last minute, rounded up. A
// host has no record before its first reading. The methods accept nil.
type HostMemory struct {
	Provider string `cbor:"1,keyasint,omitempty"`
	Host     string `cbor:"2,keyasint,omitempty"`
	// Machines are the running instances and jobs that have had a reading, by id.
	Machines []MachineUse `cbor:"3,keyasint,omitempty"`
	// OtherMiB is the use of all other containers together: those that AS runs for its own work, and those of the host's owner.
	OtherMiB int32 `cbor:"4,keyasint,omitempty"`
}

// MachineUse is the stored use of an instance, with the jobs that run in it, or of a job. The zero value has no reading.
type MachineUse struct {
	Group    UID        `cbor:"1,keyasint,omitempty"`
	Instance InstanceID `cbor:"2,keyasint,omitempty"`
	MiB      int32      `cbor:"3,keyasint,omitempty"`
	// Since is when its readings began. It is 0 if the last one is more than a minute old.
	Since Time `cbor:"4,keyasint,omitempty" time:"since"`
}

// Of returns the use of an instance or a job, or the zero value.
func (m *HostMemory) Of(id InstanceID) MachineUse {
	if m == nil {
		return MachineUse{}
	}
	at, isFound := slices.BinarySearchFunc(m.Machines, id, func(u MachineUse, id InstanceID) int { return cmp.Compare(u.Instance, id) })
	if !isFound {
		return MachineUse{}
	}
	return m.Machines[at]
}

// HighestOf returns the highest current use among the group's instances, without its jobs.
func (m *HostMemory) HighestOf(group UID) (mib int32) {
	if m == nil {
		return 0
	}
	for _, u := range m.Machines {
		if u.Group == group && u.Since != 0 && !u.Instance.IsJob() {
			mib = max(mib, u.MiB)
		}
	}
	return mib
}

// TotalMiB returns the sum of the stored uses. Unlike UseMiB, it counts only what was measured.
func (m *HostMemory) TotalMiB() int64 {
	if m == nil {
		return 0
	}
	total := int64(m.OtherMiB)
	for _, u := range m.Machines {
		total += int64(u.MiB)
	}
	return total
}

// UseMiB returns the memory to count for the machine: its use, once it has been measured for a minute. Before that it may still
// be starting, so it counts with at least needMiB, its need. So does a machine without a current reading.
func (u MachineUse) UseMiB(needMiB int64, now Time) int64 {
	if u.Since != 0 && now >= u.Since.Add(usePeriod) {
		return int64(u.MiB)
	}
	return max(int64(u.MiB), needMiB)
}

// UsableMemoryMiB returns the memory that the containers of the host may really use, or 0 for no limit. An overcommit factor
// above 1 is ignored: it lets the host accept more limits, but creates no memory.
func (h *Host) UsableMemoryMiB() int64 {
	if h.Settings == nil {
		return h.Capacity.MemoryMiB
	}
	return allocatable(h.Capacity.MemoryMiB, min(h.Settings.Overcommit.Memory, 1), h.Settings.Reserved.MemoryMiB)
}
