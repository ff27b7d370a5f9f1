package autoscaling

import (
	"encoding/binary"
	"iter"
	"math"
	"time"
)

// How long slots are kept.
const (
	HistoryRetention = 14 * 24 * time.Hour
	LearnedRetention = time.Duration(LearnedSlots) * Slot
)

// BlockLength is the time that a SlotBlock covers. Each slot writes its block again, so a longer block costs log, and a
// shorter one memory.
const BlockLength = 36 * Slot

// HistorySlot is what a group with continuous rules did in one slot. The capacities are those at its end.
type HistorySlot struct {
	Start          Time
	Load           float32 // the mean; NaN: unknown
	PeakLoad       float32 // the maximum, or the mean if the slot was stored without one
	Recommendation int32   // the largest one, before min and max size apply
	Desired        int32
	InService      int32
}

// RuleModel is what a predictive rule has learned, besides its slots.
type RuleModel struct {
	Group   UID     `cbor:"1,keyasint,omitempty"`
	Rule    string  `cbor:"2,keyasint,omitempty"` // its id
	Learned Learned `cbor:"3,keyasint"`
}

// TracksSameMetric reports whether both are versions of one tracking rule with the same metric and no reset between
// them, so that what one has learned applies to the other.
func (r *Rule) TracksSameMetric(other *Rule) bool {
	return r.UID == other.UID && r.Resets == other.Resets && r.TargetTracking != nil && other.TargetTracking != nil &&
		r.TargetTracking.Metric.Fingerprint() == other.TargetTracking.Metric.Fingerprint()
}

// SlotBlock has the slots of one BlockLength: LearnedSlots of a rule, or HistorySlots of a group.
type SlotBlock struct {
	Group  UID    `cbor:"1,keyasint,omitempty"`
	Rule   string `cbor:"2,keyasint,omitempty"` // its id; empty: the group's history
	Number uint64 `cbor:"3,keyasint,omitempty"` // see BlockOf
	// Data has the slots, oldest first, without gaps. Each starts with its place in the block (one byte) and its load
	// (float32). A learned slot continues with its shortfall (float32), a slot of history with three varints.
	Data []byte `cbor:"4,keyasint,omitempty"`
	// AtMax is for how long max_size had held the group at the end of the newest slot of history.
	AtMax time.Duration `cbor:"5,keyasint,omitempty"`
	// Peaks has the place and the PeakLoad (float32) of each slot of history whose peak is above its mean.
	Peaks []byte `cbor:"6,keyasint,omitempty"`
}

// BlockOf returns the number of the block that covers the time.
func BlockOf(t Time) uint64 { return uint64(max(t, 0)) / uint64(BlockLength.Microseconds()) }

func (b *SlotBlock) start(place byte) Time {
	return Time(int64(b.Number)*BlockLength.Microseconds() + int64(place)*Slot.Microseconds())
}

func appendSlot(data []byte, start Time, load float32) []byte {
	place := int64(start) % BlockLength.Microseconds() / Slot.Microseconds()
	return appendFloat32(append(data, byte(place)), load)
}

func appendFloat32(data []byte, f float32) []byte {
	return binary.LittleEndian.AppendUint32(data, math.Float32bits(f))
}

func float32At(data []byte) float32 { return math.Float32frombits(binary.LittleEndian.Uint32(data)) }

// AppendLearnedSlot appends a slot to the Data of a rule's block.
func AppendLearnedSlot(data []byte, start Time, s LearnedSlot) []byte {
	return appendFloat32(appendSlot(data, start, s.Load), s.Shortfall)
}

// AppendHistorySlot appends a slot, at most 19 bytes, to a group's block.
func (b *SlotBlock) AppendHistorySlot(s HistorySlot) {
	b.Data = appendSlot(b.Data, s.Start, s.Load)
	for _, n := range [...]int32{s.Recommendation, s.Desired, s.InService} {
		b.Data = binary.AppendUvarint(b.Data, uint64(min(max(n, 0), 2*MaxSize)))
	}
	if s.PeakLoad > s.Load {
		b.Peaks = appendSlot(b.Peaks, s.Start, s.PeakLoad)
	}
}

// LearnedSlots returns the slots of a rule's block with their starts, oldest first.
func (b *SlotBlock) LearnedSlots() iter.Seq2[Time, LearnedSlot] {
	const size = 9
	return func(yield func(Time, LearnedSlot) bool) {
		for data := b.Data; len(data) >= size; data = data[size:] {
			if !yield(b.start(data[0]), LearnedSlot{Load: float32At(data[1:]), Shortfall: float32At(data[5:])}) {
				return
			}
		}
	}
}

// HistorySlots returns the slots of a group's block, oldest first.
func (b *SlotBlock) HistorySlots() iter.Seq[HistorySlot] {
	const head = 5
	return func(yield func(HistorySlot) bool) {
		peaks := b.Peaks
		for data := b.Data; len(data) > head; {
			s := HistorySlot{Start: b.start(data[0]), Load: float32At(data[1:]), PeakLoad: float32At(data[1:])}
			if len(peaks) >= head && peaks[0] == data[0] {
				s.PeakLoad = float32At(peaks[1:])
				peaks = peaks[head:]
			}
			data = data[head:]
			for _, field := range [...]*int32{&s.Recommendation, &s.Desired, &s.InService} {
				n, size := binary.Uvarint(data)
				if size <= 0 {
					return
				}
				*field, data = int32(n), data[size:]
			}
			if !yield(s) {
				return
			}
		}
	}
}
