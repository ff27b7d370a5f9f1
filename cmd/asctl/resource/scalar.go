package resource

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/internal/sys/units"
)

const (
	durationName  = "google.protobuf.Duration"
	timestampName = "google.protobuf.Timestamp"
)

// parseScalar reads a value of a field that is neither an enum nor a message of the API.
func parseScalar(d protoreflect.FieldDescriptor, s string) (protoreflect.Value, error) {
	switch d.Kind() {
	case protoreflect.StringKind:
		return protoreflect.ValueOfString(s), nil
	case protoreflect.BoolKind:
		b, err := units.ParseSwitch(s)
		return protoreflect.ValueOfBool(b), err
	case protoreflect.Int32Kind:
		n, err := parseQuantity(d, units.TrimPercent(string(d.Name()), s))
		return protoreflect.ValueOfInt32(n), err
	case protoreflect.Int64Kind:
		n, err := parseInt(s, 64)
		return protoreflect.ValueOfInt64(n), err
	case protoreflect.DoubleKind:
		f, err := strconv.ParseFloat(units.TrimPercent(string(d.Name()), s), 64)
		if err != nil {
			return protoreflect.Value{}, fmt.Errorf("%q is not a number", s)
		}
		return protoreflect.ValueOfFloat64(f), nil
	case protoreflect.MessageKind:
		return parseWellKnown(d, s)
	}
	return protoreflect.Value{}, fmt.Errorf("a %s cannot be given on the command line", d.Kind())
}

// parseQuantity reads an integer. Where the field's name has a unit, the value may have one too.
func parseQuantity(d protoreflect.FieldDescriptor, s string) (int32, error) {
	switch d.Name() {
	case "memory_mib", "memory_reservation_mib":
		size, _, err := units.ParseSize(s, units.MiB) // Value.Rounded reports the rounding
		return size, err
	case "cpu_millis":
		return units.ParseCPU(s)
	case "bandwidth_mbps":
		return units.ParseBandwidth(s)
	}
	return ParseInt32(s)
}

// ParseInt32 reads an integer.
func ParseInt32(s string) (int32, error) {
	n, err := parseInt(s, 32)
	return int32(n), err
}

func parseInt(s string, bits int) (int64, error) {
	n, err := strconv.ParseInt(s, 10, bits)
	switch {
	case errors.Is(err, strconv.ErrRange):
		return 0, fmt.Errorf("%s is out of range", s)
	case err != nil:
		return 0, fmt.Errorf("%q is not an integer", s)
	}
	return n, nil
}

func parseWellKnown(d protoreflect.FieldDescriptor, s string) (protoreflect.Value, error) {
	switch d.Message().FullName() {
	case durationName:
		span, err := parseDuration(s)
		return protoreflect.ValueOfMessage(span.ProtoReflect()), err
	case timestampName:
		t, err := ParseTime(s)
		return protoreflect.ValueOfMessage(t.ProtoReflect()), err
	}
	return protoreflect.Value{}, errors.New("this field cannot be given on the command line")
}

// parseDuration reads a duration such as 5m.
func parseDuration(s string) (*durationpb.Duration, error) {
	span, err := units.ParseDuration(s)
	if err != nil {
		return nil, err
	}
	return durationpb.New(span), nil
}

// ParseTime reads a time as in RFC 3339, also with a space for the T.
func ParseTime(s string) (*timestamppb.Timestamp, error) {
	t, err := units.ParseTime(s)
	if err != nil {
		return nil, err
	}
	return timestamppb.New(t), nil
}

func typeName(d protoreflect.FieldDescriptor) string {
	switch {
	case d.IsMap():
		return "KEY=VALUE"
	case d.Kind() == protoreflect.EnumKind:
		return "value"
	case d.Kind() == protoreflect.Int32Kind, d.Kind() == protoreflect.Int64Kind:
		return "int"
	case d.Kind() == protoreflect.DoubleKind:
		return "number"
	case d.Kind() == protoreflect.BoolKind:
		return "bool"
	case d.Kind() == protoreflect.MessageKind && d.Message().FullName() == durationName:
		return "duration"
	case d.Kind() == protoreflect.MessageKind && d.Message().FullName() == timestampName:
		return "time"
	}
	return "string"
}

// SplitWords splits a text at spaces outside of quotes. It expands nothing: instances start without a shell, too.
func SplitWords(s string) ([]string, error) {
	var words []string
	var word strings.Builder
	var quote rune
	inWord, escaped := false, false
	for _, r := range s {
		switch {
		case escaped:
			word.WriteRune(r)
			escaped = false
		case r == '\\' && quote != '\'':
			escaped, inWord = true, true
		case quote != 0 && r == quote:
			quote = 0
		case quote != 0:
			word.WriteRune(r)
		case r == '\'' || r == '"':
			quote, inWord = r, true
		case r == ' ' || r == '\t' || r == '\n':
			if inWord {
				words = append(words, word.String())
				word.Reset()
				inWord = false
			}
		default:
			word.WriteRune(r)
			inWord = true
		}
	}
	if quote != 0 || escaped {
		return nil, errors.New("a quote is not closed")
	}
	if inWord {
		words = append(words, word.String())
	}
	return words, nil
}
