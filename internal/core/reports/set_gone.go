package reports

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// SetGone says that a pool or an access list no longer exists, and which instances of
// one group wait to be taken out of it.
type SetGone struct {
	Group     autoscaling.UID
	Pool      bool // else an access list
	Provider  string
	Name      string
	Instances []autoscaling.InstanceID
	Message   note.Note // the provider's
}

// RecordSetGone lets the instances go on as if they had been taken out of the pool or
// list, and notes on their activities that they were not.
func RecordSetGone(tx *fsm.Tx, r SetGone) {
	gone := note.ListGone
	if r.Pool {
		gone = note.PoolGone
	}
	for _, id := range r.Instances {
		if i := lifecycle.LiveInstance(tx, r.Group, id); i != nil {
			lifecycle.NoteOnActivity(tx, assess.ActivityOf(i), gone(r.Provider, r.Name, r.Message))
		}
	}
	if r.Pool {
		RecordTargets(tx, Targets{Group: r.Group, Provider: r.Provider, Pool: r.Name, Removed: r.Instances})
		return
	}
	RecordAccess(tx, Access{Group: r.Group, Provider: r.Provider, List: r.Name, Removed: r.Instances})
}
