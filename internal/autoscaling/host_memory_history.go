package autoscaling

import (
	"cmp"
	"slices"
)

// The leader measures the memory of each host's containers again and again, and nearly every reading differs from the last.
// Storing each would mean a write to the replicated log. So the stored value, a container's use, has a margin above the
// reading: it rises at once, and falls only after a minute of clearly lower readings. The same readings tell whether the host
// is under pressure, which means so short of memory that instances may have to leave it.

// leastUseStepMiB is the smallest margin that is added to a reading. A stored use falls by at least twice as much.
const leastUseStepMiB = 4

// HostReading is one round of measurements of a host.
type HostReading struct {
	Time Time
	// Machines are the running instances and jobs that have a reading or a stored use.
	Machines []MachineReading
	// HasAnswered is false if the host could not be measured. The remaining fields are then zero.
	HasAnswered bool
	OtherBytes  int64
	// KillTime is when the kernel last killed a process for the host's memory; 0: never, as far as the provider knows.
	KillTime Time
}

// MachineReading is what an instance or a job uses.
type MachineReading struct {
	Instance *Instance
	Bytes    int64 // 0: it has no reading in this round
}

// HostHistory has the recent readings of one host, from which its next HostMemory follows. It is not stored. A new leader
// begins with the zero value, and so lowers a use, or ends a pressure, only after a whole minute.
type HostHistory struct {
	machines     map[InstanceID]useHistory
	other        useHistory
	pressureTime Time // of the last sign of pressure
}

// Next adds the reading, and returns the host's new record. If nothing has changed, it returns the pointer stored, and the
// caller need not write.
func (h *HostHistory) Next(host *Host, stored *HostMemory, r HostReading) *HostMemory {
	if stored == nil && !r.HasAnswered {
		return nil
	}
	next := HostMemory{Provider: host.Provider, Host: host.ID, OtherMiB: cmp.Or(stored, &HostMemory{}).OtherMiB}
	if r.HasAnswered {
		next.OtherMiB = h.other.next(next.OtherMiB, r.OtherBytes, r.Time)
	}
	histories := make(map[InstanceID]useHistory, len(r.Machines))
	for _, m := range r.Machines {
		i := m.Instance
		history, isKnown := h.machines[i.ID]
		if !isKnown {
			history.readTime = r.Time
		}
		use := stored.Of(i.ID)
		use.Group = i.Group
		use.Instance = i.ID
		if stored == nil { // the machines of a host that is measured for the first time may be long past their first minute
			use.Since = min(i.MachineCreateTime, r.Time)
		}
		switch {
		case m.Bytes > 0:
			use.MiB = history.next(use.MiB, m.Bytes, r.Time)
			use.Since = cmp.Or(use.Since, r.Time)
		case r.Time > history.readTime.Add(usePeriod):
			use.Since = 0
		}
		histories[i.ID] = history
		next.Machines = append(next.Machines, use)
	}
	h.machines = histories
	slices.SortFunc(next.Machines, func(a, b MachineUse) int { return cmp.Compare(a.Instance, b.Instance) })
	if stored != nil && next.OtherMiB == stored.OtherMiB && slices.Equal(next.Machines, stored.Machines) {
		return stored
	}
	return &next
}

// HasPressure returns the new value of Host.MemoryPressure. Call it after Next, with the same reading. Pressure begins above 9/10
// of the usable memory, or when the kernel kills a process for memory, and ends a minute after its last sign. While it lasts, the
// threshold is 7/8, so that a host near 9/10 does not cause a write with each reading.
func (h *HostHistory) HasPressure(host *Host, r HostReading) bool {
	usedMiB := int64(h.other.lastMiB)
	for _, history := range h.machines {
		usedMiB += int64(history.lastMiB)
	}
	threshold := host.UsableMemoryMiB() * 9 / 10
	if host.MemoryPressure {
		threshold = host.UsableMemoryMiB() * 7 / 8
		h.pressureTime = cmp.Or(h.pressureTime, r.Time)
	}
	if r.HasAnswered && threshold > 0 && usedMiB > threshold {
		h.pressureTime = r.Time
	}
	h.pressureTime = max(h.pressureTime, r.KillTime)
	return h.pressureTime != 0 && r.Time < h.pressureTime.Add(usePeriod)
}

// useHistory turns the readings of one container into its stored use.
type useHistory struct {
	lastMiB  int32
	readTime Time
	// lowSince is since when all readings have allowed the stored use to fall. lowMiB is the highest of them, with its margin.
	lowMiB   int32
	lowSince Time
}

// next adds a reading, and returns the use to store. That rises at once, to a sixteenth above the reading. It falls when the
// readings of a minute allow a fall by an eighth.
func (h *useHistory) next(stored int32, bytes int64, now Time) int32 {
	mib := int32(min((bytes+1<<20-1)>>20, 1<<30))
	step := mib + max(mib/16, leastUseStepMiB)
	was := *h
	*h = useHistory{lastMiB: mib, readTime: now}
	switch {
	case mib > stored:
		return step
	case stored-step < max(stored/8, 2*leastUseStepMiB):
		return stored
	case was.lowSince == 0, now > was.readTime.Add(usePeriod):
		h.lowMiB = step
		h.lowSince = now
		return stored
	case now < was.lowSince.Add(usePeriod):
		h.lowMiB = max(was.lowMiB, step)
		h.lowSince = was.lowSince
		return stored
	}
	return max(was.lowMiB, step)
}
