package main

import (
	"fmt"
	"regexp"
	"strings"
	"time"

	"buf.build/gen/go/bufbuild/protovalidate/protocolbuffers/go/buf/validate"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/sys/units"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// typeNames has the page's word for each kind of scalar and each well-known message.
var typeNames = map[string]string{
	"bool": "boolean", "int32": "integer", "double": "number", "string": "text", "enum": "enum",
	"google.protobuf.Duration": "duration", "google.protobuf.Timestamp": "time",
	"google.protobuf.Struct": "map", "google.protobuf.Value": "integer or text",
}

// typeOf returns the type of a field that has no fields below it.
func typeOf(field protoreflect.FieldDescriptor) (string, error) {
	if field.IsMap() {
		return "map", nil
	}
	kind := field.Kind().String()
	if field.Message() != nil {
		kind = string(field.Message().FullName())
	}
	name, known := typeNames[kind]
	switch {
	case !known:
		return "", fmt.Errorf("typeNames lacks %s", kind)
	case field.IsList():
		return "list of " + name + "s", nil
	}
	return name, nil
}

// ruleLimits returns the range that the rules of a field enforce, in the words of a comment, or "".
func ruleLimits(field protoreflect.FieldDescriptor) string {
	rules, _ := proto.GetExtension(field.Options(), validate.E_Field).(*validate.FieldRules)
	integer := rules.GetInt32()
	duration := rules.GetDuration()
	switch {
	case integer.HasLte():
		return fmt.Sprintf("%d to %d", integer.GetGte(), integer.GetLte())
	case integer.HasGte():
		return fmt.Sprintf("at least %d", integer.GetGte())
	case duration.HasLte():
		lowest := duration.GetGte().AsDuration()
		return fmt.Sprintf("%g to %g s", lowest.Seconds(), duration.GetLte().AsDuration().Seconds())
	case rules.GetString().HasMaxLen():
		return fmt.Sprintf("at most %d bytes", rules.GetString().GetMaxLen()) // the server counts bytes
	case rules.GetRepeated().HasMaxItems():
		return fmt.Sprintf("at most %d", rules.GetRepeated().GetMaxItems())
	case rules.GetMap().HasMaxPairs():
		return fmt.Sprintf("at most %d", rules.GetMap().GetMaxPairs())
	}
	return ""
}

// accepts reports whether the server accepts a value of an enum in the field.
func accepts(field protoreflect.FieldDescriptor, value protoreflect.EnumValueDescriptor) bool {
	switch field.Name() {
	case "event_types":
		return autoscaling.Notifiable(autoscaling.EventType(value.Name()))
	case "default_result":
		return value.Number() != 0 && value.Number() != pb.LifecycleHook_ROLLBACK.Number()
	}
	return value.Number() != 0
}

var (
	sharedUnit   = regexp.MustCompile(`^([\d.]+) to ([\d.]+) (\w+)`)
	spokenTime   = regexp.MustCompile(`([\d.]+) (ms|s|second|min|h|hour|days)\b`)
	unitSuffixes = map[string]string{"ms": "ms", "s": "s", "second": "s", "min": "m", "h": "h", "hour": "h", "days": "d"}
)

// respellDurations writes the durations of a comment as a manifest does: "0 to 86400 s" becomes "0s to 24h".
func respellDurations(text string) string {
	text = sharedUnit.ReplaceAllString(text, "$1 $3 to $2 $3")
	return spokenTime.ReplaceAllStringFunc(text, func(spoken string) string {
		number, unit, _ := strings.Cut(spoken, " ")
		d, err := units.ParseDuration(number + unitSuffixes[unit])
		switch {
		case err != nil:
			return spoken
		case d == 0:
			return "0s"
		case unit == "days":
			return number + "d"
		case d%time.Hour == 0:
			return fmt.Sprintf("%dh", d/time.Hour)
		case d%time.Minute == 0:
			return fmt.Sprintf("%dm", d/time.Minute)
		}
		return d.String()
	})
}

// literal matches a default that is a value, and the remark after it.
var literal = regexp.MustCompile("^[`\"]*([\\w.]+)[`\"]*($|[:,] .*)")

// markDefault marks the value in a default as code. "open" is no value.
func markDefault(text string) string {
	if text == "open" {
		return text
	}
	return literal.ReplaceAllString(text, "`$1`$2")
}
