package control

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// SetAutopilotRequest has the settings that are to change; nil: it stays.
type SetAutopilotRequest struct {
	StabilizationTime, RemoveDeadAfter *time.Duration
}

// minDeadTime is the shortest time after which a node may be removed for being away. A
// host may need that long to start again.
const minDeadTime = time.Minute

// SetAutopilot changes what the leader decides about nodes by itself.
func SetAutopilot(tx *fsm.Tx, req SetAutopilotRequest) (autoscaling.Autopilot, error) {
	c := *tx.Cluster()
	settings := c.GetAutopilot()
	if req.StabilizationTime != nil {
		settings.StabilizationTime = *req.StabilizationTime
	}
	if after := req.RemoveDeadAfter; after != nil {
		if *after != 0 && *after < minDeadTime {
			return settings, autoscaling.FieldErrorf("remove_dead_after", "must be 0 or at least %s", minDeadTime)
		}
		settings.RemoveDeadAfter = *after
	}
	c.Autopilot = &settings
	tx.PutCluster(&c)
	return settings, nil
}
