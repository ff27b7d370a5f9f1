package upkeep

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// ProtectionDue reports whether ExpireProtection has something to write. Otherwise it returns when to check again; 0:
// when something changes.
func ProtectionDue(i *autoscaling.Instance, now autoscaling.Time) (due bool, wake autoscaling.Time) {
	at := i.NextProtectionExpiry()
	switch {
	case at == 0 || !assess.IsStaying(i):
		return false, 0
	case now < at:
		return false, at
	}
	return true, 0
}

// ExpireProtection ends the protections of the instance whose time is over. The next pass continues a scale-in or a
// drain that waited for that.
//
// A worker may let its own protection expire after every job, so that is an event only if something waited for it.
func ExpireProtection(tx *fsm.Tx, group autoscaling.UID, id autoscaling.InstanceID) {
	g, was := tx.Group(group), lifecycle.LiveInstance(tx, group, id)
	if g == nil || was == nil {
		return
	}
	i, message := *was, note.Note("")
	if !i.ExpireProtections(tx.Now()) {
		return
	}
	ofOthers := was.IsProtectedByOthers() && !i.IsProtectedByOthers()
	switch {
	case !i.Protected && (isAwaited(tx.Reader, g, &i) || ofOthers && i.AllowProtectionEvent(tx.Now())):
		message = note.ProtectionExpired(was.ProtectionEnd())
	case i.Protected && ofOthers && i.AllowProtectionEvent(tx.Now()):
		message = note.ProtectionExpired(was.ProtectedUntil, i.ProtectionEnd())
	}
	tx.PutInstance(&i)
	if message != "" {
		tx.Emit(lifecycle.InstanceEvent(tx, &i, autoscaling.EventInstanceProtection, message))
	}
}

// isAwaited reports whether a scale-in or a drain waits for the instance.
func isAwaited(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) bool {
	h := r.Host(i.Provider, i.Host)
	return h != nil && h.Drain != nil || assess.HasCondition(g, autoscaling.ConditionAboveDesired)
}
