package codec

import (
	"encoding/binary"
	"errors"
	"fmt"
	"unsafe"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/text"
)

var (
	// ErrOlder means that only a newer version can have written the input. Ignoring
	// what this version does not know would make its state differ from the others'.
	ErrOlder = errors.New("this node is older than the log")
	// ErrTruncated means that the input ends too early.
	ErrTruncated = errors.New("the data is cut off")

	errTrailing  = errors.New("data follows after the end")
	errType      = errors.New("a data item has an unexpected type")
	errOrder     = errors.New("map keys are not in order")
	errRange     = errors.New("a number is out of range")
	errReference = errors.New("a string number refers to no earlier string")
)

// Decoder reads what the Append functions wrote. After the first error, which Err
// returns, its methods return zero values. Strings that repeat are kept once, so a
// Decoder is worth keeping. It belongs to one goroutine.
type Decoder struct {
	b       []byte
	at      int // the next byte of b to be read
	err     error
	strings stringCache
	// numbered is set while strings may be numbers; table has the strings so far.
	numbered bool
	table    []string
	// odd is set if a string that was read may need a repair. A later record can
	// refer to a string of the table, so with numbers it stays set until Reset.
	odd bool

	specs   specCache
	entry   autoscaling.TimelineEntry
	repeats [2]struct { // the last lists of attachments
		encoded []byte
		list    sliceHeader
	}
	skimmed map[*Type]any // what Skim returned last
	buffer  []byte        // of an encoding
	ignored uint64        // a number or bool that Skim reads and leaves out
}

// Reset begins to read b. With numbered, strings that repeat are numbers as written
// by one Strings.
func (d *Decoder) Reset(b []byte, numbered bool) {
	clear(d.table) // keeps no string alive
	d.b, d.at, d.err, d.odd, d.numbered, d.table = b, 0, nil, false, numbered, d.table[:0]
}

// Close ends the reading and releases the input. It returns the first error, or an
// error if data is left.
func (d *Decoder) Close() error {
	err := d.err
	if err == nil && d.at < len(d.b) {
		err = errTrailing
	}
	d.Reset(nil, false)
	return err
}

// Err returns the first error since Reset.
func (d *Decoder) Err() error { return d.err }

func (d *Decoder) fail(err error) {
	if d.err == nil {
		d.err = err
		d.at = len(d.b)
	}
}

// Array reads the head of an array and returns its number of items.
func (d *Decoder) Array() int { return d.items(majorArray) }

// Uint reads an unsigned integer.
func (d *Decoder) Uint() uint64 { return d.number(majorUint) }

// Int reads a signed integer.
func (d *Decoder) Int() int64 {
	major, n := d.head()
	if major != majorUint && major != majorNegInt {
		d.fail(errType)
		return 0
	}
	if int64(n) < 0 {
		d.fail(errRange)
		return 0
	}
	if major == majorNegInt {
		return -1 - int64(n)
	}
	return int64(n)
}

// Text reads a string and repairs it as Type.Repair does for a line.
func (d *Decoder) Text() string {
	s := d.text(true)
	if d.odd {
		return text.Line(s)
	}
	return s
}

// Record reads a record of the type and repairs its texts: older versions may have
// written any string. It returns a pointer to a new struct, or nil after an error.
func (d *Decoder) Record(t *Type) any {
	record := d.RawRecord(t)
	if d.err != nil {
		return nil
	}
	if d.odd {
		t.Repair(record)
	}
	return record
}

// RawRecord reads a record as it was written, without repair. Such a record must not
// enter the state.
func (d *Decoder) RawRecord(t *Type) any {
	d.odd = d.odd && d.numbered
	record := t.new()
	d.fields(t, pointerOf(record))
	return record
}

// head reads the head of a data item.
func (d *Decoder) head() (major byte, n uint64) {
	if d.at < len(d.b) {
		major, short := d.b[d.at]&0xe0, d.b[d.at]&0x1f
		switch {
		case short < 24:
			d.at++
			return major, uint64(short)
		case short == 24 && len(d.b)-d.at > 1:
			d.at += 2
			return major, uint64(d.b[d.at-1])
		case short == 25 && len(d.b)-d.at > 2:
			d.at += 3
			return major, uint64(binary.BigEndian.Uint16(d.b[d.at-2:]))
		case short == 27 && len(d.b)-d.at > 8: // most of them are times
			n = binary.BigEndian.Uint64(d.b[d.at+1:])
			d.at += 9
			return major, n
		}
	}
	major, n, rest, err := readHead(d.b[d.at:])
	if err != nil {
		d.fail(err)
		return 0, 0
	}
	d.at = len(d.b) - len(rest)
	return major, n
}

// number reads a head of the given major type and returns its number.
func (d *Decoder) number(want byte) uint64 {
	major, n := d.head()
	if major != want {
		d.fail(errType)
		return 0
	}
	return n
}

// items reads the head of an array or map. It refuses a number of items that the
// rest cannot hold, so that no memory is allocated for them.
func (d *Decoder) items(want byte) int {
	n := d.number(want)
	if n > uint64(len(d.b)-d.at) {
		d.fail(ErrTruncated)
		return 0
	}
	return int(n)
}

// take returns the next n bytes.
func (d *Decoder) take(n uint64) []byte {
	if n > uint64(len(d.b)-d.at) {
		d.fail(ErrTruncated)
		return nil
	}
	taken := d.b[d.at : d.at+int(n)]
	d.at += int(n)
	return taken
}

func (d *Decoder) text(share bool) (s string) {
	major, n := d.head()
	switch {
	case major == majorText:
	case major == majorUint && d.numbered && d.err == nil:
		if n >= uint64(len(d.table)) {
			d.fail(errReference)
			return ""
		}
		return d.table[n]
	default:
		d.fail(errType)
		return ""
	}
	b := d.take(n)
	sound := false
	if share {
		s, sound = d.strings.get(b)
	} else {
		s = string(b)
		sound = surelyText(s)
	}
	d.odd = d.odd || !sound
	if d.numbered && numbered(s) {
		d.table = append(d.table, s)
	}
	return s
}

// fields reads a map into the zero struct at base.
func (d *Decoder) fields(t *Type, base unsafe.Pointer) {
	last := uint64(0)
	for n := d.items(majorMap); n > 0; n-- {
		f := d.nextField(t, &last)
		if f == nil {
			break
		}
		in := base
		if f.base > 0 {
			in = d.partOf(base, &t.parts[f.base-1])
		}
		d.field(f, unsafe.Add(in, f.offset))
	}
	d.finishParts(t, base)
}

// nextField reads the key of a struct's next field. It returns nil after an error. last is
// the key before.
func (d *Decoder) nextField(t *Type, last *uint64) *field {
	key := uint64(0)
	if d.at < len(d.b) && d.b[d.at] < 24 { // most keys are one byte
		key = uint64(d.b[d.at])
		d.at++
	} else {
		key = d.number(majorUint)
	}
	switch {
	case d.err != nil:
		return nil
	case key >= maxKey || t.byKey[key] == nil:
		d.fail(fmt.Errorf("field %d of %s is unknown: %w", key, t.typ, ErrOlder))
		return nil
	case key <= *last:
		d.fail(errOrder)
		return nil
	}
	*last = key
	return t.byKey[key]
}
