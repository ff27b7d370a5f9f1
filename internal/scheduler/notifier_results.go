package scheduler

import (
	"context"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
)

// delivered is the outcome of a delivery.
type delivered struct {
	target   *targetState
	delivery *autoscaling.Delivery
	failure  reports.DeliveryFailure // without a message: the target accepted it
	expired  bool                    // it expired without an attempt
}

// newDeliveryResults returns the batcher that writes the outcomes of deliveries. Their
// number is bounded by maxOpen and expireBatch. They are not written by the reporter,
// so that no fact about a machine waits behind many of them.
func newDeliveryResults(n *notifier) *batcher[delivered] {
	return newBatcher(n.t, "outcome of a delivery not written", report, func(results []delivered, err error) {
		if err == nil {
			n.countDead(results)
		}
		n.inbox.put(func(context.Context) { n.written(results, err) })
	})
}

func report(tx *fsm.Tx, results []delivered) int {
	var taken []reports.DeliveryKey
	var failed, expired []reports.DeliveryFailure
	for _, r := range results {
		switch key := (reports.DeliveryKey{Target: r.delivery.Target, ID: r.delivery.ID}); {
		case r.expired:
			expired = append(expired, reports.DeliveryFailure{DeliveryKey: key, Message: note.TargetTookNothing()})
		case r.failure.Message != "":
			failed = append(failed, r.failure)
		default:
			taken = append(taken, key)
		}
	}
	reports.RecordDelivered(tx, taken)
	reports.RecordDeliveryFailed(tx, failed)
	reports.RecordDeliveryExpired(tx, expired)
	return len(results)
}

// countDead counts the deliveries that became dead letters.
func (n *notifier) countDead(results []delivered) {
	view := n.t.State.View()
	for _, r := range results {
		if r.failure.Message == "" && !r.expired {
			continue
		}
		if d := view.Delivery(r.delivery.Target, r.delivery.ID); d != nil && d.State == autoscaling.DeliveryDead {
			n.t.meter.dead.Inc()
		}
	}
}
