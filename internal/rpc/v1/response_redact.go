package v1

import (
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/asctl/as/internal/redact"
)

// proseFields are the names of the fields in which AS tells what has happened. They may quote a specification.
var proseFields = map[protoreflect.Name]bool{
	"message": true, "cause": true, "description": true, "error": true, "last_error": true, "notes": true, "why": true,
	"reason": true, "status_reason": true, "state_reason": true, "wait_reason": true,
	"failure": true, "job_failure": true, "obstacle": true, "watch_warning": true,
}

// redactResponse hides declared credentials in the prose of any response. Specifications keep their values.
func (a *api) redactResponse(namespace string, response proto.Message) proto.Message {
	if namespace == "" {
		return response
	}
	search := proseWalk{redactor: redact.New(a.node.View().Reader, a.keys.Open)}
	search.message(namespace, response.ProtoReflect())
	if !search.hasFound {
		return response
	}
	shown := proto.Clone(response) // a cache may have the original
	change := proseWalk{redactor: search.redactor, writes: true}
	change.message(namespace, shown.ProtoReflect())
	return shown
}

// proseWalk looks for credentials in the proseFields of a message, and hides them if it writes.
type proseWalk struct {
	redactor         *redact.Redactor
	writes, hasFound bool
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
	for field, value := range m.Range {
		switch {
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
	isProse := field.Kind() == protoreflect.StringKind && proseFields[field.Name()] && strings.Contains(v.String(), " ")
	if !isProse {
		return v, false
	}
	shown := w.redactor.Text(namespace, v.String())
	w.hasFound = w.hasFound || shown != v.String()
	return protoreflect.ValueOfString(shown), w.writes
}
