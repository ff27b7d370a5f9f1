package control

import (
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// TestNotificationTargetRequest asks to send a test message.
type TestNotificationTargetRequest struct {
	Caller
	Name NotificationTargetName
}

// TestNotificationTarget sends a test message, also to a target that is disabled, and
// returns the delivery. When the delivery no longer exists, the target has accepted it.
// Until then LastError has the reason. After autoscaling.TestPatience the delivery becomes a
// dead letter.
func (o Operations) TestNotificationTarget(tx *fsm.Tx, req TestNotificationTargetRequest) (*autoscaling.Delivery, error) {
	t, err := controlledTarget(tx, "test", req.Name)
	if err != nil {
		return nil, err
	}
	forgetFailedTests(tx, t.UID)
	if n := pendingTests(tx, t.UID); n >= autoscaling.MaxPendingTests {
		err := autoscaling.Errorf(autoscaling.LimitExceeded,
			"limit reached: %d tests of notification target %s are pending", n, t.ID)
		err.Resource = targetResource(t)
		return nil, err
	}
	d := &autoscaling.Delivery{
		Target: t.UID, ID: tx.NewDeliveryID(), State: autoscaling.DeliveryPending,
		Namespace: t.Namespace, EventType: autoscaling.EventNotificationTest, EventTime: tx.Now(),
		Subject: t.ID, Message: note.TargetTested(req.name(), t.ID),
		GiveUp: tx.Now().Add(autoscaling.TestPatience),
	}
	if t.Findings != "" {
		d.Alert = autoscaling.SampleAlert(tx.ClusterName(), tx.Now())
	}
	tx.PutDelivery(d)
	return d, nil
}

// forgetFailedTests deletes the tests that a new one supersedes. It would wait behind a pending one without an error of
// its own, and a dead one would cause an alert after the target was corrected.
func forgetFailedTests(tx *fsm.Tx, target autoscaling.UID) {
	earlier := slices.AppendSeq(slices.Collect(tx.LaneDeliveries(target, "", "")), tx.DeadLetters(target))
	for _, d := range earlier {
		if d.IsTest() && d.LastError != "" {
			tx.DeleteDelivery(target, d.ID)
		}
	}
}

func pendingTests(tx *fsm.Tx, target autoscaling.UID) int {
	n := 0
	for range tx.LaneDeliveries(target, "", "") {
		n++
	}
	return n
}

// MaxRedeliveries is how many dead letters one request sends again.
const MaxRedeliveries = 1000

// RedeliverDeadLetterRequest asks to send dead letters again.
type RedeliverDeadLetterRequest struct {
	Name     NotificationTargetName
	Delivery uint64 // 0: the oldest MaxRedeliveries
}

// Redelivered is the result of RedeliverDeadLetter.
type Redelivered struct {
	Queued int
	Left   int // dead letters that the target still has
}

// RedeliverDeadLetter sends dead letters again, under their ids, for another 24
// hours.
func (o Operations) RedeliverDeadLetter(tx *fsm.Tx, req RedeliverDeadLetterRequest) (Redelivered, error) {
	t, err := controlledTarget(tx, "send the dead letters of", req.Name)
	if err != nil {
		return Redelivered{}, err
	}
	var again []*autoscaling.Delivery
	if req.Delivery != 0 {
		d := tx.Delivery(t.UID, req.Delivery)
		if d == nil || d.State != autoscaling.DeliveryDead {
			return Redelivered{}, notFound(fmt.Sprintf("%s/deadLetters/%d", targetResource(t), req.Delivery))
		}
		again = append(again, d)
	} else {
		for d := range tx.DeadLetters(t.UID) {
			if again = append(again, d); len(again) == MaxRedeliveries {
				break
			}
		}
	}
	pending := tx.OutboxCounts(t.UID).Pending
	if pending+len(again) > autoscaling.MaxPending {
		err := autoscaling.Errorf(autoscaling.LimitExceeded,
			"%d deliveries are on their way to notification target %s, of at most %d", pending, t.ID, autoscaling.MaxPending)
		err.Resource = targetResource(t)
		return Redelivered{}, err
	}
	for _, d := range again {
		c := *d
		c.State, c.Attempts, c.NextTime, c.EndTime = autoscaling.DeliveryPending, 0, 0, 0
		c.GiveUp = tx.Now().Add(autoscaling.DeliveryPatience)
		if c.IsTest() {
			c.GiveUp = tx.Now().Add(autoscaling.TestPatience)
		}
		tx.PutDelivery(&c)
	}
	return Redelivered{Queued: len(again), Left: tx.OutboxCounts(t.UID).Dead}, nil
}
