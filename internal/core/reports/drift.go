package reports

import (
	"fmt"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// Drift says that a pool or an access list was not as the service had written it, and
// has been repaired.
type Drift struct {
	Group    autoscaling.UID // that the pool or list belongs to; 0: several groups use it
	Pool     bool            // else an access list
	Provider string
	Name     string
	// Missing and Extra are the entries or targets that it lacked, and had too much.
	Missing, Extra []string
}

// RecordDrift records an event.
func RecordDrift(tx *fsm.Tx, r Drift) {
	repaired := note.ListRepaired
	if r.Pool {
		repaired = note.PoolRepaired
	}
	subject := r.Provider + "/" + r.Name
	e := autoscaling.Event{Type: autoscaling.EventDriftRepaired, Subject: subject}
	if g := tx.Group(r.Group); g != nil {
		e = assess.GroupEvent(g, autoscaling.EventDriftRepaired, subject, "")
	}
	e.Message = repaired(subject, someOf(r.Missing), someOf(r.Extra))
	tx.Emit(e)
}

// someOf names the first elements.
func someOf(all []string) string {
	const most = 5
	all = slices.Compact(slices.Sorted(slices.Values(all)))
	if len(all) <= most {
		return strings.Join(all, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(all[:most], ", "), len(all)-most)
}
