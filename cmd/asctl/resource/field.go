package resource

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/internal/sys/units"
)

// Field is a field of a resource, or of a request, that the command line sets.
type Field struct {
	// Flag is the flag's name without dashes.
	Flag string
	// Path is the field's path from the message on, in proto names: webhook.secret.
	Path  string
	Usage string
	// Parse reads the value of a field that is a message, or a list or map of messages.
	Parse func(string) (proto.Message, error)
	// Preset is the value that create uses if another field of the same message is given and this one is not.
	Preset string
	// Verbatim values of lists are not split at commas.
	Verbatim bool
	// Words splits a single value into a list as a shell splits words.
	Words bool
	// FromFile reads the value @FILE from a file; Trimmed removes the space around the file's content.
	FromFile, Trimmed bool
	// CreateOnly fields cannot be updated.
	CreateOnly bool
	// Of is the kind whose names the value can be, for completion.
	Of *Kind
	// Except is a value of the enum that the field does not accept.
	Except string
	// Merged flags of a map change the entries that exist: KEY=VALUE sets one, KEY- removes it.
	Merged bool
}

// labelsField is the flag that all kinds have.
var labelsField = Field{Flag: "label", Path: "labels", Usage: "label of the resource; may be repeated"}

// Value collects and checks what the command line says about a field. It is a pflag.Value.
type Value struct {
	Field    Field
	ReadFile func(string) ([]byte, error)

	descriptor protoreflect.FieldDescriptor
	message    protoreflect.MessageType // has the field
	given      []string
}

// NewValue returns an empty value for a field of the message. It panics if the field does not exist: paths are
// constants, and every run of asctl makes all flags.
func NewValue(field Field, m proto.Message, readFile func(string) ([]byte, error)) *Value {
	v := &Value{Field: field, ReadFile: readFile}
	r := m.ProtoReflect()
	for segment := range strings.SplitSeq(field.Path, ".") {
		if v.descriptor != nil {
			r = r.Get(v.descriptor).Message()
		}
		if v.descriptor = r.Descriptor().Fields().ByName(protoreflect.Name(segment)); v.descriptor == nil {
			panic("no field " + field.Path + " in " + string(m.ProtoReflect().Descriptor().FullName()))
		}
	}
	v.message = r.Type()
	return v
}

// Given reports whether the command line sets the field.
func (v *Value) Given() bool { return len(v.given) > 0 }

// IsBool reports whether the field is a bool, whose flag needs no value.
func (v *Value) IsBool() bool {
	return v.descriptor.Kind() == protoreflect.BoolKind && !v.descriptor.IsList()
}

// Choices returns the values of an enum field, or nil for other fields.
func (v *Value) Choices() []string {
	if v.descriptor.Kind() != protoreflect.EnumKind {
		return nil
	}
	return slices.DeleteFunc(EnumValues(v.descriptor.Enum()), func(name string) bool { return name == v.Field.Except })
}

// String returns the values that were given.
func (v *Value) String() string { return strings.Join(v.given, ",") }

// Type returns the name of the value in help.
func (v *Value) Type() string { return typeName(v.descriptor) }

// Set adds or replaces a value. It checks the value at once, so that the error names the flag.
func (v *Value) Set(s string) error {
	if file, ok := strings.CutPrefix(s, "@"); ok && v.Field.FromFile {
		content, err := v.ReadFile(file)
		if err != nil {
			return err
		}
		if s, err = fileText(content); err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
		if v.Field.Trimmed {
			s = strings.TrimSpace(s)
		}
	}
	if !utf8.ValidString(s) {
		return errors.New("the value is not text in UTF-8; encode binary data, for example with base64")
	}
	switch {
	case v.descriptor.IsMap():
		key, _, ok := strings.Cut(s, "=")
		removes := v.Field.Merged && !ok && len(s) > 1 && strings.HasSuffix(s, "-")
		switch {
		case v.Field.Merged && !removes && (!ok || key == ""):
			return fmt.Errorf("expected KEY=VALUE, or KEY- to remove it, got %q", s)
		case !removes && (!ok || key == ""):
			return fmt.Errorf("expected KEY=VALUE, got %q", s)
		}
		v.given = append(v.given, s)
	case v.descriptor.IsList() && !v.Field.Verbatim && v.Field.Parse == nil:
		v.given = append(v.given, strings.Split(s, ",")...)
	case v.descriptor.IsList():
		v.given = append(v.given, s)
	default:
		v.given = []string{s}
	}
	if v.Field.Words {
		return nil // several values are not split, and more may follow
	}
	return v.storeIn(v.message.New())
}

// Store sets the field in the message, and creates the messages on the way to it.
func (v *Value) Store(m proto.Message) error {
	r := m.ProtoReflect()
	segments := strings.Split(v.Field.Path, ".")
	for _, segment := range segments[:len(segments)-1] {
		r = r.Mutable(r.Descriptor().Fields().ByName(protoreflect.Name(segment))).Message()
	}
	return v.storeIn(r)
}

// Rounded returns a sentence for each given size that is not a whole number of the field's unit.
func (v *Value) Rounded() (notes []string) {
	unit := map[protoreflect.Name]units.Unit{
		"memory_mib": units.MiB, "memory_reservation_mib": units.MiB, "disks": units.GiB,
	}[v.descriptor.Name()]
	if unit == 0 {
		return nil
	}
	for _, given := range v.given {
		given, _, _ = strings.Cut(given, ":") // the type of a disk
		if size, rounded, _ := units.ParseSize(given, unit); rounded {
			notes = append(notes, fmt.Sprintf("%s is rounded up to %d %s", given, size, unit))
		}
	}
	return notes
}

// IsMap reports whether the field is a map.
func (v *Value) IsMap() bool { return v.descriptor.IsMap() }

// Merge sets the field in the message to the one of the current resource, with the entries that the command line changes.
func (v *Value) Merge(m, current proto.Message) error {
	to, path := m.ProtoReflect(), strings.Split(v.Field.Path, ".")
	for _, segment := range path[:len(path)-1] {
		to = to.Mutable(to.Descriptor().Fields().ByName(protoreflect.Name(segment))).Message()
	}
	to.Clear(v.descriptor)
	merged := to.Mutable(v.descriptor).Map()
	v.entries(current).Range(func(key protoreflect.MapKey, value protoreflect.Value) bool { merged.Set(key, value); return true })
	return v.storeIn(to)
}

// entries returns the map in a message.
func (v *Value) entries(m proto.Message) protoreflect.Map {
	r, path := m.ProtoReflect(), strings.Split(v.Field.Path, ".")
	for _, segment := range path[:len(path)-1] {
		r = r.Get(r.Descriptor().Fields().ByName(protoreflect.Name(segment))).Message()
	}
	return r.Get(v.descriptor).Map()
}

// StorePreset sets the field to its preset.
func (v *Value) StorePreset(m proto.Message) error {
	preset := *v
	preset.given = []string{v.Field.Preset}
	return preset.Store(m)
}

func (v *Value) storeIn(m protoreflect.Message) error {
	switch {
	case v.descriptor.IsMap():
		entries := m.Mutable(v.descriptor).Map()
		for _, pair := range v.given {
			key, value, sets := strings.Cut(pair, "=")
			if sets {
				parsed, err := v.parse(value)
				if err != nil {
					return fmt.Errorf("%s: %w", key, err)
				}
				entries.Set(protoreflect.ValueOfString(key).MapKey(), parsed)
			} else {
				entries.Clear(protoreflect.ValueOfString(strings.TrimSuffix(key, "-")).MapKey())
			}
		}
		return nil
	case v.descriptor.IsList():
		return v.storeList(m.Mutable(v.descriptor).List())
	}
	value, err := v.parse(v.given[0])
	if err != nil {
		return err
	}
	m.Set(v.descriptor, value)
	return nil
}

func (v *Value) storeList(list protoreflect.List) error {
	items := v.given
	if v.Field.Words && len(items) == 1 {
		var err error
		if items, err = SplitWords(items[0]); err != nil {
			return err
		}
	}
	for _, item := range items {
		value, err := v.parse(item)
		if err != nil {
			return err
		}
		list.Append(value)
	}
	return nil
}

func (v *Value) parse(s string) (protoreflect.Value, error) {
	switch {
	case v.Field.Parse != nil:
		m, err := v.Field.Parse(s)
		if err != nil {
			return protoreflect.Value{}, err
		}
		return protoreflect.ValueOfMessage(m.ProtoReflect()), nil
	case v.descriptor.IsMap():
		return parseScalar(v.descriptor.MapValue(), s)
	case v.descriptor.Kind() == protoreflect.EnumKind:
		number, err := parseEnum(v.descriptor.Enum(), s, v.Choices())
		return protoreflect.ValueOfEnum(number), err
	}
	return parseScalar(v.descriptor, s)
}

// ParseEnum returns the value of an enum with a name: IN_SERVICE, in_service or in-service.
func ParseEnum[E protoreflect.Enum](s string) (E, error) {
	var e E
	number, err := parseEnum(e.Descriptor(), s, EnumValues(e.Descriptor()))
	return e.Type().New(number).(E), err
}

func parseEnum(e protoreflect.EnumDescriptor, s string, choices []string) (protoreflect.EnumNumber, error) {
	name := strings.ToUpper(strings.ReplaceAll(s, "-", "_"))
	if !slices.Contains(choices, name) {
		if similar := manifest.Suggest(name, choices); similar != "" {
			return 0, fmt.Errorf("%q is not valid%s", s, similar)
		}
		return 0, fmt.Errorf("%q is not one of %s", s, strings.Join(choices, ", "))
	}
	return e.Values().ByName(protoreflect.Name(name)).Number(), nil
}

// EnumValues returns the names of an enum's values without the zero value, which means "not specified".
func EnumValues(e protoreflect.EnumDescriptor) []string {
	var names []string
	for i := range e.Values().Len() {
		if v := e.Values().Get(i); v.Number() != 0 {
			names = append(names, string(v.Name()))
		}
	}
	return names
}
