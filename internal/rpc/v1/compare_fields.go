package v1

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/internal/core/control"
)

// In this file, an invalid protoreflect.Value stands for a value that is not set.

// idFields are the text fields whose values an event may show, since they only refer to something in the cluster or at a
// provider. Text that callers choose freely, even a name, may be a password, and events go to webhooks and chats.
var idFields = []protoreflect.Name{
	"concurrency", "job_group", "list", "notification_target", "pool", "provider", "rule", "rules", "source", "target", "type",
	"version", "zone",
}

// changedFields compares two messages. Paths begin with the prefix.
func changedFields(prefix string, d protoreflect.MessageDescriptor, was, is protoreflect.Value) (changes []control.FieldChange) {
	has := func(m protoreflect.Value, f protoreflect.FieldDescriptor) bool {
		return m.IsValid() && m.Message().Has(f)
	}
	for i := range d.Fields().Len() {
		f := d.Fields().Get(i)
		if !has(was, f) && !has(is, f) {
			continue
		}
		name, from, to := prefix+string(f.Name()), fieldValue(was, f), fieldValue(is, f)
		switch {
		case f.IsMap():
			changes = append(changes, changedEntries(name, f.MapValue(), from, to)...)
		case f.IsList() && f.Message() != nil:
			changes = append(changes, changedElements(name, f, from, to)...)
		default:
			changes = append(changes, changedValue(name, f, from, to)...)
		}
	}
	return changes
}

func fieldValue(m protoreflect.Value, f protoreflect.FieldDescriptor) protoreflect.Value {
	isOptional := f.HasPresence() || f.Cardinality() == protoreflect.Repeated
	if !m.IsValid() || isOptional && !m.Message().Has(f) {
		return protoreflect.Value{}
	}
	return m.Message().Get(f)
}

// changedEntries compares two maps, in the order of their keys.
func changedEntries(name string, f protoreflect.FieldDescriptor, was, is protoreflect.Value) (changes []control.FieldChange) {
	entries := map[string][2]protoreflect.Value{}
	for side, m := range []protoreflect.Value{was, is} {
		if !m.IsValid() {
			continue
		}
		for key, value := range m.Map().Range {
			pair := entries[key.String()]
			pair[side] = value
			entries[key.String()] = pair
		}
	}
	for _, key := range slices.Sorted(maps.Keys(entries)) {
		changes = append(changes, changedValue(name+"."+key, f, entries[key][0], entries[key][1])...)
	}
	return changes
}

// changedElements compares two lists of messages by position.
func changedElements(name string, f protoreflect.FieldDescriptor, was, is protoreflect.Value) (changes []control.FieldChange) {
	for i := 0; element(was, i).IsValid() || element(is, i).IsValid(); i++ {
		changes = append(changes, changedValue(fmt.Sprintf("%s[%d]", name, i), f, element(was, i), element(is, i))...)
	}
	return changes
}

func element(list protoreflect.Value, i int) protoreflect.Value {
	if !list.IsValid() || i >= list.List().Len() {
		return protoreflect.Value{}
	}
	return list.List().Get(i)
}

func changedValue(name string, f protoreflect.FieldDescriptor, was, is protoreflect.Value) []control.FieldChange {
	if was.Equal(is) {
		return nil
	}
	if d := f.Message(); d != nil && d.ParentFile().Package() != "google.protobuf" {
		if changes := changedFields(name+".", d, was, is); len(changes) > 0 {
			return changes
		}
	}
	if !showsValues(f) {
		return []control.FieldChange{{Path: name}}
	}
	const unset = "unset"
	return []control.FieldChange{{Path: name, From: cmp.Or(valueText(f, was), unset), To: cmp.Or(valueText(f, is), unset)}}
}

// showsValues reports whether the field cannot hold a secret.
func showsValues(f protoreflect.FieldDescriptor) bool {
	isID := slices.Contains(idFields, f.Name()) || strings.HasSuffix(string(f.Name()), "_secret") ||
		f.FullName() == "autoscaling.v1.Group.ConfigurationReference.name"
	switch f.Kind() {
	case protoreflect.StringKind, protoreflect.BytesKind:
		return isID
	case protoreflect.MessageKind:
		name := f.Message().FullName()
		return name == "google.protobuf.Duration" || name == "google.protobuf.Timestamp" || name == "google.protobuf.Value" && isID
	}
	return true
}

// valueText returns a value of a field that showsValues, or "" if it is not set.
func valueText(f protoreflect.FieldDescriptor, v protoreflect.Value) string {
	switch v := v.Interface().(type) {
	case nil:
		return ""
	case protoreflect.List:
		texts := make([]string, v.Len())
		for i := range texts {
			texts[i] = valueText(f, v.Get(i))
		}
		return "[" + strings.Join(texts, " ") + "]"
	case protoreflect.EnumNumber:
		if named := f.Enum().Values().ByNumber(v); named != nil && v != 0 {
			return string(named.Name())
		}
		return ""
	case protoreflect.Message:
		return messageText(v)
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64)
	}
	return v.String()
}

func messageText(m protoreflect.Message) string {
	switch m := m.Interface().(type) {
	case *durationpb.Duration:
		return m.AsDuration().String()
	case *timestamppb.Timestamp:
		return m.AsTime().Format(time.RFC3339Nano)
	}
	return fmt.Sprint(m.Interface().(*structpb.Value).AsInterface())
}
