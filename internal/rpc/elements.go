package rpc

import (
	"sync"

	"buf.build/go/protovalidate"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/asctl/as/internal/autoscaling"
)

// maxElements bounds the elements of all lists and maps of a request together: more than any valid request has.
const maxElements = 20_000

// A request with more elements than the largest batches have is charged elementMemory bytes for each.
const (
	manyElements  = 2000
	elementMemory = 200
)

// unmarshalRequest decodes a request. It counts the elements first: an empty element takes two bytes on the wire, but a
// kilobyte when it is decoded and its violations are described.
func unmarshalRequest(data []byte, to proto.Message) error { return unmarshalCharged(data, to, nil) }

// unmarshalCharged is unmarshalRequest. charge, unless it is nil, may refuse the memory for many elements.
func unmarshalCharged(data []byte, to proto.Message, charge func(bytes int) error) error {
	c := elementCounter{left: maxElements}
	if refused := c.count(data, requestShapes()[to.ProtoReflect().Descriptor().FullName()]); refused != nil {
		refused.Field = withinResource(to.ProtoReflect().Descriptor(), refused.Field)
		refused.Message = refused.Field + ": " + refused.Problem
		return refused
	}
	if elements := maxElements - c.left; elements > manyElements && charge != nil {
		if err := charge(elements * elementMemory); err != nil {
			return err
		}
	}
	return proto.Unmarshal(data, to)
}

// shape has the fields of a message type that are lists or maps, or messages that contain such fields.
type shape map[protowire.Number]*shapeField

type shapeField struct {
	name     string
	repeated bool
	maxItems int // 0: only maxElements applies
	kind     protoreflect.Kind
	message  shape // nil: it contains no lists or maps
}

// requestShapes returns the shapes of all requests by the names of their types.
var requestShapes = sync.OnceValue(func() map[protoreflect.FullName]shape {
	all := map[protoreflect.FullName]shape{}
	for _, m := range requests() {
		addShape(all, m.ProtoReflect().Descriptor())
	}
	return all
})

// addShape returns the shape of a message type, and adds it to all. Types may contain themselves.
func addShape(all map[protoreflect.FullName]shape, d protoreflect.MessageDescriptor) shape {
	if s, ok := all[d.FullName()]; ok {
		return s
	}
	s := shape{0: nil} // not empty until it is complete, so that a type that contains itself keeps the field
	defer delete(s, 0)
	all[d.FullName()] = s
	for i := range d.Fields().Len() {
		f := d.Fields().Get(i)
		field := &shapeField{name: string(f.Name()), repeated: f.IsList() || f.IsMap(), kind: f.Kind()}
		if f.Message() != nil {
			field.message = addShape(all, f.Message())
		}
		if rules, err := protovalidate.ResolveFieldRules(f); err == nil && f.IsList() {
			field.maxItems = int(rules.GetRepeated().GetMaxItems())
		}
		if field.repeated || len(field.message) > 0 {
			s[f.Number()] = field
		}
	}
	return s
}

// elementCounter counts the elements of a request on the wire.
type elementCounter struct{ left int }

// count returns a refusal with Field and Problem if a message has too many elements. It ignores broken encodings, which
// the decoder refuses. Types contain themselves only in lists and maps, so maxElements bounds the recursion too.
func (c *elementCounter) count(message []byte, s shape) *autoscaling.Error {
	if len(s) == 0 {
		return nil
	}
	var items map[*shapeField]int
	for len(message) > 0 {
		number, kind, n := protowire.ConsumeTag(message)
		if n < 0 {
			return nil
		}
		message = message[n:]
		if n = protowire.ConsumeFieldValue(number, kind, message); n < 0 {
			return nil
		}
		value := message[:n]
		message = message[n:]
		f := s[number]
		if f == nil {
			continue
		}
		if f.repeated {
			if items == nil {
				items = map[*shapeField]int{}
			}
			elements := f.elements(kind, value)
			items[f] += elements
			c.left -= elements
			switch {
			case f.maxItems > 0 && items[f] > f.maxItems:
				return autoscaling.FieldErrorf(f.name, "must contain no more than %d item(s)", f.maxItems)
			case c.left < 0:
				return autoscaling.FieldErrorf(f.name, "the lists and maps of a request must contain no more than %d elements together", maxElements)
			}
		}
		if kind == protowire.BytesType && len(f.message) > 0 {
			inner, _ := protowire.ConsumeBytes(value)
			if refused := c.count(inner, f.message); refused != nil {
				refused.Field = f.name + "." + refused.Field
				return refused
			}
		}
	}
	return nil
}

// elements returns the number of elements in one value of a repeated field. Numbers may be packed into one value.
func (f *shapeField) elements(kind protowire.Type, value []byte) int {
	if kind != protowire.BytesType {
		return 1
	}
	switch f.kind {
	case protoreflect.StringKind, protoreflect.BytesKind, protoreflect.MessageKind:
		return 1
	}
	packed, _ := protowire.ConsumeBytes(value)
	n := 0
	for _, b := range packed {
		if b < 0x80 { // the last byte of a varint; the API has no lists of fixed-size numbers
			n++
		}
	}
	return n
}
