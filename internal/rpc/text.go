package rpc

import (
	"errors"
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/text"
	"github.com/asctl/as/internal/rpc/convert"
)

// multiline are the fields of requests that may have several lines; all others must be
// one line, as package text defines it. For a map it applies to the values.
var multiline = map[protoreflect.FullName]bool{
	"autoscaling.v1.Configuration.command":   true,
	"autoscaling.v1.Configuration.args":      true,
	"autoscaling.v1.Configuration.env":       true,
	"autoscaling.v1.Configuration.user_data": true,
	"autoscaling.v1.LifecycleHook.metadata":  true,
	"autoscaling.v1.Mail.ca_cert":            true,
	"autoscaling.v1.Metric.query":            true,
	"google.protobuf.Value.string_value":     true, // in provider_config

	"autoscaling.v1.Metric.formula":                true,
	"autoscaling.v1.Metric.Input.query":            true,
	"autoscaling.v1.QueryMetricsRequest.formula":   true,
	"autoscaling.v1.SqlSource.query":               true,
	"autoscaling.v1.HttpJsonSource.jq":             true,
	"autoscaling.v1.TestMetricSourceRequest.query": true,

	"autoscaling.v1.Configuration.dialect_fields": true,
	"autoscaling.v1.Group.dialect_fields":         true,
	"autoscaling.v1.Rule.dialect_fields":          true,
	"autoscaling.v1.AlarmTask.dialect_fields":     true,
	"autoscaling.v1.ScheduledTask.dialect_fields": true,
	"autoscaling.v1.LifecycleHook.dialect_fields": true,
	"autoscaling.v1.RunJobRequest.command":        true,
	"autoscaling.v1.JobSpec.command":              true,
	"autoscaling.v1.JobSpec.env":                  true,
	"autoscaling.v1.BackupPolicy.dump":            true,
	"autoscaling.v1.BusyCheck.command":            true,
	"autoscaling.v1.BackupPolicy.restore":         true,
	"autoscaling.v1.ExecInstanceRequest.command":  true,
}

const fileContent = "autoscaling.v1.File.content"

// isVerbatim reports whether a field is for the user's own programs, and reaches them byte for byte.
func isVerbatim(f protoreflect.FieldDescriptor) bool {
	isReadByNodes := f.Name() == "query" || f.Name() == "jq" || f.Name() == "ca_cert"
	isProgramText := multiline[f.FullName()] && !isReadByNodes
	isUserLabel := f.Name() == "labels" && f.ContainingMessage().Name() != "Host"
	return isProgramText || isUserLabel
}

// checkTexts refuses a request with a string that is not text, and names its field.
func checkTexts(m proto.Message) error {
	if path, problem := badText(m.ProtoReflect()); problem != nil {
		return autoscaling.FieldErrorf(withinResource(m.ProtoReflect().Descriptor(), path), "%s", problem)
	}
	return nil
}

func checkText(f protoreflect.FieldDescriptor, s string) error {
	switch {
	case text.Plain(s) && len(s) <= text.MaxLine:
		return nil
	case f.FullName() == fileContent:
		return text.CheckFile(s)
	case isVerbatim(f):
		return text.CheckVerbatim(s)
	case multiline[f.FullName()]:
		return text.CheckLines(s)
	case f.Name() == "cron" && strings.Contains(s, "\t"):
		return checkText(f, convert.Cron(s))
	case strings.HasSuffix(s, "\n") && text.CheckLine(strings.TrimRight(s, "\r\n")) == nil:
		return errors.New("must not end with a line break; in YAML, begin a block with |- or >-")
	}
	return text.CheckLine(s)
}

// badText returns the path and the problem of the first string that is not text. Fields come in
// the order of their declaration and maps in that of their keys, so that a request always gets the
// same error.
func badText(m protoreflect.Message) (path string, problem error) {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		if !m.Has(f) {
			continue
		}
		switch v := m.Get(f); {
		case f.IsMap():
			path, problem = badTextInMap(f, v.Map())
		case f.IsList():
			for i := 0; problem == nil && i < v.List().Len(); i++ {
				if path, problem = badTextIn(f, f, v.List().Get(i)); problem != nil {
					path = fmt.Sprintf("[%d]%s", i, path)
				}
			}
		default:
			path, problem = badTextIn(f, f, v)
		}
		if problem != nil {
			return string(f.Name()) + path, problem
		}
	}
	return "", nil
}

// badTextInMap is badText for the keys and values of a map.
func badTextInMap(f protoreflect.FieldDescriptor, m protoreflect.Map) (path string, problem error) {
	first := ""
	m.Range(func(k protoreflect.MapKey, v protoreflect.Value) bool {
		key := k.String()
		if problem != nil && key > first {
			return true
		}
		if f.MapKey().Kind() == protoreflect.StringKind {
			if bad := checkText(f.MapKey(), key); bad != nil {
				first, path, problem = key, ": key", bad
				return true
			}
		}
		if inner, bad := badTextIn(f.MapValue(), f, v); bad != nil {
			first, path, problem = key, "["+key+"]"+inner, bad
		}
		return true
	})
	return path, problem
}

// badTextIn is badText for one value of the kind of f. It belongs to the field named.
func badTextIn(f, named protoreflect.FieldDescriptor, v protoreflect.Value) (path string, problem error) {
	switch f.Kind() {
	case protoreflect.StringKind:
		return "", checkText(named, v.String())
	case protoreflect.MessageKind, protoreflect.GroupKind:
		if path, problem = badText(v.Message()); problem != nil {
			return "." + path, problem
		}
	}
	return "", nil
}

// Marshal encodes a message of ours. The strings of the state are text; others, such
// as a provider's words, may not be, and are repaired if the message cannot be
// encoded.
func Marshal(m proto.Message) ([]byte, error) {
	data, err := proto.Marshal(m)
	if err == nil {
		return data, nil
	}
	return proto.Marshal(Repaired(m))
}

// Repaired returns a copy of a message in which every string is text.
func Repaired(m proto.Message) proto.Message {
	m = proto.CloneOf(m)
	repairMessage(m.ProtoReflect())
	return m
}

// repairMessage makes the strings of a message text.
func repairMessage(m protoreflect.Message) {
	repaired := func(f protoreflect.FieldDescriptor, v protoreflect.Value) (protoreflect.Value, bool) {
		switch f.Kind() {
		case protoreflect.StringKind:
			return protoreflect.ValueOfString(text.Lines(v.String())), text.CheckLines(v.String()) != nil
		case protoreflect.MessageKind, protoreflect.GroupKind:
			repairMessage(v.Message())
		}
		return v, false
	}
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch {
		case f.IsMap():
			v.Map().Range(func(k protoreflect.MapKey, value protoreflect.Value) bool {
				value, changed := repaired(f.MapValue(), value)
				key := k
				if f.MapKey().Kind() == protoreflect.StringKind {
					key = protoreflect.ValueOfString(text.Line(k.String())).MapKey()
				}
				if changed || key.String() != k.String() {
					v.Map().Clear(k)
					v.Map().Set(key, value)
				}
				return true
			})
		case f.IsList():
			for i := range v.List().Len() {
				if again, changed := repaired(f, v.List().Get(i)); changed {
					v.List().Set(i, again)
				}
			}
		default:
			if again, changed := repaired(f, v); changed {
				m.Set(f, again)
			}
		}
		return true
	})
}
