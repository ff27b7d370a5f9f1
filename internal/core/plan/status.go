package plan

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// PoolStatus is a pool's status as the balancer reported it.
type PoolStatus struct {
	Key      SetKey
	Statuses []providers.TargetStatus
	Time     autoscaling.Time // of the reading
	// HasHealthCheck is whether the pool checks its targets. If it does, UNKNOWN means
	// that no check has ended yet. If not, UNKNOWN targets count as healthy.
	HasHealthCheck bool
	// Drains reports whether the target was written as draining before the status was
	// read. Until then new requests may arrive, even if none is open.
	Drains func(instance string) bool
	// Masker hides credentials in the reasons, which quote the path of the check. It may be nil.
	Masker *Masker
}

// Heard returns the facts that follow from the status: changes of health, and targets
// that are drained.
func (p *PoolStatus) Heard(v fsm.View) []Fact {
	var facts []Fact
	drained := map[autoscaling.InstanceID]bool{}
	for _, status := range p.Statuses {
		i := v.FindInstance(autoscaling.InstanceID(status.Instance))
		if i == nil || i.State.Final() {
			continue
		}
		for _, b := range i.Balancers {
			if b.Provider != p.Key.Provider || b.Pool != p.Key.Name {
				continue
			}
			switch b.State {
			case autoscaling.AttachmentActive:
				if f := p.opinion(v, i, b, status); f != nil {
					facts = append(facts, f)
				}
			case autoscaling.AttachmentDraining:
				if status.OpenRequests == 0 && !drained[i.ID] && p.Drains(status.Instance) {
					drained[i.ID] = true
					r := reports.Drained{Group: i.Group, Provider: p.Key.Provider, Pool: p.Key.Name, Instances: []autoscaling.InstanceID{i.ID}}
					facts = append(facts, func(tx *fsm.Tx) { reports.RecordDrained(tx, r) })
				}
			}
		}
	}
	return facts
}

func (p *PoolStatus) opinion(v fsm.View, i *autoscaling.Instance, b autoscaling.BalancerAttachment, status providers.TargetStatus) Fact {
	healthy := status.Health == providers.TargetHealthy
	switch {
	case status.Health == providers.TargetUnknown && p.HasHealthCheck:
		return nil // no check has ended yet
	case status.Health == providers.TargetUnknown:
		healthy = true // the pool has no health check
	}
	if !healthy && p.Masker != nil {
		status.Message = p.Masker.Text(i, status.Message)
	}
	r := reports.Health{
		Group: i.Group, Instance: i.ID, Provider: p.Key.Provider, Pool: p.Key.Name, Healthy: healthy, Message: note.Text(status.Message),
		Redirected: status.Redirected,
	}
	if !healthy && r.Message == "" {
		r.Message = note.PoolFindsUnhealthy(p.Key.Provider, p.Key.Name)
	}
	if !r.IsNews(i, b.Checked, b.Healthy, b.Redirected) && !r.Confirms(v.Reader, i, p.Time) {
		return nil
	}
	return func(tx *fsm.Tx) { reports.RecordTargetHealth(tx, r) }
}
