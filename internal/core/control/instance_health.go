package control

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// SetInstanceHealthRequest reports an instance as healthy or unhealthy.
type SetInstanceHealthRequest struct {
	Caller
	Group    GroupName
	Instance string // id or uid
	Health   autoscaling.Health
	// RespectGracePeriod ignores a report of UNHEALTHY during the grace period.
	RespectGracePeriod bool
}

// SetInstanceHealth marks the instance, which must be in service. The next pass over
// the group replaces an unhealthy one.
func (o Operations) SetInstanceHealth(tx *fsm.Tx, req SetInstanceHealthRequest) (*autoscaling.Instance, error) {
	g, err := changeableGroup(tx, req.Group)
	if err != nil {
		return nil, err
	}
	if req.Health != autoscaling.HealthHealthy && req.Health != autoscaling.HealthUnhealthy {
		return nil, autoscaling.FieldErrorf("health", "must be HEALTHY or UNHEALTHY")
	}
	i := tx.Instance(g.UID, instanceID(req.Instance))
	if i == nil {
		return nil, notFound(autoscaling.InstanceResource(g.Namespace, g.ID, autoscaling.InstanceID(req.Instance)))
	}
	if i.State != autoscaling.InService {
		return nil, wrongState(g, i)
	}
	unhealthy := req.Health == autoscaling.HealthUnhealthy
	if i.Health == req.Health && (!unhealthy || i.UnhealthySource() == autoscaling.SourceReport) ||
		unhealthy && req.RespectGracePeriod && tx.Now() < i.GraceUntil {
		return i, nil
	}
	message := note.ReportedHealthy(req.name())
	if unhealthy {
		message = note.ReportedUnhealthy(req.name())
	}
	i = tx.ChangeInstance(g.UID, i.ID, func(i *autoscaling.Instance) bool {
		i.Health = req.Health
		i.ClearUnhealthy()
		if unhealthy {
			i.SetUnhealthy(autoscaling.SourceReport, message, tx.Now())
		}
		return true
	})
	tx.Emit(lifecycle.InstanceEvent(tx, i, autoscaling.EventInstanceHealth, message))
	if !unhealthy {
		// Checks that pass again keep no instance: one that is healthy and unhealthy in turns would
		// never be replaced.
		lifecycle.KeepReplaced(tx, i)
	}
	return i, nil
}
