package fsm

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// Emit appends an event and fills in its Index, Time and Principal. It also puts one delivery for
// each notification target that the group's notifications name for events of this type.
// A notice of a lifecycle hook goes to the hook's own target, too (Details["target"]).
// While the state is held, nothing is delivered.
func (tx *Tx) Emit(e autoscaling.Event) {
	if e.Instance.IsJob() {
		return // programs would take it for an instance; jobs have events of their own
	}
	e.Index, e.Time = tx.LastEvent()+1, tx.b.now
	e.Principal = tx.Principal
	tx.put(kindEvent, &e)
	tx.keepWithGroup(&e)
	if e.Group != "" && tx.Hold() == nil {
		tx.notify(&e)
	}
}

// notify puts the event's deliveries. It is called for every event, and most groups have
// no notifications.
func (tx *Tx) notify(e *autoscaling.Event) {
	s := tx.st.shard(e.Group)
	if s == nil || len(s.notifications) == 0 && e.Type != autoscaling.EventHookWaiting {
		return
	}
	var few [4]autoscaling.UID
	targets := few[:0]
	add := func(id string) {
		if uid, exists := tx.st.targetNames.get(name(s.record.Namespace, id)); exists && !slices.Contains(targets, uid) {
			targets = append(targets, uid)
		}
	}
	for _, n := range s.notifications {
		// The event about a dead delivery does not go to the delivery's own target, where
		// it would die, too, and cause the next event.
		dead := e.Type == autoscaling.EventNotificationDead && e.Details.Get("target") == n.Target
		if n.Wants(e.Type) && !dead {
			add(n.Target)
		}
	}
	if own := e.Details.Get("target"); e.Type == autoscaling.EventHookWaiting && own != "" {
		add(own)
	}
	for _, uid := range targets {
		tx.deliver(e, uid)
	}
}

// deliver puts the event into the target's outbox.
func (tx *Tx) deliver(e *autoscaling.Event, target autoscaling.UID) {
	d := &autoscaling.Delivery{
		Target: target, ID: tx.NewDeliveryID(), State: autoscaling.DeliveryPending,
		Namespace: e.Namespace, GroupID: e.GroupID, Group: e.Group, Instance: e.Instance, Activity: e.Activity,
		EventIndex: e.Index, EventType: e.Type, EventTime: e.Time, Subject: e.Subject, Message: e.Message, Details: e.Details,
		InstanceState: e.State, Step: e.Step, Principal: e.Principal, GiveUp: e.Time.Add(autoscaling.DeliveryPatience),
	}
	tx.enqueue(d)
}

// enqueue puts a new delivery. If the outbox is full, the delivery is dead at once, so that
// a target that never responds cannot fill the state.
func (tx *Tx) enqueue(d *autoscaling.Delivery) {
	if tx.OutboxCounts(d.Target).Pending >= autoscaling.MaxPending {
		d.State, d.EndTime, d.LastError = autoscaling.DeliveryDead, d.EventTime, note.TargetTooFull()
	}
	tx.PutDelivery(d)
}
