package autoscaling

import "math"

// HostSettings are what callers set of a host.
type HostSettings struct {
	Labels     map[string]string `cbor:"1,keyasint,omitempty"`
	Reserved   Reserved          `cbor:"2,keyasint,omitempty"`
	Overcommit Overcommit        `cbor:"3,keyasint,omitempty"`
}

// Reserved is what instances may not take of a host, because other programs need it.
type Reserved struct {
	CPUMillis int64 `cbor:"1,keyasint,omitempty"`
	MemoryMiB int64 `cbor:"2,keyasint,omitempty"`
}

// Overcommit is how much of a host's capacity instances may take in all. 0 means 1.
type Overcommit struct {
	CPU    float64 `cbor:"1,keyasint,omitempty"`
	Memory float64 `cbor:"2,keyasint,omitempty"`
}

const maxOvercommit = 100

// ValidateHostSettings checks what a caller sets.
func ValidateHostSettings(s *HostSettings) error {
	if err := checkTexts("labels", s.Labels, 64, 0, 255); err != nil {
		return err
	}
	for _, v := range []struct {
		field string
		value int64
	}{{"reserved.cpu_millis", s.Reserved.CPUMillis}, {"reserved.memory_mib", s.Reserved.MemoryMiB}} {
		if v.value < 0 {
			return FieldErrorf(v.field, "must not be negative")
		}
	}
	for _, v := range []struct {
		field string
		value float64
	}{{"overcommit.cpu", s.Overcommit.CPU}, {"overcommit.memory", s.Overcommit.Memory}} {
		if !(v.value >= 0 && v.value <= maxOvercommit) { // neither is NaN
			return FieldErrorf(v.field, "must be between 0 and %d, not %v", maxOvercommit, v.value)
		}
	}
	return nil
}

// Allocatable returns what instances may take of the host: its capacity times the overcommitment, less
// what is reserved. 0 is no limit.
func (h *Host) Allocatable() Resources {
	s := h.Settings
	if s == nil {
		return h.Capacity
	}
	return Resources{
		CPUMillis: allocatable(h.Capacity.CPUMillis, s.Overcommit.CPU, s.Reserved.CPUMillis),
		MemoryMiB: allocatable(h.Capacity.MemoryMiB, s.Overcommit.Memory, s.Reserved.MemoryMiB),
		Instances: h.Capacity.Instances,
	}
}

func allocatable(capacity int64, overcommit float64, reserved int64) int64 {
	if capacity == 0 {
		return 0
	}
	if overcommit > 0 {
		capacity = int64(math.Round(float64(capacity) * overcommit))
	}
	return max(1, capacity-reserved) // 0 would be no limit
}

// IsOvercommitted reports whether instances take more of the host than they may: it has shrunk.
func (h *Host) IsOvercommitted(taken Resources) bool { return !h.Allocatable().Hold(taken) }

// HasLabels reports whether the host has all of the labels, including ArchitectureLabel.
func (h *Host) HasLabels(wanted map[string]string) bool {
	if h.Settings == nil {
		return MatchesSelector(wanted, nil, h.Architecture)
	}
	return MatchesSelector(wanted, h.Settings.Labels, h.Architecture)
}
