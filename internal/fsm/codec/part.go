package codec

import (
	"fmt"
	"reflect"
	"unsafe"

	"github.com/asctl/as/internal/autoscaling"
)

// part is a struct that a record points to with the tag cbor:",inline". Its fields are encoded as
// the record's own, so fields can move into a part without a change of the format.
type part struct {
	offset uintptr // of the pointer
	typ    reflect.Type
	zero   unsafe.Pointer // is encoded if the pointer is nil
	isSpec bool           // an InstanceSpec, which is shared and never nil
}

// bases are the addresses of a record and of its parts, by field.base.
type bases [4]unsafe.Pointer

// addPart adds the fields of the struct that the pointer at the offset points to.
func (t *Type) addPart(typ reflect.Type, offset uintptr) {
	t.parts = append(t.parts, part{
		offset: offset, typ: typ, zero: reflect.New(typ).UnsafePointer(),
		isSpec: typ == reflect.TypeFor[autoscaling.InstanceSpec](),
	})
	if len(t.parts) >= len(bases{}) {
		panic(fmt.Sprintf("codec: %s has too many parts", t.typ))
	}
	t.collect(typ, 0, uint8(len(t.parts)))
}

func (p *part) pointerIn(record unsafe.Pointer) *unsafe.Pointer {
	return (*unsafe.Pointer)(unsafe.Add(record, p.offset))
}

// basesOf returns the addresses from which the record's fields are read.
func (t *Type) basesOf(record unsafe.Pointer) (all bases) {
	all[0] = record
	for n := range t.parts {
		if all[n+1] = *t.parts[n].pointerIn(record); all[n+1] == nil {
			all[n+1] = t.parts[n].zero
		}
	}
	return all
}

// partOf returns the address at which the fields of a record's part are set.
func (d *Decoder) partOf(record unsafe.Pointer, p *part) unsafe.Pointer {
	if p.isSpec {
		return unsafe.Pointer(&d.specs.read)
	}
	pointer := p.pointerIn(record)
	if *pointer == nil {
		*pointer = reflect.New(p.typ).UnsafePointer()
	}
	return *pointer
}

// finishParts gives the record the spec that was read, if its type has one.
func (d *Decoder) finishParts(t *Type, record unsafe.Pointer) {
	for n := range t.parts {
		if p := &t.parts[n]; p.isSpec {
			*p.pointerIn(record) = unsafe.Pointer(d.specs.take(!d.odd)) // a repair writes into it
		}
	}
}

// specCache has the last specs that were read. Successive instances mostly have one of them.
type specCache struct {
	read   autoscaling.InstanceSpec
	recent [4]*autoscaling.InstanceSpec // the newest first
}

// take returns the spec that was read, and makes room for the next one.
func (c *specCache) take(share bool) *autoscaling.InstanceSpec {
	read := c.read
	c.read = autoscaling.InstanceSpec{}
	if !share {
		return new(read)
	}
	for _, s := range c.recent {
		if s != nil && *s == read {
			return s
		}
	}
	copy(c.recent[1:], c.recent[:])
	c.recent[0] = new(read)
	return c.recent[0]
}
