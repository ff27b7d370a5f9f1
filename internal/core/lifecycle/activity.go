package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// OpenActivity puts a new running activity of the group; see BeginActivity. It returns the
// caller's own copy.
func OpenActivity(tx *fsm.Tx, g *autoscaling.Group, a autoscaling.Activity) *autoscaling.Activity {
	begun := BeginActivity(tx, g, a)
	PutActivity(tx, begun)
	return begun
}

// BeginActivity emits ACTIVITY_STARTED for a new activity of the group, which the caller
// must put or end in the same function. The caller fills in Kind, Trigger, Cause, From, To
// and Cooldown; BeginActivity adds the number, the start, and the group's balancers and
// access lists as they are.
func BeginActivity(tx *fsm.Tx, g *autoscaling.Group, a autoscaling.Activity) *autoscaling.Activity {
	a.ID = tx.NewActivityID()
	a.Namespace, a.GroupID, a.Group = g.Namespace, g.ID, g.UID
	a.Status = autoscaling.ActivityInProgress
	a.StartTime = tx.Now()
	a.Balancers, a.AccessLists = autoscaling.WithoutRouting(g.Balancers), g.AccessLists
	e := assess.GroupEvent(g, autoscaling.EventActivityStarted, "", a.Cause)
	e.Activity = a.ID
	e.Details = autoscaling.NewDetails("kind", string(a.Kind), "from", decimal(a.From), "to", decimal(a.To),
		"trigger", string(a.Trigger.Kind), "rule", a.Trigger.Rule)
	tx.Emit(e)
	return &a
}

// PutActivity puts a copy, so that a stays the caller's own.
func PutActivity(tx *fsm.Tx, a *autoscaling.Activity) {
	c := *a
	tx.PutActivity(&c)
}

// changeRunningActivity changes an activity, usually its counts, unless it has ended.
func changeRunningActivity(tx *fsm.Tx, id autoscaling.ActivityID, change func(*autoscaling.Activity)) {
	tx.ChangeActivity(id, func(a *autoscaling.Activity) bool {
		if a.Status != autoscaling.ActivityInProgress {
			return false
		}
		change(a)
		return true
	})
}

// AddNote adds a note about something unexpected to the caller's own copy of an activity. Equal
// notes are kept once.
func AddNote(a *autoscaling.Activity, n note.Note) {
	if !slices.Contains(a.Notes, n) {
		a.Notes = append(slices.Clone(a.Notes), n)
	}
}

// maxNotes bounds the notes that instances add to their activity.
const maxNotes = 20

// NoteOnActivity adds a note to a running activity that has less than 20.
func NoteOnActivity(tx *fsm.Tx, id autoscaling.ActivityID, n note.Note) {
	changeRunningActivity(tx, id, func(a *autoscaling.Activity) {
		if len(a.Notes) < maxNotes {
			AddNote(a, n)
		}
	})
}
