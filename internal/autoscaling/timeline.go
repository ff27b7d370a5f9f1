package autoscaling

import (
	"encoding/binary"
	"iter"
	"slices"

	"github.com/asctl/as/internal/autoscaling/note"
)

// TimelineEntry is one transition or finished sub-step. Message is empty if the
// state or step is explanation enough.
type TimelineEntry struct {
	State   InstanceState `cbor:"1,keyasint,omitempty"`
	Step    Step          `cbor:"2,keyasint,omitempty"` // a finished sub-step; StepNone: State was entered
	Time    Time          `cbor:"3,keyasint,omitempty" time:"since"`
	Message note.Note     `cbor:"4,keyasint,omitempty"`
}

// Timeline has the entries of an instance, oldest first. It is packed, since every instance
// keeps one and it is rarely read: a slice of entries takes four times the memory, and the
// garbage collector looks into it.
//
// An entry is packed as its state and its step (one byte each), the microseconds since the
// entry before and the length of its message (varints), and the message.
type Timeline string

// NewTimeline returns a Timeline with the entries.
func NewTimeline(entries ...TimelineEntry) Timeline {
	var b []byte
	last := Time(0)
	for _, e := range entries {
		b, last = e.Pack(b, last), e.Time
	}
	return Timeline(b)
}

// Pack appends the packed entry. last is the time of the entry before.
func (e *TimelineEntry) Pack(b []byte, last Time) []byte {
	b = binary.AppendVarint(append(b, byte(e.State), byte(e.Step)), int64(e.Time-last))
	return append(binary.AppendUvarint(b, uint64(len(e.Message))), e.Message...)
}

// With returns the timeline with another entry at its end.
func (l Timeline) With(e TimelineEntry) Timeline {
	last, _ := l.Last()
	var room [64]byte
	return l + Timeline(e.Pack(room[:0], last.Time))
}

// All returns the entries, oldest first.
func (l Timeline) All() iter.Seq[TimelineEntry] {
	return func(yield func(TimelineEntry) bool) {
		e := TimelineEntry{}
		for at := 0; at < len(l); {
			var since, length uint64
			e.State, e.Step = InstanceState(l[at]), Step(l[at+1])
			since, at = l.uvarint(at + 2)
			e.Time += Time(int64(since>>1) ^ -int64(since&1)) // as binary.Varint
			length, at = l.uvarint(at)
			e.Message = note.Note(l[at : at+int(length)])
			if at += int(length); !yield(e) {
				return
			}
		}
	}
}

// uvarint is binary.Uvarint for a string. It returns the number at a place, and the place after it.
func (l Timeline) uvarint(at int) (n uint64, next int) {
	for shift := uint(0); ; shift += 7 {
		b := l[at]
		n |= uint64(b&0x7f) << (shift & 63)
		if at++; b < 0x80 {
			return n, at
		}
	}
}

// Entries returns the entries as a slice.
func (l Timeline) Entries() []TimelineEntry {
	return slices.AppendSeq(make([]TimelineEntry, 0, l.Len()), l.All())
}

// Len returns the number of entries.
func (l Timeline) Len() (n int) {
	for range l.All() {
		n++
	}
	return n
}

// Last returns the newest entry, if there is one.
func (l Timeline) Last() (last TimelineEntry, ok bool) {
	for last = range l.All() {
		ok = true
	}
	return last, ok
}
