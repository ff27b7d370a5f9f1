package control

import (
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// FieldChange is a field that an update has changed. From and To are empty if the field can hold a secret.
type FieldChange struct{ Path, From, To string }

// ConfigurationAt is a configuration with one of its versions. Operations.Compare gets the two as one record.
type ConfigurationAt struct {
	Configuration *autoscaling.Configuration
	Version       *autoscaling.ConfigurationVersion
}

// maxEventFields bounds the fields that one event names.
const maxEventFields = 40

// withFields adds the fields in which two records differ to the message and the details of an update's event.
func (o Operations) withFields(e autoscaling.Event, was, is any) autoscaling.Event {
	if o.Compare == nil {
		return e
	}
	changes := o.Compare(was, is)
	if len(changes) == 0 {
		return e
	}
	values := []any{e.Message}
	var paths, pairs []string
	for _, c := range changes[:min(len(changes), maxEventFields)] {
		paths = append(paths, c.Path)
		if c.From == "" {
			values = append(values, c.Path)
			continue
		}
		values = append(values, note.FieldChanged(c.Path, c.From, c.To))
		pairs = append(pairs, "from."+c.Path, c.From, "to."+c.Path, c.To)
	}
	if more := len(changes) - maxEventFields; more > 0 {
		values = append(values, note.MoreFields(more))
	}
	e.Message = note.WithFields(values...)
	e.Details = autoscaling.NewDetails(append(pairs, "fields", strings.Join(paths, ","))...)
	return e
}

// byCaller makes the message of an event of the type KIND_UPDATED say who updated its subject.
func byCaller(tx *fsm.Tx, e autoscaling.Event) autoscaling.Event {
	kind := strings.ToLower(strings.ReplaceAll(strings.TrimSuffix(string(e.Type), "_UPDATED"), "_", " "))
	e.Message = note.ResourceUpdated(Caller{Principal: tx.Principal}.name(), kind, e.Subject, e.Message)
	return e
}
