package v1

import (
	"reflect"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// wantEveryField fails for each field, at any depth, that none of the records sets: their round trip would not notice
// that it is lost.
func wantEveryField[T any](t *testing.T, records ...T) {
	t.Helper()
	set := map[string]bool{}
	noteRecordFields(set, reflect.TypeFor[T]().Name(), reflect.ValueOf(records))
	for path, isSet := range set {
		if !isSet {
			t.Errorf("%s is not set", path)
		}
	}
}

func noteRecordFields(set map[string]bool, path string, v reflect.Value) {
	set[path] = set[path] || !v.IsZero()
	switch v = reflect.Indirect(v); v.Kind() {
	case reflect.Slice, reflect.Map:
		for _, element := range v.Seq2() {
			noteRecordFields(set, path, element)
		}
	case reflect.Struct:
		for f, value := range v.Fields() {
			noteRecordFields(set, path+"."+f.Name, value)
		}
	}
}

// noteMessageFields records by path whether the fields of a message are set, at any depth.
func noteMessageFields(set map[protoreflect.Name]bool, prefix protoreflect.Name, m protoreflect.Message) {
	if m.Descriptor().ParentFile().Package() != "autoscaling.v1" {
		return
	}
	for i := range m.Descriptor().Fields().Len() {
		f := m.Descriptor().Fields().Get(i)
		path := prefix + f.Name()
		set[path] = set[path] || m.Has(f)
		switch {
		case !m.Has(f), f.IsMap(), f.Message() == nil:
		case f.IsList():
			for n := range m.Get(f).List().Len() {
				noteMessageFields(set, path+".", m.Get(f).List().Get(n).Message())
			}
		default:
			noteMessageFields(set, path+".", m.Get(f).Message())
		}
	}
}
