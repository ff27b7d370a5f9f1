package codec

import (
	"fmt"
	"reflect"
	"slices"
	"unsafe"

	"github.com/asctl/as/internal/autoscaling"
)

// Append appends the record, which must be a pointer to a struct of the type. The
// strings that the table knows are written as their numbers.
func (t *Type) Append(b []byte, record any, table *Strings) ([]byte, error) {
	v := reflect.ValueOf(record)
	if v.Type().Elem() != t.typ {
		panic(fmt.Sprintf("codec: a %T cannot be encoded as a %s", record, t.typ))
	}
	b, _, err := t.append(b, v.UnsafePointer(), table)
	return b, err
}

// append appends the struct at the address and returns the number of fields written.
func (t *Type) append(b []byte, record unsafe.Pointer, table *Strings) (_ []byte, written int, err error) {
	head, bases := len(b), t.basesOf(record)
	b = append(b, 0) // most heads are one byte long
	for i := range t.fields {
		f := &t.fields[i]
		base := bases[f.base]
		at := unsafe.Add(base, f.offset)
		if f.omitEmpty {
			if f.mask != 0 && *(*uint64)(unsafe.Add(base, f.word))&f.mask == 0 || f.mask == 0 && f.empty(at) {
				continue
			}
		}
		start := len(b)
		b = f.appendKey(b)
		switch f.kind {
		case fieldString:
			b = table.Append(b, *(*string)(at))
		case fieldBool:
			b = appendBool(b, *(*bool)(at))
		case fieldInt:
			b = AppendInt(b, f.int(at))
		case fieldUint:
			b = appendHead(b, majorUint, f.uint(at))
		case fieldBytes:
			s := *(*[]byte)(at)
			b = append(appendHead(b, majorBytes, uint64(len(s))), s...)
		case fieldStrings:
			b = appendStrings(b, *(*[]string)(at), table)
		case fieldStringMap:
			b = appendStringMap(b, *(*map[string]string)(at), table)
		case fieldStruct:
			var n int
			if b, n, err = f.elem.append(b, at, table); n == 0 && f.omitEmpty {
				b = b[:start]
				continue
			}
		case fieldStructs:
			list := *(*sliceHeader)(at)
			b = appendHead(b, majorArray, uint64(list.len))
			for i := 0; i < list.len && err == nil; i++ {
				b, _, err = f.elem.append(b, unsafe.Add(list.data, uintptr(i)*f.size), table)
			}
		case fieldDetails:
			b = appendDetails(b, *(*autoscaling.Details)(at), table)
		case fieldTimeline:
			b = appendTimeline(b, *(*autoscaling.Timeline)(at), table)
		case fieldPointer:
			if target := *(*unsafe.Pointer)(at); target != nil {
				b, _, err = f.elem.append(b, target, table)
			} else {
				b = append(b, null)
			}
		case fieldIntPointer:
			b = appendIntPointer(b, *(**int64)(at))
		default:
			b, err = f.appendOther(b, at)
		}
		if err != nil {
			return nil, 0, err
		}
		written++
	}
	return setHead(b, head, majorMap, written), written, nil
}

func appendStrings(b []byte, list []string, table *Strings) []byte {
	b = appendHead(b, majorArray, uint64(len(list)))
	for _, s := range list {
		b = table.Append(b, s)
	}
	return b
}

func appendIntPointer(b []byte, n *int64) []byte {
	if n == nil {
		return append(b, null)
	}
	return AppendInt(b, *n)
}

func (f *field) appendKey(b []byte) []byte {
	if f.key < 24 {
		return append(b, majorUint|f.key)
	}
	return append(b, majorUint|24, f.key)
}

// empty reports whether the field has its zero value. For a struct it returns
// false: append finds out by encoding it.
func (f *field) empty(at unsafe.Pointer) bool {
	switch f.kind {
	case fieldString, fieldTimeline:
		return *(*string)(at) == ""
	case fieldBool:
		return !*(*bool)(at)
	case fieldInt:
		return f.int(at) == 0
	case fieldUint:
		return f.uint(at) == 0
	case fieldBytes, fieldStrings, fieldStructs, fieldDetails:
		return (*sliceHeader)(at).len == 0
	case fieldStringMap:
		return len(*(*map[string]string)(at)) == 0
	case fieldPointer, fieldIntPointer:
		return *(*unsafe.Pointer)(at) == nil
	case fieldStruct:
		return false
	}
	v := reflect.NewAt(f.typ, at).Elem()
	if v.Kind() == reflect.Slice || v.Kind() == reflect.Map {
		return v.Len() == 0
	}
	return v.IsZero()
}

// appendStringMap writes the keys in the order of their encodings: shorter keys first.
func appendStringMap(b []byte, m map[string]string, table *Strings) []byte {
	b = appendHead(b, majorMap, uint64(len(m)))
	if len(m) == 0 {
		return b
	}
	keys := make([]string, 0, len(m))
	for k := range m {
		keys = append(keys, k)
	}
	slices.SortFunc(keys, autoscaling.CompareKeys)
	for _, k := range keys {
		b = table.Append(table.Append(b, k), m[k])
	}
	return b
}

func (f *field) appendOther(b []byte, at unsafe.Pointer) ([]byte, error) {
	encoded, err := encMode.Marshal(reflect.NewAt(f.typ, at).Elem().Interface())
	return append(b, encoded...), err
}
