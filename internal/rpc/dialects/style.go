package dialects

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"
)

// Style is how a protocol writes structs. A field is named like its member, and the fields of embedded structs count as
// the struct's own. Fields are strings, bools, numbers, time.Time, structs, and slices, maps and pointers of these. Tags:
//
//	in:"Name"       a further name in requests
//	out:"name"      the name in responses, where Case does not give it
//	item:"Name"     in XML and with WrapLists, the name of a list's items
//	as:"required"   a request without the member is refused
//	as:"kept"       the member has no effect; Remember stores it, and Recall returns it
//	as:"spelling"   the member is translated, and Remember stores how it was written
//	as:"always"     responses have the member even if it is an empty string
//	as:"omitempty"  responses lack the member if it is false, 0 or an empty list
//	only:"a,b"      other values of the member are not supported
//	keep:"Name"     the member, or its values beyond only, are supported only if Config.KeepWithoutEffect has the name
//
// Responses lack nil pointers, empty strings and zero times. A member of a request that has no field is refused, unless it
// is false, 0 or empty.
type Style struct {
	// Case turns the name of a field into that of its member. Nil: they are the same. Requests may use both.
	Case func(string) string
	// Time returns a time as responses have it. Nil: RFC 3339 with milliseconds.
	Time func(time.Time) any
	// WrapLists writes a list that has an item tag as {"Item": [...]}.
	WrapLists bool
	// Item is the element around each item of a list in XML.
	Item string
}

// SnakeCase turns ScalingGroupId into scaling_group_id.
func SnakeCase(name string) string {
	var b strings.Builder
	for i, r := range name {
		if unicode.IsUpper(r) && i > 0 {
			b.WriteByte('_')
		}
		b.WriteRune(unicode.ToLower(r))
	}
	return b.String()
}

// LowerCamelCase turns LaunchTemplateId into launchTemplateId.
func LowerCamelCase(name string) string { return strings.ToLower(name[:1]) + name[1:] }

func (s Style) name(f field) string {
	if f.out == "" && s.Case != nil {
		return s.Case(f.name)
	}
	return cmp.Or(f.out, f.name)
}

func (s Style) time(t time.Time) any {
	if s.Time != nil {
		return s.Time(t.UTC())
	}
	return t.UTC().Format("2006-01-02T15:04:05.000Z")
}

// field is a field of a struct, with its tags.
type field struct {
	index                                       []int
	typ                                         reflect.Type
	name, in, out, item, keep                   string
	only                                        []string
	required, kept, spelling, always, omitEmpty bool
}

// isOmitted reports whether responses lack the field if it has this value.
func (f field) isOmitted(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Slice, reflect.Map:
		return f.omitEmpty && v.Len() == 0
	case reflect.Pointer, reflect.Interface:
		return v.IsNil()
	case reflect.String:
		return !f.always && v.Len() == 0
	}
	return (f.omitEmpty || f.typ == timeType) && v.IsZero()
}

var (
	timeType = reflect.TypeFor[time.Time]()
	fieldsBy sync.Map // []field by reflect.Type
)

// fieldsOf returns the fields of a struct type; other types have none.
func fieldsOf(t reflect.Type) []field {
	if known, ok := fieldsBy.Load(t); ok {
		return known.([]field)
	}
	var fields []field
	if t.Kind() == reflect.Struct {
		for _, f := range reflect.VisibleFields(t) {
			if f.Anonymous || !f.IsExported() {
				continue
			}
			has := func(option string) bool { return slices.Contains(strings.Split(f.Tag.Get("as"), ","), option) }
			fields = append(fields, field{
				index: f.Index, typ: f.Type, name: f.Name, in: f.Tag.Get("in"), out: f.Tag.Get("out"), item: f.Tag.Get("item"),
				required: has("required"), kept: has("kept"), spelling: has("spelling"), always: has("always"), omitEmpty: has("omitempty"),
				keep: f.Tag.Get("keep"), only: strings.FieldsFunc(f.Tag.Get("only"), func(r rune) bool { return r == ',' }),
			})
		}
	}
	fieldsBy.Store(t, fields)
	return fields
}

// innermost returns the type within pointers, slices and maps.
func innermost(t reflect.Type) reflect.Type {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice || t.Kind() == reflect.Map {
		t = t.Elem()
	}
	return t
}
