package v1

import (
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/asctl/as/internal/core/redact"
	"github.com/asctl/as/internal/rpc"
)

// proseFields are the names of the fields in which AS tells what has happened. They may quote a specification.
var proseFields = map[protoreflect.Name]bool{
	"message": true, "cause": true, "description": true, "error": true, "last_error": true, "notes": true, "why": true,
	"reason": true, "status_reason": true, "state_reason": true, "wait_reason": true,
	"failure": true, "job_failure": true, "obstacle": true, "watch_warning": true,
}

// commandFields are the names of the fields with commands. Docker's provider_config has that of the health check.
var commandFields = map[protoreflect.Name]bool{
	"command": true, "args": true, "dump": true, "restore": true, "provider_config": true,
}

// redactResponse hides declared credentials in the prose of any response, and in commands from callers who may not edit.
func (a *api) redactResponse(call *rpc.Call, response proto.Message) proto.Message {
	namespace := call.Namespace()
	if namespace == "" {
		return response
	}
	search := proseWalk{call: call, redactor: redact.New(a.node.View().Reader, a.keys.Open)}
	search.message(namespace, response.ProtoReflect())
	if !search.hasFound {
		return response
	}
	shown := proto.Clone(response) // a cache may have the original
	change := proseWalk{call: call, redactor: search.redactor, writes: true}
	change.message(namespace, shown.ProtoReflect())
	return shown
}

// proseWalk looks for credentials in the proseFields and commandFields of a message, and hides them if it writes.
type proseWalk struct {
	call             *rpc.Call
	redactor         *redact.Redactor
	writes, hasFound bool
	inCommand        bool // all strings are hidden
}

func (w *proseWalk) message(namespace string, m protoreflect.Message) {
	const all = "-"
	if row, isNamed := m.Interface().(interface{ GetName() string }); isNamed && namespace == all {
		namespace, _, _ = strings.Cut(strings.TrimPrefix(row.GetName(), "namespaces/"), "/")
	}
	if namespace == all || w.redactor.Hides(namespace) {
		w.fields(namespace, m)
	}
}

func (w *proseWalk) fields(namespace string, m protoreflect.Message) {
	isInside := w.inCommand
	defer func() { w.inCommand = isInside }()
	for field, value := range m.Range {
		w.inCommand = isInside || commandFields[field.Name()] && !w.call.EditsIn(namespace)
		switch {
		case field.IsMap() && w.inCommand: // of a Struct, whose values are messages
			for _, entry := range value.Map().Range {
				w.value(namespace, field.MapValue(), entry)
			}
		case field.IsMap():
		case field.IsList():
			for n := range value.List().Len() {
				if shown, replaces := w.value(namespace, field, value.List().Get(n)); replaces {
					value.List().Set(n, shown)
				}
			}
		default:
			if shown, replaces := w.value(namespace, field, value); replaces {
				m.Set(field, shown)
			}
		}
	}
}

// value spares a text of one word, which is a code for programs.
func (w *proseWalk) value(namespace string, field protoreflect.FieldDescriptor, v protoreflect.Value,
) (_ protoreflect.Value, replaces bool) {
	if field.Message() != nil {
		w.message(namespace, v.Message())
	}
	if field.Kind() != protoreflect.StringKind {
		return v, false
	}
	isProse := proseFields[field.Name()] && strings.Contains(v.String(), " ")
	if !isProse && !w.inCommand {
		return v, false
	}
	shown := w.redactor.Text(namespace, v.String())
	w.hasFound = w.hasFound || shown != v.String()
	return protoreflect.ValueOfString(shown), w.writes
}
