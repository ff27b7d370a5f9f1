package autoscaling

import (
	"encoding/binary"
	"strings"
)

// This file stores the history of a group's sizes: its desired, in-service and pending capacity, and its minimum and maximum.
// A step lasts from one change to the next. SummarizeSteps shortens a history to at most one step per Slot (five minutes).

// GroupPath is "namespace/id". The sizes and costs of a group are kept under it, so that they need no record of the
// group.
type GroupPath string

// Path returns the name under which the group's sizes and costs are kept.
func (g *Group) Path() GroupPath { return GroupPath(g.Namespace + "/" + g.ID) }

// Split returns the namespace and the id of the group.
func (p GroupPath) Split() (namespace, id string) {
	namespace, id, _ = strings.Cut(string(p), "/")
	return namespace, id
}

// Sizes has the values of SizeMetrics, in their order.
type Sizes [5]int32

// SizeRange has the values that one size took during a step.
type SizeRange struct {
	Low, High int32
	Mean      float32
}

// SizeStep has a group's sizes from Start until the next step. It is exact, or summarizes the changes within a Slot.
type SizeStep struct {
	Start Time
	Sizes [len(Sizes{})]SizeRange
}

// StepAt returns the exact step in which the sizes hold from start on.
func (s Sizes) StepAt(start Time) SizeStep {
	step := SizeStep{Start: start}
	for n, size := range s {
		step.Sizes[n] = SizeRange{Low: size, High: size, Mean: float32(size)}
	}
	return step
}

// SizeBlock is a stored part of the history of a group's sizes: consecutive steps, in a compact encoding.
type SizeBlock struct {
	Group GroupPath `cbor:"1,keyasint,omitempty"`
	// Start is that of the first step. If time is set back, the steps that are then in the future are dropped.
	Start Time `cbor:"2,keyasint,omitempty" time:"history"`
	// Data has varints. Each step starts with the microseconds since the one before. Each size is twice its lowest
	// value, plus 1 if the highest value and the mean (float32) follow.
	Data []byte `cbor:"3,keyasint,omitempty"`
}

// NewSizeBlock encodes the steps as a block. There must be at least one.
func NewSizeBlock(group GroupPath, steps []SizeStep) *SizeBlock {
	const usualStepBytes = 10
	b := &SizeBlock{Group: group, Start: steps[0].Start, Data: make([]byte, 0, usualStepBytes*len(steps))}
	previous := b.Start
	for _, step := range steps {
		b.Data = binary.AppendUvarint(b.Data, uint64(step.Start-previous))
		previous = step.Start
		for _, size := range step.Sizes {
			if size.Low == size.High {
				b.Data = binary.AppendUvarint(b.Data, 2*uint64(size.Low))
				continue
			}
			b.Data = binary.AppendUvarint(b.Data, 2*uint64(size.Low)+1)
			b.Data = binary.AppendUvarint(b.Data, uint64(size.High))
			b.Data = appendFloat32(b.Data, size.Mean)
		}
	}
	return b
}

// AppendSteps appends the steps of the block, oldest first.
func (b *SizeBlock) AppendSteps(steps []SizeStep) []SizeStep {
	data := b.Data
	next := func() uint64 {
		n, size := binary.Uvarint(data)
		data = data[min(max(size, 1), len(data)):]
		return n
	}
	step := SizeStep{Start: b.Start}
	for len(data) > 0 {
		step.Start += Time(next())
		for n := range step.Sizes {
			first := next()
			size := SizeRange{Low: int32(first / 2), High: int32(first / 2), Mean: float32(first / 2)}
			if first%2 == 1 && len(data) > 0 {
				size.High = int32(next())
				size.Mean, data = cutFloat32(data)
			}
			step.Sizes[n] = size
		}
		steps = append(steps, step)
	}
	return steps
}

func cutFloat32(data []byte) (f float32, rest []byte) {
	const size = 4
	if len(data) < size {
		return 0, nil
	}
	return float32At(data), data[size:]
}

// SummarizeSteps merges the steps of each Slot into one, which keeps their lowest, mean and highest values. The last
// step lasts until end.
func SummarizeSteps(steps []SizeStep, end Time) (merged []SizeStep) {
	for n, step := range steps {
		slot := step.Start.Truncate(Slot)
		if n == 0 || step.Start == slot {
			merged = append(merged, step)
			continue
		}
		if last := merged[len(merged)-1]; last.Start < slot {
			merged = append(merged, SizeStep{Start: slot, Sizes: last.Sizes})
		}
		until := end
		if n+1 < len(steps) {
			until = steps[n+1].Start
		}
		slotEnd := slot.Add(Slot)
		merged[len(merged)-1].extend(step, min(until, slotEnd))
		if until > slotEnd {
			merged = append(merged, SizeStep{Start: slotEnd, Sizes: step.Sizes})
		}
	}
	return merged
}

// extend merges the step that follows s, and lasts until end, into s.
func (s *SizeStep) extend(next SizeStep, end Time) {
	share := float32(end-next.Start) / float32(end-s.Start)
	for n, size := range next.Sizes {
		own := &s.Sizes[n]
		own.Low = min(own.Low, size.Low)
		own.High = max(own.High, size.High)
		own.Mean += share * (size.Mean - own.Mean)
	}
}
