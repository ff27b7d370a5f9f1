package fsm

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/test/tier"
)

// storedKeys has the keys of each struct, such as "1 2 6". A struct is named by the kind of its
// record and the keys that lead to it, such as "group.21".
type storedKeys map[string]string

// elementType returns the type behind all pointers, lists and maps.
func elementType(t reflect.Type) reflect.Type {
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return elementType(t.Elem())
	default:
		return t
	}
}

// encodedFields returns the fields of a struct by their keys, with those of embedded structs.
func encodedFields(t reflect.Type) map[string]reflect.StructField {
	fields := map[string]reflect.StructField{}
	if t == reflect.TypeFor[autoscaling.Timeline]() { // packed in memory, a list in the log
		t = reflect.TypeFor[autoscaling.TimelineEntry]()
	}
	if t = elementType(t); t.Kind() != reflect.Struct {
		return fields
	}
	for f := range t.Fields() {
		key, _, _ := strings.Cut(f.Tag.Get("cbor"), ",")
		if key == "" && f.Anonymous {
			maps.Copy(fields, encodedFields(f.Type))
			continue
		}
		if key == "-" || !f.IsExported() {
			continue
		}
		if key == "" {
			key = f.Name
		}
		fields[key] = f
	}
	return fields
}

func (s storedKeys) add(path string, t reflect.Type) {
	fields := encodedFields(t)
	if len(fields) > 0 {
		s[path] = strings.Join(slices.Sorted(maps.Keys(fields)), " ")
	}
	for key, f := range fields {
		s.add(path+"."+key, f.Type)
	}
}

// problems returns what keeps a type from reading the records of the release that has these keys, and from encoding
// them unchanged. Only a version of a higher state level may add keys.
func (s storedKeys) problems(path string, t reflect.Type, mayAdd bool) (found []string) {
	fields := encodedFields(t)
	for key := range strings.FieldsSeq(s[path]) {
		f, kept := fields[key]
		if !kept {
			found = append(found, fmt.Sprintf("%s: the released key %s is gone", path, key))
			continue
		}
		found = append(found, s.problems(path+"."+key, f.Type, mayAdd)...)
		delete(fields, key)
	}
	for _, f := range fields {
		switch {
		case !strings.Contains(f.Tag.Get("cbor"), ",omitempty"):
			found = append(found, fmt.Sprintf("%s: the new field %s needs omitempty", path, f.Name))
		case !mayAdd:
			found = append(found, fmt.Sprintf("%s: the new field %s needs a higher StateLevel", path, f.Name))
		}
	}
	return found
}

func TestEveryKeyIsReleasedOrOmittedWhenEmpty(t *testing.T) {
	tier.Long(t)
	const file = "released-keys.json"
	type release struct {
		Level int32
		Keys  storedKeys
	}
	if *update {
		this := release{StateLevel, storedKeys{}}
		for _, k := range kinds {
			this.Keys.add(k.name, reflect.TypeOf(k.codec.New()))
		}
		text, _ := json.MarshalIndent(this, "", "  ")
		writeGoldenFile(t, file, append(text, '\n'))
	}
	var last release
	if err := json.Unmarshal(golden(t, file), &last); err != nil {
		t.Fatal(err)
	}
	if StateLevel > last.Level+1 {
		t.Fatalf("%s is of level %d; CONTRIBUTING.md says what to do after a release", file, last.Level)
	}
	mayAdd := StateLevel > last.Level
	for _, k := range kinds {
		if last.Keys[k.name] == "" {
			if !mayAdd {
				t.Errorf("the new kind %s needs a higher StateLevel", k.name)
			}
			continue
		}
		for _, problem := range last.Keys.problems(k.name, reflect.TypeOf(k.codec.New()), mayAdd) {
			t.Error(problem)
		}
	}
}

func TestKeysThatChangeAnOlderStateAreFound(t *testing.T) {
	tier.Long(t)
	type inner struct {
		Released int `cbor:"1,keyasint,omitempty"`
		Omitted  int `cbor:"2,keyasint,omitempty"`
		Always   int `cbor:"3,keyasint"`
	}
	type record struct {
		List []*inner `cbor:"1,keyasint,omitempty"`
	}
	const (
		always  = "r.1: the new field Always needs omitempty"
		omitted = "r.1: the new field Omitted needs a higher StateLevel"
		gone    = "r: the released key 9 is gone"
	)
	for mayAdd, want := range map[bool][]string{true: {always, gone}, false: {always, omitted, gone}} {
		got := storedKeys{"r": "1 9", "r.1": "1"}.problems("r", reflect.TypeFor[record](), mayAdd)
		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Errorf("mayAdd=%t: got %q", mayAdd, got)
		}
	}
}
