package reports

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// RecordSetException notes what a list or pool did not do for an instance that is not held up by it. The note goes on
// the timeline and the running activity, once however often the write is repeated.
func RecordSetException(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID, step autoscaling.Step, message note.Note) {
	i := lifecycle.LiveInstance(tx, group, id)
	if i == nil {
		return
	}
	for e := range i.Timeline.All() {
		if e.Message == message {
			return
		}
	}
	c := *i
	lifecycle.AddTimelineEntry(tx, &c, step, message)
	lifecycle.NoteOnActivity(tx, assess.ActivityOf(&c), message)
	lifecycle.PutInstance(tx, &c)
}
