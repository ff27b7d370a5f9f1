package manifest

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
	"google.golang.org/genproto/googleapis/api/annotations"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// walker reads a spec into its message. It reports fields that do not exist, cannot be set, are missing or have a wrong
// value, and records those that are set.
type walker struct {
	*file
	document *Document
	isJSON   bool
}

// message reads the fields of a message from a mapping. Paths end at lists: messages in a list have the prefix "-" and are
// not recorded.
func (w walker) message(m protoreflect.Message, node *yaml.Node, prefix string) {
	descriptor := m.Descriptor()
	present := map[protoreflect.FieldNumber]*yaml.Node{}
	for key, value := range pairs(node) {
		field := fieldOf(descriptor, key.Value)
		switch {
		case w.stopped:
			return
		case field == nil:
			w.problem(key, "unknown field %.80q%s", key.Value, nearest(settable(descriptor, prefix), key.Value))
			continue
		case present[field.Number()] != nil && field.Message() == nil && !field.IsList(): // as minSize and min_size
			w.note(key, "%s is set twice: the last value counts", field.JSONName())
			w.field(m, field, value, prefix+string(field.Name()))
		case present[field.Number()] != nil:
			w.problem(key, "%s is set twice, first in line %d", field.JSONName(), present[field.Number()].Line)
		case reserved(field, prefix) != "":
			w.problem(key, "%s %s", key.Value, reserved(field, prefix))
		case field.ContainingOneof() != nil && m.WhichOneof(field.ContainingOneof()) != nil:
			w.problem(key, "%s and %s exclude each other", m.WhichOneof(field.ContainingOneof()).JSONName(), field.JSONName())
		default:
			w.field(m, field, value, prefix+string(field.Name()))
		}
		present[field.Number()] = key
	}
	for i := range descriptor.Fields().Len() {
		if field := descriptor.Fields().Get(i); present[field.Number()] == nil && required(field) {
			w.problem(node, "%s is missing%s", field.JSONName(), choices(field))
		}
	}
	if one := descriptor.Oneofs().ByName(protoreflect.Name(w.document.Kind.OneOf)); prefix == "" && one != nil {
		w.oneOf(one, node, present)
	}
}

// required reports whether a document must set a field. The type of an adjustment has a default.
func required(field protoreflect.FieldDescriptor) bool {
	return behaves(field, annotations.FieldBehavior_REQUIRED) && field.Name() != "adjustment_type"
}

// choices returns the values that a field can have, or "" if they cannot be listed.
func choices(field protoreflect.FieldDescriptor) string {
	if field.Enum() == nil {
		return ""
	}
	return ": it must be " + strings.Join(enumNames(field), " or ")
}

// oneOf checks that the oneof which the kind requires is set.
func (w walker) oneOf(one protoreflect.OneofDescriptor, node *yaml.Node, present map[protoreflect.FieldNumber]*yaml.Node) {
	var names []string
	for i := range one.Fields().Len() {
		if present[one.Fields().Get(i).Number()] != nil {
			return
		}
		names = append(names, one.Fields().Get(i).JSONName())
	}
	w.problem(node, "%s is missing", strings.Join(names, " or "))
}

func (w walker) field(m protoreflect.Message, field protoreflect.FieldDescriptor, node *yaml.Node, path string) {
	recorded := !strings.HasPrefix(path, "-")
	if recorded {
		w.document.nodes[path] = &yaml.Node{Line: node.Line, Column: node.Column, Value: node.Value} // without its tree
	}
	switch {
	case isNull(node):
		w.problem(node, "%s has no value", field.JSONName())
	case field.IsMap():
		w.entries(field, m.Mutable(field).Map(), node)
	case field.IsList() && node.Kind != yaml.SequenceNode:
		w.problem(node, "%s: expected a list, such as [%s]", field.JSONName(), example(field))
	case field.IsList():
		list := m.Mutable(field).List()
		for _, item := range node.Content {
			if !w.stopped {
				value, _ := w.value(field, field, list.NewElement(), item, "-")
				list.Append(value) // also a wrong one: violations name items by their index
			}
		}
	default:
		if value, ok := w.value(field, field, m.NewField(field), node, path+"."); ok {
			m.Set(field, value)
		}
		if within(field) && len(spelledOut(field, node).Content) > 0 {
			return // its fields have the paths
		}
	}
	if recorded {
		w.document.Paths = append(w.document.Paths, path)
	}
}

func (w walker) entries(field protoreflect.FieldDescriptor, entries protoreflect.Map, node *yaml.Node) {
	if node.Kind == yaml.SequenceNode {
		node = w.assignments(field, node)
	}
	if node.Kind != yaml.MappingNode {
		w.problem(node, "%s: expected %s", field.JSONName(), shape(field))
		return
	}
	for key, item := range pairs(node) {
		name := protoreflect.ValueOfString(key.Value).MapKey()
		if entries.Has(name) {
			w.problem(key, "%s: %.80q is set twice", field.JSONName(), key.Value)
		}
		value, _ := w.value(field, field.MapValue(), entries.NewValue(), item, "-")
		entries.Set(name, value)
	}
}

// value reads a field, or one item or entry of it, whose type is that of "as". It returns zero after a problem.
func (w walker) value(
	field, as protoreflect.FieldDescriptor, zero protoreflect.Value, node *yaml.Node, prefix string,
) (value protoreflect.Value, ok bool) {
	if isNull(node) {
		if as.Kind() != protoreflect.StringKind || w.isJSON {
			w.problem(node, "%s: expected %s, got no value", field.JSONName(), shape(as))
			return zero, false
		}
		w.note(node, "%s: YAML's null is read as the text %q: put it in quotes", field.JSONName(), node.Value)
	}
	if name, _, _ := strings.Cut(node.Value, "@"); messageType(as) == referenceType && node.Kind == yaml.ScalarNode && name == "" {
		w.problem(node, "%s: expected NAME or NAME@VERSION", field.JSONName())
		return zero, false
	}
	node = spelledOut(as, node)
	switch {
	case messageType(as) == valueType:
		if word := strings.ToUpper(node.Value); word == "LATEST" || word == "DEFAULT" { // the version of a configuration
			node = text(word)
		}
		return protoreflect.ValueOfMessage(w.untyped(node).ProtoReflect()), true
	case messageType(as) == structType && node.Kind == yaml.MappingNode:
		return protoreflect.ValueOfMessage(w.untyped(node).GetStructValue().ProtoReflect()), true
	case as.Message() != nil && node.Kind == yaml.MappingNode:
		if wellKnown(as.Message()) { // {seconds: 30}
			prefix = "-"
		}
		if messageType(as) == fileType {
			node = w.withContent(node)
		}
		w.message(zero.Message(), node, prefix)
		return zero, true
	case node.Kind != yaml.ScalarNode:
		w.problem(node, "%s: expected %s", field.JSONName(), shape(as))
		return zero, false
	}
	value, err := w.scalar(as, node)
	if err != nil {
		w.problem(node, "%s: %v", field.JSONName(), err)
		return zero, false
	}
	return value, true
}

// reserved returns why a manifest cannot set a field, or "" if it can.
func reserved(field protoreflect.FieldDescriptor, prefix string) string {
	switch {
	case behaves(field, annotations.FieldBehavior_OUTPUT_ONLY):
		return "is set by the server"
	case prefix == "" && behaves(field, annotations.FieldBehavior_IDENTIFIER):
		return "belongs in metadata"
	case prefix == "" && field.Name() == "labels":
		return "belongs in metadata"
	case prefix == "" && (field.Name() == "etag" || field.Name() == "default_version"), field.Name() == "dialect_fields":
		return "cannot be set in a manifest"
	case field.FullName() == "autoscaling.v1.LifecycleHook.next_version":
		return "is set by asctl apply"
	}
	return ""
}

func behaves(field protoreflect.FieldDescriptor, behavior annotations.FieldBehavior) bool {
	all, _ := proto.GetExtension(field.Options(), annotations.E_FieldBehavior).([]annotations.FieldBehavior)
	return slices.Contains(all, behavior)
}

func fieldOf(m protoreflect.MessageDescriptor, key string) protoreflect.FieldDescriptor {
	if field := m.Fields().ByJSONName(key); field != nil {
		return field
	}
	return m.Fields().ByName(protoreflect.Name(key))
}

// settable returns the message's fields that a manifest can set.
func settable(m protoreflect.MessageDescriptor, prefix string) []protoreflect.FieldDescriptor {
	var fields []protoreflect.FieldDescriptor
	for i := range m.Fields().Len() {
		if field := m.Fields().Get(i); reserved(field, prefix) == "" {
			fields = append(fields, field)
		}
	}
	return fields
}

func wellKnown(m protoreflect.MessageDescriptor) bool {
	return strings.HasPrefix(string(m.FullName()), "google.protobuf.")
}
