package resource

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/cmd/asctl/output"
)

// Describe writes a resource for people: as the kind does, or else all of its fields.
func (k *Kind) Describe(d *output.Description, m proto.Message) { k.DescribeWith(d, m, Images{}) }

// DescribeWith is Describe with the images that a group or an instance runs.
func (k *Kind) DescribeWith(d *output.Description, m proto.Message, images Images) {
	switch {
	case k.describeWithImages != nil:
		k.describeWithImages(d, m, images)
	case k.describe != nil:
		k.describe(d, m)
	default:
		describeFields(d, m)
	}
	if m, ok := m.(interface{ GetDialectFields() map[string]string }); ok {
		d.Table("Not in effect", keptMembers(m.GetDialectFields()))
	}
}

// keptMembers returns a row for each member of a request that a dialect has kept without acting on it. Other content of
// dialect_fields is the dialect's own business.
func keptMembers(fields map[string]string) (rows [][]string) {
	for _, dialect := range slices.Sorted(maps.Keys(fields)) {
		var content struct {
			Kept map[string]json.RawMessage `json:"kept"`
		}
		if json.Unmarshal([]byte(fields[dialect]), &content) != nil {
			continue
		}
		for _, member := range slices.Sorted(maps.Keys(content.Kept)) {
			rows = append(rows, []string{dialect, output.Line(member), plainJSON(content.Kept[member])})
		}
	}
	return rows
}

// plainJSON returns a JSON value in one line, without escapes for HTML, and a string without its quotes.
func plainJSON(raw json.RawMessage) string {
	var value any
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.UseNumber()
	_ = decoder.Decode(&value) // it is part of a valid text
	if text, ok := value.(string); ok {
		return output.Line(text)
	}
	var b strings.Builder
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(value)
	return strings.TrimSpace(b.String())
}

func describeFields(d *output.Description, m proto.Message) {
	for _, field := range fieldsOf(m.ProtoReflect()) {
		title, value := titleOf(field), m.ProtoReflect().Get(field)
		if field.Message() != nil && field.Message().FullName() == timestampName {
			d.When(title, value.Message().Interface().(*timestamppb.Timestamp))
		} else if field.Name() != "dialect_fields" {
			d.Fact(title, textOf(field, value))
		}
	}
}

// fieldsOf returns the fields that are set, in the order of the API.
func fieldsOf(m protoreflect.Message) []protoreflect.FieldDescriptor {
	var fields []protoreflect.FieldDescriptor
	for i := range m.Descriptor().Fields().Len() {
		if field := m.Descriptor().Fields().Get(i); m.Has(field) {
			fields = append(fields, field)
		}
	}
	return fields
}

// titleOf returns a field's name as the titles of descriptions are written: Next run time.
func titleOf(field protoreflect.FieldDescriptor) string {
	words := strings.Split(string(field.Name()), "_")
	words[0] = strings.ToUpper(words[0][:1]) + words[0][1:]
	if slices.Contains([]string{"Ari", "Uid", "Cpu"}, words[0]) {
		words[0] = strings.ToUpper(words[0])
	}
	return strings.Join(words, " ")
}

// textOf returns a value in one line. A message has its fields as name=value.
func textOf(field protoreflect.FieldDescriptor, value protoreflect.Value) string {
	var texts []string
	switch {
	case field.IsMap():
		value.Map().Range(func(key protoreflect.MapKey, value protoreflect.Value) bool {
			texts = append(texts, key.String()+"="+textOf(field.MapValue(), value))
			return true
		})
		slices.Sort(texts)
	case field.IsList():
		for i := range value.List().Len() {
			texts = append(texts, elementText(field, value.List().Get(i)))
		}
	default:
		return elementText(field, value)
	}
	return strings.Join(texts, ", ")
}

func elementText(field protoreflect.FieldDescriptor, value protoreflect.Value) string {
	if field.Enum() != nil {
		if known := field.Enum().Values().ByNumber(value.Enum()); known != nil { // nil: a newer server has sent it
			return string(known.Name())
		}
	}
	if field.Message() == nil {
		return output.Line(value.String())
	}
	switch m := value.Message().Interface().(type) {
	case *timestamppb.Timestamp:
		return output.Time(m)
	case *durationpb.Duration:
		return output.Span(m)
	case *structpb.Struct:
		return compactJSON(m)
	case *structpb.Value:
		return plainJSON([]byte(compactJSON(m)))
	}
	var texts []string
	for _, inner := range fieldsOf(value.Message()) {
		texts = append(texts, string(inner.Name())+"="+textOf(inner, value.Message().Get(inner)))
	}
	return strings.Join(texts, " ")
}

// compactJSON returns a message without the spaces of protojson, which differ from run to run on purpose.
func compactJSON(m proto.Message) string {
	var b bytes.Buffer
	if content, err := protojson.Marshal(m); err != nil || json.Compact(&b, content) != nil {
		return ""
	}
	return b.String()
}
