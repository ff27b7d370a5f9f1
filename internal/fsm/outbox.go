package fsm

import (
	"encoding/binary"
	"iter"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
)

// outbox is a notification target with its deliveries. Like a shard, a batch copies the
// struct of each target that it changes.
//
// Deliveries about one instance form a lane, and so do those about one group and no
// instance, and so do alerts. A lane is delivered in the order of ids, so only its head, the
// first pending delivery, can be due.
type outbox struct {
	owner  *epoch
	record *autoscaling.NotificationTarget

	deliveries table[uint64, *autoscaling.Delivery]
	dead       table[uint64, *autoscaling.Delivery] // the DEAD ones of deliveries
	lanes      table[string, *autoscaling.Delivery] // the pending ones, by lane, id
	due        table[string, *autoscaling.Delivery] // the heads of lanes, by NextTime, id
}

// OutboxCounts has the number of a target's deliveries in each state.
type OutboxCounts struct{ Pending, Dead int }

func (o *outbox) counts() OutboxCounts {
	return OutboxCounts{Pending: o.lanes.len(), Dead: o.dead.len()}
}

// lanePrefix returns the beginning of all keys of the delivery's lane.
func lanePrefix(d *autoscaling.Delivery) string {
	if d.IsAlert() {
		return "\x01alerts\x00"
	}
	if d.Instance != "" {
		return string(d.Instance) + "\x00"
	}
	return string(d.Group) + "\x00"
}

func laneKey(d *autoscaling.Delivery) string {
	lane := lanePrefix(d)
	key := append(make([]byte, 0, len(lane)+8), lane...)
	return string(binary.BigEndian.AppendUint64(key, d.ID))
}

func dueKey(d *autoscaling.Delivery) string {
	key := binary.BigEndian.AppendUint64(make([]byte, 0, 16), uint64(d.NextTime))
	return string(binary.BigEndian.AppendUint64(key, d.ID))
}

// head returns the first pending delivery of the lane, or nil.
func (o *outbox) head(lane string) (first *autoscaling.Delivery) {
	entriesOf(&o.lanes).Ascend(lane, func(key string, h held[*autoscaling.Delivery]) bool {
		if strings.HasPrefix(key, lane) {
			first = h.v
		}
		return false
	})
	return first
}

// moveHead corrects the index of due deliveries after a change of the lane, whose head
// was before.
func (o *outbox) moveHead(lane string, before *autoscaling.Delivery) {
	now := o.head(lane)
	if now == before {
		return
	}
	if before != nil {
		o.due.delete(o.owner, dueKey(before))
	}
	if now != nil {
		edit(&o.due, o.owner).set(dueKey(now), now)
	}
}

func (o *outbox) add(d *autoscaling.Delivery) {
	edit(&o.deliveries, o.owner).set(d.ID, d)
	if d.State == autoscaling.DeliveryDead {
		edit(&o.dead, o.owner).set(d.ID, d)
		return
	}
	lane := lanePrefix(d)
	before := o.head(lane)
	edit(&o.lanes, o.owner).set(laneKey(d), d)
	o.moveHead(lane, before)
}

func (o *outbox) remove(d *autoscaling.Delivery) {
	o.deliveries.delete(o.owner, d.ID)
	if d.State == autoscaling.DeliveryDead {
		o.dead.delete(o.owner, d.ID)
		return
	}
	lane := lanePrefix(d)
	before := o.head(lane)
	o.lanes.delete(o.owner, laneKey(d))
	o.moveHead(lane, before)
}

// outbox returns the target's outbox for reading, or nil.
func (st *state) outbox(target autoscaling.UID) *outbox {
	o, _ := st.targets.get(target)
	return o
}

// noOutbox is the empty outbox of targets that do not exist. It is never written.
var noOutbox = &outbox{}

func (r Reader) outbox(target autoscaling.UID) *outbox {
	if o := r.st.outbox(target); o != nil {
		return o
	}
	return noOutbox
}

// ownOutbox returns the outbox for writing.
func (st *state) ownOutbox(o *outbox) *outbox {
	if o.owner != st.mutable {
		own := *o
		own.owner = st.mutable
		o = &own
		edit(&st.targets, st.mutable).set(o.record.UID, o)
	}
	return o
}

var targets = records[autoscaling.NotificationTarget]{
	key:   func(t *autoscaling.NotificationTarget) key { return key{a: string(t.UID)} },
	check: func(st *state, t *autoscaling.NotificationTarget) error { return checkName(&st.targetNames, t.Meta) },
	put: func(st *state, t *autoscaling.NotificationTarget) (replaced *autoscaling.NotificationTarget, _ error) {
		if o := st.outbox(t.UID); o != nil {
			replaced = o.record
			st.targetNames.delete(st.mutable, name(replaced.Namespace, replaced.ID))
			st.ownOutbox(o).record = t
		} else {
			edit(&st.targets, st.mutable).set(t.UID, &outbox{owner: st.mutable, record: t})
		}
		edit(&st.targetNames, st.mutable).set(name(t.Namespace, t.ID), t.UID)
		return replaced, nil
	},
	remove: func(st *state, id key) *autoscaling.NotificationTarget {
		o := st.outbox(autoscaling.UID(id.a))
		if o == nil {
			return nil
		}
		st.targetNames.delete(st.mutable, name(o.record.Namespace, o.record.ID))
		st.targets.delete(st.mutable, o.record.UID)
		return o.record
	},
	all: func(st *state) iter.Seq[*autoscaling.NotificationTarget] {
		return under(st.targets.all(st.mutable), func(o *outbox) iter.Seq[*autoscaling.NotificationTarget] { return one(o.record) })
	},
}

func (r Reader) NotificationTarget(uid autoscaling.UID) *autoscaling.NotificationTarget {
	return r.outbox(uid).record
}

func (r Reader) NotificationTargetByID(namespace, id string) *autoscaling.NotificationTarget {
	uid, _ := r.st.targetNames.get(name(namespace, id))
	return r.NotificationTarget(uid)
}

// NotificationTargets returns the targets of a namespace by id, or all of them by
// namespace and id if the namespace is empty.
func (r Reader) NotificationTargets(namespace string) iter.Seq[*autoscaling.NotificationTarget] {
	return named(r, &r.st.targetNames, prefix(namespace), r.NotificationTarget)
}

// PutNotificationTarget panics if another target has the name.
func (tx *Tx) PutNotificationTarget(t *autoscaling.NotificationTarget) { tx.put(kindTarget, t) }

// DeleteNotificationTarget deletes the target with its deliveries.
func (tx *Tx) DeleteNotificationTarget(uid autoscaling.UID) {
	if o := tx.st.outbox(uid); o != nil {
		st := tx.st
		tx.deleteTree(kindTarget, key{a: string(uid)}, func() {
			edit(&st.targets, st.mutable).set(uid, o)
			edit(&st.targetNames, st.mutable).set(name(o.record.Namespace, o.record.ID), uid)
		})
	}
}
