package control

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// MaxBatch is how many instances or machines one request may attach, detach, remove, or
// move into or out of standby.
const MaxBatch = 100

// batch gathers what is wrong with the items of a request. A batch is accepted or
// refused as a whole; a refusal names each item that is in the way.
type batch struct {
	field string // of the request
	all   []autoscaling.Violation
}

// refuse records why the item is refused.
func (b *batch) refuse(n int, reason autoscaling.Reason, message note.Note) {
	b.all = append(b.all, autoscaling.Violation{
		Field: fmt.Sprintf("%s[%d]", b.field, n), Reason: reason, Message: message,
	})
}

// refusal returns the refusal of the whole batch; nil: no item was refused.
func (b *batch) refusal() *refusal {
	if len(b.all) == 0 {
		return nil
	}
	return &refusal{reason: b.all[0].Reason, message: b.message(), violations: b.all}
}

func (b *batch) message() note.Note {
	if more := len(b.all) - 1; more > 0 {
		return note.SeveralRefused(b.all[0].Message, more)
	}
	return b.all[0].Message
}

// err returns the refusal as an error that is not recorded; nil: no item was refused.
func (b *batch) err() *autoscaling.Error {
	if len(b.all) == 0 {
		return nil
	}
	err := autoscaling.Refusal(b.all[0].Reason, b.message())
	err.Violations = b.all
	if err.Reason == autoscaling.InvalidArgument {
		err.Field = b.all[0].Field
	}
	return err
}

// checkStates refuses instances that are in none of the states.
func checkStates(instances []*autoscaling.Instance, states ...autoscaling.InstanceState) *refusal {
	b := batch{field: "instances"}
	for n, i := range instances {
		if !slices.Contains(states, i.State) {
			b.refuse(n, autoscaling.WrongState, describeWrongState(i))
		}
	}
	return b.refusal()
}

// checkStaying refuses instances that have left or are leaving.
func checkStaying(instances []*autoscaling.Instance) *refusal {
	b := batch{field: "instances"}
	for n, i := range instances {
		if !assess.IsStaying(i) {
			b.refuse(n, autoscaling.WrongState, describeWrongState(i))
		}
	}
	return b.refusal()
}

// firstRefusal returns the first refusal of the checks; nil: there is none.
func firstRefusal(checks ...func() *refusal) *refusal {
	for _, check := range checks {
		if r := check(); r != nil {
			return r
		}
	}
	return nil
}

// findNamedInstances looks up the instances that a request names, in its order. It
// refuses more than most.
func findNamedInstances(tx *fsm.Tx, g *autoscaling.Group, ids []string, most int) ([]*autoscaling.Instance, error) {
	if err := checkNumber("instances", "instance", len(ids), most); err != nil {
		return nil, err
	}
	b := batch{field: "instances"}
	seen := map[autoscaling.InstanceID]bool{}
	found := make([]*autoscaling.Instance, len(ids))
	missing := ""
	for n, id := range ids {
		i := tx.Instance(g.UID, instanceID(id))
		switch {
		case i == nil:
			resource := autoscaling.InstanceResource(g.Namespace, g.ID, autoscaling.InstanceID(id))
			b.refuse(n, autoscaling.NotFound, note.NotFound(resource))
			missing = cmp.Or(missing, resource)
		case seen[i.ID]:
			b.refuse(n, autoscaling.InvalidArgument, note.NamedTwice(i.ID))
		default:
			seen[i.ID] = true
			found[n] = i
		}
	}
	if err := b.err(); err != nil {
		if err.Reason == autoscaling.NotFound {
			err.Resource = missing
		}
		return nil, err
	}
	return found, nil
}

// checkNumber refuses a request that names nothing or too much.
func checkNumber(field, what string, n, most int) error {
	switch {
	case n == 0:
		return autoscaling.FieldErrorf(field, "at least one %s is required", what)
	case n > most:
		return autoscaling.FieldErrorf(field, "%d are named, at most %d are allowed", n, most)
	}
	return nil
}
