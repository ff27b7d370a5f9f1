package lifecycle

import (
	"cmp"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// LeavingFor returns the time since the instance became unhealthy or its removal began, whichever was first, or 0.
func LeavingFor(r fsm.Reader, id autoscaling.InstanceID, now autoscaling.Time) time.Duration {
	i := r.FindInstance(id)
	if i == nil {
		return 0
	}
	since := cmp.Or(i.UnhealthySince(), now)
	if removal := r.Activity(i.Leaving); removal != nil {
		since = min(since, removal.StartTime, i.StateTime) // a forced removal replaces the activity
	}
	return max(0, now.Sub(since))
}
