package assess

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// FirstServed returns when the instance first entered service, if it has.
func FirstServed(line autoscaling.Timeline) (at autoscaling.Time, ok bool) {
	for e := range line.All() {
		if EntersService(e) {
			return e.Time, true
		}
	}
	return 0, false
}

// ServedAt returns when the instance first entered service; 0: it has not.
func ServedAt(i *autoscaling.Instance) autoscaling.Time {
	if at, ok := FirstServed(i.Timeline); ok {
		return at
	}
	if i.Served {
		return i.CreateTime // the timeline of an older record may lack the entry
	}
	return 0
}

// EntersService reports whether the entry is one with which an instance entered service.
func EntersService(e autoscaling.TimelineEntry) bool {
	return e.State == autoscaling.InService && e.Step == autoscaling.StepNone
}

// LeftAt returns when the instance began to leave.
func LeftAt(i *autoscaling.Instance) autoscaling.Time {
	for e := range i.Timeline.All() {
		if e.Step == autoscaling.StepNone && (e.State.LeavingForGood() || e.State == autoscaling.Detaching || e.State.Final()) {
			return e.Time
		}
	}
	return i.StateTime
}

// HasTimelineMessage reports whether an entry of the instance's timeline has the message.
func HasTimelineMessage(i *autoscaling.Instance, message note.Note) bool {
	return slices.ContainsFunc(i.Timeline.Entries(), func(e autoscaling.TimelineEntry) bool { return e.Message == message })
}

// CountsKills reports whether the timeline entry counts the kills of an instance's processes, at its limit or by its host.
func CountsKills(e autoscaling.TimelineEntry) bool {
	return e.Message.SameCode(note.KilledAtLimit(0, "")) || e.Message.SameCode(note.KilledByHost("", ""))
}
