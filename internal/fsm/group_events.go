package fsm

import (
	"cmp"
	"fmt"
	"iter"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
)

// MaxGroupEvents is the number of events that each group keeps beside the log.
const MaxGroupEvents = 50

// groupEvent is a copy of an event, kept with its group. Busy groups can fill the shared event log within minutes, which
// would otherwise erase the history of a quiet group.
type groupEvent autoscaling.Event

var groupEvents = flat(
	func(st *state) *table[string, *groupEvent] { return &st.groupEvents },
	func(e *groupEvent) key { return key{a: e.GroupID, b: fmt.Sprintf("%s/%020d", e.Namespace, e.Index)} },
)

// keepWithGroup copies an event of a group, unless the record of an activity or of an instance has the same facts.
func (tx *Tx) keepWithGroup(e *autoscaling.Event) {
	isRecorded := e.Activity != 0 || e.Instance != "" || e.Type == autoscaling.EventTriggerFired
	if e.Group == "" || isRecorded {
		return
	}
	tx.put(kindGroupEvent, (*groupEvent)(e))
	if all := tx.groupEventsAt(name(e.GroupID, e.Namespace+"/")); len(all) > MaxGroupEvents {
		tx.delete(kindGroupEvent, groupEvents.key(all[0]))
	}
}

// deleteGroupEvents deletes the copies of a group, and leaves those of a later group with the same name.
func (tx *Tx) deleteGroupEvents(g *autoscaling.Group) {
	for _, e := range tx.groupEventsAt(prefix(g.ID)) {
		if e.Group == g.UID {
			tx.delete(kindGroupEvent, groupEvents.key(e))
		}
	}
}

func (r Reader) groupEventsAt(keyPrefix string) []*groupEvent {
	return slices.Collect(values(withPrefix(&r.st.groupEvents, r.st.mutable, keyPrefix)))
}

// EventsBefore returns the events below an index, the newest first. Those of the log are followed by the older ones
// that the groups with the id have kept, in any namespace.
func (r Reader) EventsBefore(index uint64, groupID string) iter.Seq[*autoscaling.Event] {
	return func(yield func(*autoscaling.Event) bool) {
		for i := min(index, r.LastEvent()+1); i > max(r.FirstEvent(), 1); i-- {
			if !yield(r.st.events.get(i - 1).get(eventCodec)) {
				return
			}
		}
		copies := r.groupEventsAt(name(groupID, ""))
		slices.SortFunc(copies, func(a, b *groupEvent) int { return cmp.Compare(b.Index, a.Index) })
		for _, e := range copies {
			if e.Index < min(index, r.FirstEvent()) && !yield((*autoscaling.Event)(e)) {
				return
			}
		}
	}
}
