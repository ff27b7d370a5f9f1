package manifest

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/internal/sys/units"
)

const (
	durationType  = "google.protobuf.Duration"
	timestampType = "google.protobuf.Timestamp"
	structType    = "google.protobuf.Struct"
	valueType     = "google.protobuf.Value"
)

// messageType returns the name of a field's message, or "" if it is not one.
func messageType(field protoreflect.FieldDescriptor) protoreflect.FullName {
	if field.Message() == nil {
		return ""
	}
	return field.Message().FullName()
}

var booleans = map[string]bool{"true": true, "yes": true, "on": true, "false": false, "no": false, "off": false}

// maxFactored bounds a quantity whose suffix is no valid unit and is read as a factor, as in the second release:
// memoryMib: 2k is 2000. Millions of a unit are not meant, so sizeGib: 512Mi stays a mistake.
const maxFactored = 1e6

// scalar reads a value by the type of its field, not by YAML's: no and 007 are text where text is expected.
func (w walker) scalar(field protoreflect.FieldDescriptor, node *yaml.Node) (protoreflect.Value, error) {
	s := node.Value
	switch field.Kind() {
	case protoreflect.StringKind:
		return protoreflect.ValueOfString(s), nil
	case protoreflect.BoolKind:
		if b, ok := booleans[strings.ToLower(s)]; ok {
			return protoreflect.ValueOfBool(b), nil
		}
		return protoreflect.Value{}, fmt.Errorf("%.80q is not true or false", s)
	case protoreflect.EnumKind:
		return enum(field, s)
	case protoreflect.Int32Kind:
		n, err := w.quantity(field, node)
		if plain, notPlain := integer(s, math.MaxInt32); err != nil && notPlain == nil && plain < maxFactored {
			w.note(node, "%s: %.80s is read as the number %d: write that instead", field.JSONName(), s, plain)
			n, err = int32(plain), nil
		}
		return protoreflect.ValueOfInt32(n), err
	case protoreflect.Int64Kind:
		n, err := integer(s, 1<<53)
		return protoreflect.ValueOfInt64(n), err
	case protoreflect.DoubleKind:
		if f, ok := finite(units.TrimPercent(string(field.Name()), s)); ok {
			return protoreflect.ValueOfFloat64(f), nil
		}
		return protoreflect.Value{}, fmt.Errorf("%.80q is not a number, such as 80 or 0.5", s)
	}
	switch messageType(field) {
	case durationType:
		d, err := units.ParseDuration(s)
		return protoreflect.ValueOfMessage(durationpb.New(d).ProtoReflect()), err
	case timestampType:
		t, err := units.ParseTime(s)
		return protoreflect.ValueOfMessage(timestamppb.New(t).ProtoReflect()), err
	}
	return protoreflect.Value{}, fmt.Errorf("expected %s", shape(field))
}

var separators = strings.NewReplacer("_", "", "-", "")

// enum reads a name in any letter case, or a number as the API's JSON may have it.
func enum(field protoreflect.FieldDescriptor, s string) (protoreflect.Value, error) {
	values, typed := field.Enum().Values(), separators.Replace(s)
	for i := range values.Len() {
		v := values.Get(i)
		if strings.EqualFold(typed, separators.Replace(string(v.Name()))) || s == strconv.Itoa(int(v.Number())) {
			return protoreflect.ValueOfEnum(v.Number()), nil
		}
	}
	names := enumNames(field)
	return protoreflect.Value{}, fmt.Errorf("%.80q is not one of %s%s", s, strings.Join(names, ", "), Suggest(s, names))
}

// sizeUnits has the units of fields by the last word of their names.
var sizeUnits = map[string]units.Unit{"mib": units.MiB, "gib": units.GiB}

// unitOf returns the last word of a field's name, which is its unit if it has one.
func unitOf(field protoreflect.FieldDescriptor) string {
	name := string(field.Name())
	return name[strings.LastIndexByte(name, '_')+1:]
}

// quantity reads a whole number, and converts one with a unit to the unit of the field.
func (w walker) quantity(field protoreflect.FieldDescriptor, node *yaml.Node) (int32, error) {
	s, unit := units.TrimPercent(string(field.Name()), node.Value), unitOf(field)
	plain, err := integer(s, math.MaxInt32)
	isPlain := err == nil && !withFactor.MatchString(s)
	switch {
	case field.Name() == "cpu_millis":
		if f, ok := finite(s); ok && strings.ContainsAny(s, "eE") {
			s = strconv.FormatFloat(f, 'f', -1, 64)
		}
		n, err := units.ParseCPU(s)
		if err != nil && plain != 0 && (isPlain || strings.HasSuffix(s, "k")) { // 0x10, 2k
			return int32(plain), nil
		}
		if err == nil && isPlain && int64(n) == plain && n > 0 && (n < 10 || node.Tag == "!!float") {
			w.note(node, "%s: %s is read as %d thousandths of a CPU; for %d CPUs write %d000m", field.JSONName(), s, n, n, n)
		}
		return n, err
	case isPlain:
	case unit == "mbps":
		return units.ParseBandwidth(s)
	case sizeUnits[unit] != 0:
		n, rounded, err := units.ParseSize(s, sizeUnits[unit])
		if rounded && err == nil {
			w.note(node, "%s: %s is rounded up to %d %s", field.JSONName(), s, n, sizeUnits[unit])
		}
		return n, err
	}
	return int32(plain), err
}

var (
	withBase   = regexp.MustCompile(`^-?0[xXoObB]`)
	withFactor = regexp.MustCompile(`^(-?[0-9.]+)(k|M|Ki|Mi)$`)
	factors    = map[string]float64{"k": 1e3, "M": 1e6, "Ki": 1 << 10, "Mi": 1 << 20}
)

// integer reads a whole number such as 10, 010 (also ten), 0x10, 1e3 or 2k.
func integer(s string, limit float64) (int64, error) {
	f, ok := finite(s)
	if m := withFactor.FindStringSubmatch(s); m != nil {
		f, ok = finite(m[1])
		f *= factors[m[2]]
	} else if withBase.MatchString(s) {
		n, err := strconv.ParseInt(s, 0, 64)
		f, ok = float64(n), err == nil
	}
	switch {
	case !ok || f != math.Trunc(f):
		return 0, fmt.Errorf("%.80q is not a whole number", s)
	case math.Abs(f) > limit:
		return 0, fmt.Errorf("%.80s is out of range", s)
	}
	return int64(f), nil
}

func finite(s string) (float64, bool) {
	f, err := strconv.ParseFloat(s, 64)
	return f, err == nil && !math.IsInf(f, 0) && !math.IsNaN(f)
}

// untyped reads a value that has no type in the API, such as one in providerConfig, by the types of YAML.
func (w walker) untyped(node *yaml.Node) *structpb.Value {
	switch node.Kind {
	case yaml.MappingNode:
		object := &structpb.Struct{Fields: map[string]*structpb.Value{}}
		for key, value := range pairs(node) {
			object.Fields[key.Value] = w.untyped(value)
		}
		return structpb.NewStructValue(object)
	case yaml.SequenceNode:
		list := &structpb.ListValue{Values: make([]*structpb.Value, len(node.Content))}
		for i, item := range node.Content {
			list.Values[i] = w.untyped(item)
		}
		return structpb.NewListValue(list)
	}
	switch node.Tag {
	case "!!null":
		return structpb.NewNullValue()
	case "!!bool":
		return structpb.NewBoolValue(booleans[strings.ToLower(node.Value)])
	case "!!int", "!!float":
		f, ok := finite(node.Value)
		printed := strconv.FormatFloat(f, 'f', -1, 64)
		if !ok || node.Tag == "!!int" && math.Abs(f) >= 1<<53 && printed != node.Value {
			break // as text it loses no digit
		}
		if printed != node.Value && !strings.ContainsAny(node.Value, "eE") {
			w.note(node, "%.80s is read as the number %s: put it in quotes if it is text", node.Value, printed)
		}
		return structpb.NewNumberValue(f)
	}
	return structpb.NewStringValue(node.Value)
}
