package translate

import (
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/structpb"
)

// place is where a resource has a string.
type place struct {
	// path is that of a field mask, continued through lists and the keys of providerConfig.
	path string
	// field is the last part of the path, as fieldName spells it.
	field string
}

func (p place) below(name string) place {
	return place{path: strings.TrimPrefix(p.path+"."+name, "."), field: fieldName(name)}
}

// fieldName gives the key working_dir and the field workingDir one spelling.
func fieldName(name string) string { return strings.ToLower(strings.ReplaceAll(name, "_", "")) }

// rewriter returns what takes the place of a string.
type rewriter func(at place, text string) string

// rewritten returns a copy of a resource in which each string has passed the rewriter, whatever its field.
func rewritten[M proto.Message](m M, change rewriter) M {
	m = proto.CloneOf(m)
	change.message(place{}, m.ProtoReflect())
	return m
}

// visitTexts calls visit for each string of the resources.
func visitTexts(resources []proto.Message, visit func(at place, text string)) {
	for _, m := range resources {
		rewritten(m, func(at place, text string) string {
			visit(at, text)
			return text
		})
	}
}

func (change rewriter) message(at place, m protoreflect.Message) {
	if object, isJSON := m.Interface().(*structpb.Struct); isJSON {
		for key, value := range object.GetFields() {
			change.message(at.below(key), value.ProtoReflect())
		}
		return
	}
	isWrapper := m.Descriptor().ParentFile().Package() == "google.protobuf"
	m.Range(func(field protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		inner := at
		if !isWrapper {
			inner = at.below(string(field.Name()))
		}
		if field.IsMap() {
			entries := m.NewField(field)
			value.Map().Range(func(key protoreflect.MapKey, item protoreflect.Value) bool {
				entries.Map().Set(change.value(inner, key.Value()).MapKey(), change.value(inner, item))
				return true
			})
			value = entries
		}
		m.Set(field, change.value(inner, value))
		return true
	})
}

func (change rewriter) value(at place, value protoreflect.Value) protoreflect.Value {
	switch v := value.Interface().(type) {
	case string:
		return protoreflect.ValueOfString(change(at, v))
	case protoreflect.Message:
		change.message(at, v)
	case protoreflect.List:
		for n := range v.Len() {
			v.Set(n, change.value(at, v.Get(n)))
		}
	}
	return value
}

// resources returns all that the service is translated to.
func (s *Service) resources() []proto.Message {
	all := []proto.Message{s.Configuration, s.Group}
	for _, source := range s.Sources {
		all = append(all, source.Spec)
	}
	for _, hook := range s.Hooks {
		all = append(all, hook.Spec)
	}
	for _, rule := range s.Rules {
		all = append(all, rule.Spec)
	}
	for _, task := range s.Tasks {
		all = append(all, task.Spec)
	}
	return all
}
