package reports

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// RecordDelivered deletes deliveries that their targets have accepted. Deliveries that
// no longer exist or are no longer pending are left alone.
func RecordDelivered(tx *fsm.Tx, taken []DeliveryKey) {
	for _, k := range taken {
		if d := tx.Delivery(k.Target, k.ID); d != nil && d.State == autoscaling.DeliveryPending {
			tx.DeleteDelivery(k.Target, k.ID)
		}
	}
}

// RecordDeliveryFailed records failed attempts. A delivery is tried again later; it
// becomes a dead letter when its time is over or the target has refused it for good.
func RecordDeliveryFailed(tx *fsm.Tx, failures []DeliveryFailure) {
	var dead []*autoscaling.Delivery
	for _, f := range failures {
		d := tx.Delivery(f.Target, f.ID)
		if d == nil || d.State != autoscaling.DeliveryPending {
			continue
		}
		c := *d
		c.Attempts++
		c.LastError = f.Message
		if f.Final || tx.Now() >= c.GiveUp {
			dead = append(dead, &c)
			continue
		}
		c.NextTime = max(tx.Now().Add(autoscaling.RedeliveryDelay(c.Target, c.ID, c.Attempts)),
			min(f.NotBefore, tx.Now().Add(autoscaling.MaxRetryAfter)))
		c.NextTime = min(c.NextTime, c.GiveUp)
		tx.PutDelivery(&c)
	}
	buryDeadLetters(tx, dead)
}

// RecordDeliveryExpired records deliveries whose time was over without another attempt,
// because the target is disabled or accepts nothing.
func RecordDeliveryExpired(tx *fsm.Tx, expired []DeliveryFailure) {
	var dead []*autoscaling.Delivery
	for _, f := range expired {
		d := tx.Delivery(f.Target, f.ID)
		if d == nil || d.State != autoscaling.DeliveryPending || tx.Now() < d.GiveUp {
			continue
		}
		c := *d
		if c.LastError == "" {
			c.LastError = f.Message
		}
		dead = append(dead, &c)
	}
	buryDeadLetters(tx, dead)
}

// buryDeadLetters makes deliveries dead letters. It emits one event for each target and
// group, not for each letter, so that a target that comes back after days does not push
// everything else out of the event log.
func buryDeadLetters(tx *fsm.Tx, dead []*autoscaling.Delivery) {
	type grave struct{ target, group autoscaling.UID }
	told := map[grave][]*autoscaling.Delivery{}
	for _, d := range dead {
		d.State, d.EndTime, d.NextTime = autoscaling.DeliveryDead, tx.Now(), 0
		tx.PutDelivery(d)
		// A dead letter that was itself such an event, or a test, is not reported: that
		// could go on for ever.
		if d.EventType != autoscaling.EventNotificationDead && !d.IsTest() {
			at := grave{d.Target, d.Group}
			told[at] = append(told[at], d)
		}
	}
	for _, letters := range slices.SortedFunc(maps.Values(told),
		func(a, b []*autoscaling.Delivery) int { return cmp.Compare(a[0].ID, b[0].ID) }) {
		d := letters[0]
		t := tx.NotificationTarget(d.Target)
		message := note.Undelivered(d.EventType, t.ID, d.LastError)
		if n := len(letters); n > 1 {
			message = note.EventsUndelivered(n, t.ID, d.LastError)
		}
		tx.Emit(autoscaling.Event{
			Type: autoscaling.EventNotificationDead, Namespace: d.Namespace, GroupID: d.GroupID, Group: d.Group,
			Instance: d.Instance, Activity: d.Activity,
			Subject: t.ID, Message: message,
			Details: autoscaling.NewDetails("target", t.ID, "delivery", strconv.FormatUint(d.ID, 10), "count",
				strconv.Itoa(len(letters)), "event_type", string(d.EventType)),
		})
	}
}

// DeliveryKey names a delivery.
type DeliveryKey struct {
	Target autoscaling.UID
	ID     uint64
}

// DeliveryFailure is an attempt that the target did not accept.
type DeliveryFailure struct {
	DeliveryKey
	Message note.Note // why, for the user
	// NotBefore is when the target asked to be tried again; 0: it did not say.
	NotBefore autoscaling.Time
	// Final says that the target will never accept the delivery.
	Final bool
}
