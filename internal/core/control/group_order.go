package control

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// OrderRequest asks for an order: an override of a group's bounds or a pause that ends by itself, after Duration or at EndTime.
type OrderRequest struct {
	GroupRequest
	Duration *time.Duration
	EndTime  *autoscaling.Time
	Reason   string
}

// order returns the order that begins now.
func (req OrderRequest) order(now autoscaling.Time) (autoscaling.Order, error) {
	order := autoscaling.Order{Principal: req.Principal, Reason: req.Reason, StartTime: now}
	switch {
	case (req.Duration == nil) == (req.EndTime == nil):
		return order, autoscaling.FieldErrorf("duration", "or end_time is required, but not both")
	case req.EndTime != nil:
		order.EndTime = *req.EndTime
		if order.EndTime <= now || order.EndTime > now.Add(autoscaling.MaxOrderDuration) {
			return order, autoscaling.FieldErrorf("end_time", "must be within the next 31 days; it is %s now", now)
		}
	case *req.Duration < time.Second || *req.Duration > autoscaling.MaxOrderDuration:
		return order, autoscaling.FieldErrorf("duration", "%s is not between 1 second and 31 days", *req.Duration)
	default:
		order.EndTime = now.Add(*req.Duration)
	}
	return order, nil
}

// EndOrders ends the group's override and its pause if their time has come. Nothing refuses that. The override ends first,
// so that a group which resumes launches nothing for it.
func (o Operations) EndOrders(tx *fsm.Tx, group autoscaling.UID) {
	g := tx.Group(group)
	if g == nil || g.NextOrderEnd() == autoscaling.Never {
		return
	}
	if g.Override != nil && g.Override.Order.EndTime <= tx.Now() {
		a := newManualRequest(Caller{Principal: g.Override.Order.Principal}, note.OverrideEnded(g.ID))
		g = o.endOverride(tx, g, &a)
	}
	if g.TimedPause != nil && g.TimedPause.EndTime <= tx.Now() {
		o.resume(tx, g, note.PauseEnded(g.ID))
	}
}
