package codec

import (
	"fmt"
	"reflect"
	"sync"
	"unsafe"

	"github.com/asctl/as/internal/autoscaling"
)

// Encoded is the encoding of one record. It contains all strings of the record, whose texts
// are repaired, so it is read again without a Strings and without an error.
type Encoded string

// idle are the decoders of Encode and Decode.
var idle = sync.Pool{New: func() any { return new(Decoder) }}

// Encode returns the encoding of a record whose texts are repaired. Any goroutine may call
// it.
func (t *Type) Encode(record any) Encoded {
	d := idle.Get().(*Decoder)
	defer idle.Put(d)
	d.buffer = t.AppendEncoded(d.buffer[:0], record)
	return Encoded(d.buffer)
}

// AppendEncoded appends what Encode returns.
func (t *Type) AppendEncoded(b []byte, record any) []byte {
	b, err := t.Append(b, record, nil)
	if err != nil {
		panic(fmt.Sprintf("codec: encode %s: %v", t.typ, err)) // its fields are numbers and texts
	}
	return b
}

// Decode returns the record, a new one unless Remember was called. Any goroutine may call it.
func (t *Type) Decode(e Encoded) any {
	if m := remembered.Load(); m != nil {
		return m.decode(t, e)
	}
	return t.decode(e)
}

func (t *Type) decode(e Encoded) any {
	d := idle.Get().(*Decoder)
	defer idle.Put(d)
	d.Reset(unsafe.Slice(unsafe.StringData(string(e)), len(e)), false)
	record := d.RawRecord(t)
	if err := d.Close(); err != nil {
		panic(fmt.Sprintf("codec: decode %s: %v", t.typ, err)) // Append or Skim wrote it
	}
	return record
}

// Skim reads the next record as Record does, but returns its encoding. The record that it
// returns may have only the numbers, bools and strings outside its parts, and is valid until the next
// call for the type.
func (d *Decoder) Skim(t *Type) (record any, e Encoded) {
	record = d.skimmed[t]
	if record == nil {
		record = t.new()
		if d.skimmed == nil {
			d.skimmed = map[*Type]any{}
		}
		d.skimmed[t] = record
	} else {
		reflect.ValueOf(record).Elem().SetZero()
	}
	d.odd = d.odd && d.numbered
	d.buffer = d.copyFields(d.buffer[:0], t, pointerOf(record))
	if d.err != nil {
		return record, ""
	}
	e = Encoded(d.buffer)
	if !d.odd {
		return record, e
	}
	record = t.Decode(e)
	t.Repair(record)
	return record, t.Encode(record)
}

// copyFields reads a map as fields does and appends it with strings instead of their numbers.
// It sets the numbers, bools and strings of the zero struct at base, which may be nil.
func (d *Decoder) copyFields(b []byte, t *Type, base unsafe.Pointer) []byte {
	n, last := d.items(majorMap), uint64(0)
	b = appendHead(b, majorMap, uint64(n))
	for ; n > 0; n-- {
		f := d.nextField(t, &last)
		if f == nil {
			return b
		}
		var at unsafe.Pointer
		if base != nil && f.base == 0 {
			at = unsafe.Add(base, f.offset)
		}
		b = d.copyField(f.appendKey(b), f, at)
	}
	return b
}

func (d *Decoder) copyField(b []byte, f *field, at unsafe.Pointer) []byte {
	start := d.at
	switch f.kind {
	case fieldString:
		s := d.text(f.share)
		if at != nil {
			*(*string)(at) = s
		}
		return appendText(b, s)
	case fieldBool, fieldInt, fieldUint:
		if at == nil {
			at = unsafe.Pointer(&d.ignored)
		}
		d.field(f, at)
	case fieldBytes:
		d.take(d.number(majorBytes))
	case fieldStrings:
		return d.copyArray(b, func(b []byte) []byte { return appendText(b, d.text(true)) })
	case fieldStringMap, fieldDetails:
		return d.copyStringMap(b)
	case fieldStruct:
		return d.copyFields(b, f.elem, at)
	case fieldStructs, fieldTimeline:
		return d.copyArray(b, func(b []byte) []byte { return d.copyFields(b, f.elem, nil) })
	case fieldPointer:
		if !d.null() {
			return d.copyFields(b, f.elem, nil)
		}
	case fieldIntPointer:
		if !d.null() {
			d.Int()
		}
	default:
		d.other(f, reflect.New(f.typ).UnsafePointer())
	}
	return append(b, d.b[start:d.at]...)
}

func (d *Decoder) copyArray(b []byte, item func([]byte) []byte) []byte {
	n := d.items(majorArray)
	b = appendHead(b, majorArray, uint64(n))
	for ; n > 0 && d.err == nil; n-- {
		b = item(b)
	}
	return b
}

func (d *Decoder) copyStringMap(b []byte) []byte {
	n, last := d.items(majorMap), ""
	b = appendHead(b, majorMap, uint64(n))
	for i := 0; i < n && d.err == nil; i++ {
		key := d.text(true)
		if i > 0 && autoscaling.CompareKeys(last, key) >= 0 {
			d.fail(errOrder)
		}
		b, last = appendText(appendText(b, key), d.text(true)), key
	}
	return b
}
