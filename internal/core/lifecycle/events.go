package lifecycle

import (
	"strconv"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// GroupEvent returns an event about the group. subject is what it is about in the
// group: a rule, a hook, a condition.
func GroupEvent(g *autoscaling.Group, t autoscaling.EventType, subject string, message note.Note) autoscaling.Event {
	return autoscaling.Event{Type: t, Namespace: g.Namespace, GroupID: g.ID, Group: g.UID, Subject: subject, Message: message}
}

func decimal(n int32) string { return strconv.Itoa(int(n)) }

// EmitHost emits the event of a change of a host.
func EmitHost(tx *fsm.Tx, h *autoscaling.Host, message note.Note) {
	tx.Emit(HostEvent(h, message))
}

// HostEvent returns the event of a change of a host.
func HostEvent(h *autoscaling.Host, message note.Note) autoscaling.Event {
	return autoscaling.Event{Type: autoscaling.EventHostChanged, Subject: h.Provider + "/" + h.ID, Message: message}
}
