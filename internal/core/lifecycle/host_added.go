package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// HostRemovalDue reports whether FinishHostRemoval has something to write. A held state may not know all machines.
func HostRemovalDue(r fsm.Reader, h *autoscaling.Host) bool {
	if h == nil || !h.IsBeingRemoved() || r.Hold() != nil {
		return false
	}
	taken, _ := r.HostUse("", h.Provider, h.ID)
	return taken.Instances == 0 && len(VolumesKeeping(r, h)) == 0
}

// FinishHostRemoval deletes a host that is being removed, if it is empty.
func FinishHostRemoval(tx *fsm.Tx, provider, id string) {
	if h := tx.Host(provider, id); HostRemovalDue(tx.Reader, h) {
		releaseForcedOut(tx, h)
		tx.DeleteHost(provider, id)
		EmitHost(tx, h, note.HostRemoved(id))
	}
}
