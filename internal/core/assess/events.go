package assess

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// GroupEvent returns an event about the group. subject is what it is about in the
// group: a rule, a hook, a condition.
func GroupEvent(g *autoscaling.Group, t autoscaling.EventType, subject string, message note.Note) autoscaling.Event {
	return autoscaling.Event{Type: t, Namespace: g.Namespace, GroupID: g.ID, Group: g.UID, Subject: subject, Message: message}
}

// HostEvent returns the event of a change of a host.
func HostEvent(h *autoscaling.Host, message note.Note) autoscaling.Event {
	return autoscaling.Event{Type: autoscaling.EventHostChanged, Subject: h.Provider + "/" + h.ID, Message: message}
}
