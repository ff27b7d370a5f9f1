package codec

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"unsafe"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/text"
)

// texts lists the fields of a struct whose size varies: those that hold text, bytes, or
// structs.
type texts struct {
	fixed   int         // estimated encoded size of everything else
	strings []textField // of the struct and of the structs in it by value
	others  []textField
}

type textField struct {
	kind     fieldKind
	repaired func(string) string
	offset   uintptr
	size     uintptr // of a slice's element
	texts    *texts  // of the structs that a slice or pointer holds
}

// textsOf returns the texts of the fields with the base. It panics if one has text in a form that
// Repair does not know.
func textsOf(fields []field, base uint8) *texts {
	t := new(texts)
	for i := range fields {
		f := &fields[i]
		if f.base != base {
			continue
		}
		t.fixed += 2 // the key, and the head of the value
		switch f.kind {
		case fieldInt, fieldUint:
			t.fixed += int(f.size) / 2 // many are small or left out
		case fieldString:
			t.strings = append(t.strings, textField{kind: f.kind, repaired: f.repair, offset: f.offset})
		case fieldBytes, fieldStrings, fieldStringMap, fieldDetails:
			t.others = append(t.others, textField{kind: f.kind, repaired: f.repair, offset: f.offset})
		case fieldStructs, fieldPointer, fieldTimeline:
			t.others = append(t.others, textField{kind: f.kind, repaired: text.Line, offset: f.offset, size: f.size, texts: f.elem.texts})
		case fieldStruct:
			t.fixed += f.elem.texts.fixed
			t.strings = append(t.strings, moved(f.elem.texts.strings, f.offset)...)
			t.others = append(t.others, moved(f.elem.texts.others, f.offset)...)
		case fieldOther:
			if holdsText(f.typ) {
				panic(fmt.Sprintf("codec: text in a field of type %s cannot be checked", f.typ))
			}
		}
	}
	return t
}

func moved(inner []textField, offset uintptr) []textField {
	outer := slices.Clone(inner)
	for i := range outer {
		outer[i].offset += offset
	}
	return outer
}

func holdsText(typ reflect.Type) bool {
	switch typ.Kind() {
	case reflect.String, reflect.Struct, reflect.Interface:
		return true
	case reflect.Pointer, reflect.Slice, reflect.Array:
		return holdsText(typ.Elem())
	case reflect.Map:
		return holdsText(typ.Key()) || holdsText(typ.Elem())
	}
	return false
}

// Repair makes every string of the record text as package text defines it: a line, or
// what the field's tag says with text:"lines" or text:"verbatim". The record must not be shared yet. Repair
// returns an estimate of the record's encoded size.
func (t *Type) Repair(record any) (size int) { return t.texts.repair(pointerOf(record)) }

func pointerOf(record any) unsafe.Pointer { return reflect.ValueOf(record).UnsafePointer() }

func (t *texts) repair(base unsafe.Pointer) int {
	size := t.fixed
	for i := range t.strings {
		if s := (*string)(unsafe.Add(base, t.strings[i].offset)); *s != "" {
			size += t.strings[i].repairString(s)
		}
	}
	for i := range t.others {
		size += t.others[i].repair(unsafe.Add(base, t.others[i].offset))
	}
	return size
}

func (f *textField) repair(at unsafe.Pointer) (size int) {
	switch f.kind {
	case fieldBytes:
		return len(*(*[]byte)(at))
	case fieldStrings:
		list := *(*[]string)(at)
		for n := range list {
			size += 2 + f.repairString(&list[n])
		}
	case fieldStringMap:
		return f.repairMap((*map[string]string)(at))
	case fieldDetails:
		return f.repairDetails((*autoscaling.Details)(at))
	case fieldStructs:
		list := *(*sliceHeader)(at)
		for n := range list.len {
			size += f.texts.repair(unsafe.Add(list.data, uintptr(n)*f.size))
		}
	case fieldPointer:
		if target := *(*unsafe.Pointer)(at); target != nil {
			return f.texts.repair(target)
		}
	case fieldTimeline:
		return f.repairTimeline((*autoscaling.Timeline)(at))
	}
	return size
}

func (f *textField) repairString(s *string) (size int) {
	if surelyText(*s) {
		return len(*s)
	}
	if repaired := f.repaired(*s); repaired != *s { // a sound text may be in a part that others read
		*s = repaired
	}
	return len(*s)
}

// repairOf returns the repair that a field's tag names.
func repairOf(tag string) func(string) string {
	switch tag {
	case "lines":
		return text.Lines
	case "file":
		return text.File
	case "verbatim":
		return text.Verbatim
	}
	return text.Line
}

// repairMap replaces a map that needs a repair by a new one, because another record may
// share the map. Keys are lines. If two keys become equal, the value of the later key
// stays.
func (f *textField) repairMap(m *map[string]string) (size int) {
	if len(*m) == 0 {
		return 0
	}
	sound := true
	for k, v := range *m {
		sound = sound && surelyText(k) && surelyText(v)
		size += 4 + len(k) + len(v)
	}
	if sound {
		return size
	}
	again := make(map[string]string, len(*m))
	for _, k := range slices.Sorted(maps.Keys(*m)) {
		again[text.Line(k)] = f.repaired((*m)[k])
	}
	*m = again
	return size
}

// surelyText reports whether a string needs no repair. It is cheap, and false for some
// strings that are text.
func surelyText(s string) bool { return len(s) <= text.MaxLine && text.Plain(s) }
