package upkeep

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/hostplan"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// StuckHost is a rented host that stays only because an instance on it cannot move.
type StuckHost struct {
	ID  string
	Why note.Note
}

// StuckHosts returns the hosts that the host group would give back if all instances could move. It asks the real
// decision, without a forecast.
func StuckHosts(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) []StuckHost {
	c := takeCensus(r, g, now, nil)
	var found []StuckHost
	for _, h := range c.pinned {
		if h.Kind == hostplan.Bought && h.Keeper != "" {
			found = append(found, StuckHost{ID: h.ID, Why: h.Keeper})
			h.Keeper = ""
		}
	}
	if len(found) == 0 {
		return nil
	}
	verdicts := hostplan.Decide(c.Input).Verdicts
	return slices.DeleteFunc(found, func(h StuckHost) bool { return verdicts[h.ID].NeedlessSince == 0 })
}
