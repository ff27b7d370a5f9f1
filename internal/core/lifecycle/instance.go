package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// LiveInstance returns the instance; nil if it does not exist or is final.
func LiveInstance(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID) *autoscaling.Instance {
	i := tx.Instance(group, id)
	if i == nil || i.State.Final() {
		return nil
	}
	return i
}

// PutInstance puts a copy, so that i stays the caller's own.
func PutInstance(tx *fsm.Tx, i *autoscaling.Instance) {
	c := *i
	tx.PutInstance(&c)
}

// InstanceEvent returns an event about the instance in its current state.
func InstanceEvent(tx *fsm.Tx, i *autoscaling.Instance, t autoscaling.EventType, message note.Note) autoscaling.Event {
	e := autoscaling.Event{Type: t, Group: i.Group, Instance: i.ID, Activity: assess.ActivityOf(i), State: i.State, Message: message}
	if g := tx.Group(i.Group); g != nil {
		e.Namespace, e.GroupID = g.Namespace, g.ID
	}
	return e
}

// EmitInstanceEvent emits an event about a step of the instance. g is the instance's
// group, nil if it is gone.
func EmitInstanceEvent(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance, t autoscaling.EventType,
	step autoscaling.Step, message note.Note) {
	e := autoscaling.Event{
		Type: t, Group: i.Group, Instance: i.ID, Activity: assess.ActivityOf(i), State: i.State, Step: step, Message: message,
	}
	if g != nil {
		e.Namespace, e.GroupID = g.Namespace, g.ID
	}
	tx.Emit(e)
}

// An instance's timeline has at most maxTimeline entries. It keeps the first
// keptTimeline, the one of entering service first, and the newest.
const (
	maxTimeline  = 48
	keptTimeline = 8
)

// AddTimelineEntry adds an entry to the instance's timeline.
func AddTimelineEntry(tx *fsm.Tx, i *autoscaling.Instance, step autoscaling.Step, message note.Note) {
	if i.Timeline.Len() >= maxTimeline {
		line, drop := i.Timeline.Entries(), keptTimeline
		if slices.IndexFunc(line, assess.EntersService) == drop {
			drop++ // the instance's age counts from that entry
		}
		i.Timeline = autoscaling.NewTimeline(slices.Delete(line, drop, drop+1)...)
	}
	i.Timeline = i.Timeline.With(autoscaling.TimelineEntry{State: i.State, Step: step, Time: tx.Now(), Message: message})
}
