package codec

import (
	"encoding/binary"
	"unsafe"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// A Timeline is encoded as the slice of its entries.

func appendTimeline(b []byte, line autoscaling.Timeline, table *Strings) []byte {
	head, entries := len(b), 0
	b = append(b, 0)
	for e := range line.All() {
		b = appendEntry(b, &e, table)
		entries++
	}
	return setHead(b, head, majorArray, entries)
}

// appendEntry appends what Type.append does, in half the time: most of an instance are entries.
func appendEntry(b []byte, e *autoscaling.TimelineEntry, table *Strings) []byte {
	head, fields := len(b), byte(0)
	b = append(b, 0)
	if e.State != 0 {
		b = appendHead(append(b, 1), majorUint, uint64(e.State))
		fields++
	}
	if e.Step != 0 {
		b = appendHead(append(b, 2), majorUint, uint64(e.Step))
		fields++
	}
	if e.Time != 0 {
		b = AppendInt(append(b, 3), int64(e.Time))
		fields++
	}
	if e.Message != "" {
		b = table.Append(append(b, 4), string(e.Message))
		fields++
	}
	b[head] = majorMap | fields
	return b
}

func (d *Decoder) timeline(entry *Type) autoscaling.Timeline {
	packed := d.buffer[:0]
	last := autoscaling.Time(0)
	for n := d.items(majorArray); n > 0 && d.err == nil; n-- {
		if !d.plainEntry() {
			d.entry = autoscaling.TimelineEntry{}
			d.fields(entry, unsafe.Pointer(&d.entry))
		}
		packed, last = d.entry.Pack(packed, last), d.entry.Time
	}
	d.buffer = packed
	return autoscaling.Timeline(packed)
}

// plainEntry reads an entry without a message, as nearly all are, in a third of the time. It
// returns false and reads nothing if there is another one.
func (d *Decoder) plainEntry() bool {
	b := d.b[d.at:]
	if len(b) < 15 { // the longest
		return false
	}
	e, at, fields := autoscaling.TimelineEntry{}, 1, byte(1)
	if b[at] == 1 && b[at+1] < 24 {
		e.State, at, fields = autoscaling.InstanceState(b[at+1]), at+2, fields+1
	}
	if b[at] == 2 && b[at+1] < 24 {
		e.Step, at, fields = autoscaling.Step(b[at+1]), at+2, fields+1
	}
	if b[0] != majorMap|fields || b[at] != 3 || b[at+1] != majorUint|27 || b[at+2] > 0x7f {
		return false
	}
	e.Time = autoscaling.Time(binary.BigEndian.Uint64(b[at+2:]))
	d.entry = e
	d.at += at + 10
	return true
}

func (f *textField) repairTimeline(line *autoscaling.Timeline) (size int) {
	sound := true
	for e := range line.All() {
		size += f.texts.fixed + len(e.Message)
		sound = sound && (e.Message == "" || surelyText(string(e.Message)))
	}
	if !sound {
		entries := line.Entries()
		for n := range entries {
			entries[n].Message = note.Note(f.repaired(string(entries[n].Message)))
		}
		*line = autoscaling.NewTimeline(entries...)
	}
	return size
}
