package fsm

import (
	"fmt"
	"iter"

	"github.com/asctl/as/internal/autoscaling"
)

// A restore keeps the ledgers of the running cluster, because its receivers have not forgotten what they were told. A
// ledger may therefore outlive its target until the leader deletes it.
var alertLedgers = flat(
	func(st *state) *table[string, *autoscaling.AlertLedger] { return &st.alertLedgers },
	func(l *autoscaling.AlertLedger) key { return key{a: string(l.Target)} },
)

// AlertLedger returns the ledger of a notification target, or nil.
func (r Reader) AlertLedger(target autoscaling.UID) *autoscaling.AlertLedger {
	l, _ := r.st.alertLedgers.get(string(target))
	return l
}

// AlertLedgers returns the ledgers by the uid of their target.
func (r Reader) AlertLedgers() iter.Seq[*autoscaling.AlertLedger] { return alertLedgers.all(r.st) }

func (tx *Tx) PutAlertLedger(l *autoscaling.AlertLedger) { tx.put(kindAlertLedger, l) }

// DeleteAlertLedger deletes a ledger, if it exists.
func (tx *Tx) DeleteAlertLedger(target autoscaling.UID) {
	tx.delete(kindAlertLedger, key{a: string(target)})
}

// DeliverAlert puts an alert into the target's outbox.
func (tx *Tx) DeliverAlert(t *autoscaling.NotificationTarget, a *autoscaling.Alert) {
	tx.enqueue(&autoscaling.Delivery{
		Target: t.UID, ID: tx.NewDeliveryID(), State: autoscaling.DeliveryPending, Namespace: t.Namespace,
		EventType: autoscaling.EventAlert, EventTime: tx.Now(), Subject: t.ID, Alert: a,
		GiveUp: tx.Now().Add(autoscaling.DeliveryPatience),
	})
}

// alertLedgers checks the order and the bounds of the ledgers.
func (c *check) alertLedgers() {
	for l := range c.AlertLedgers() {
		c.where = fmt.Sprintf("alert ledger of %s", l.Target)
		c.must(len(l.Entries) <= autoscaling.MaxAlertEntries, "%d entries exceed the limit", len(l.Entries))
		c.must(len(l.Sent) <= autoscaling.MaxAlertsPerHour, "%d messages exceed the limit", len(l.Sent))
		for n, e := range l.Entries {
			c.must(n == 0 || l.Entries[n-1].Key < e.Key, "entry %q is out of order", e.Key)
			c.must(e.SeenSince != 0, "entry %q was never seen", e.Key)
			c.must(e.Told == 0 || e.ToldTime != 0, "entry %q was told, but has no time of that", e.Key)
		}
	}
}
