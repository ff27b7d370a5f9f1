package plan

import (
	"fmt"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// trialService is how long a caller has to ask its worker, once that is in service.
const trialService = 30 * time.Second

// trialObjection keeps the rules from taking back the one worker that a caller has asked for, as apply does to try it. Its
// launch may outlast the rules' windows. A replacement is not held, so a worker that keeps failing still goes.
func trialObjection(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) note.Note {
	if g.BusyCheck == nil || g.Desired != 1 {
		return ""
	}
	for i := range r.Instances(g.UID) {
		a := r.Activity(i.Activity)
		isRequested := a != nil && a.Kind == autoscaling.ScaleOut && a.Trigger.Kind == autoscaling.TriggerManual
		entry, _ := assess.FirstServed(i.Timeline)
		isStarting := !i.Served || now < entry.Add(trialService)
		if i.Counted() && isRequested && isStarting {
			return note.Text(fmt.Sprintf("worker %s was requested, and is starting", i.ID))
		}
	}
	return ""
}
