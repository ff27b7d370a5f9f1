package fsm

import (
	"errors"
	"fmt"
	"iter"

	"github.com/asctl/as/internal/autoscaling"
)

var deliveries = records[autoscaling.Delivery]{
	key: func(d *autoscaling.Delivery) key { return deliveryKey(d.Target, d.ID) },
	check: func(_ *state, d *autoscaling.Delivery) error {
		if d.ID == 0 {
			return errors.New("it has no number")
		}
		return nil
	},
	put: func(st *state, d *autoscaling.Delivery) (*autoscaling.Delivery, error) {
		o := st.outbox(d.Target)
		if o == nil {
			return nil, fmt.Errorf("notification target %q does not exist", d.Target)
		}
		st.lastDelivery = max(st.lastDelivery, d.ID)
		o = st.ownOutbox(o)
		replaced, _ := o.deliveries.get(d.ID)
		if replaced != nil {
			o.remove(replaced)
		}
		o.add(d)
		return replaced, nil
	},
	remove: func(st *state, id key) *autoscaling.Delivery {
		// Also of a delivery that was put in the same batch, and so is not in the log.
		st.lastDelivery = max(st.lastDelivery, id.n)
		removed := Reader{st}.Delivery(autoscaling.UID(id.a), id.n)
		if removed != nil {
			st.ownOutbox(st.outbox(removed.Target)).remove(removed)
		}
		return removed
	},
	all: func(st *state) iter.Seq[*autoscaling.Delivery] {
		return under(st.targets.all(st.mutable), func(o *outbox) iter.Seq[*autoscaling.Delivery] {
			return values(o.deliveries.all(st.mutable))
		})
	},
}

func deliveryKey(target autoscaling.UID, id uint64) key { return key{a: string(target), n: id} }

func (r Reader) Delivery(target autoscaling.UID, id uint64) *autoscaling.Delivery {
	d, _ := r.outbox(target).deliveries.get(id)
	return d
}

// Deliveries returns the deliveries of the target by id.
func (r Reader) Deliveries(target autoscaling.UID) iter.Seq[*autoscaling.Delivery] {
	return values(r.outbox(target).deliveries.all(r.st.mutable))
}

// DeadLetters returns the DEAD deliveries of the target by id.
func (r Reader) DeadLetters(target autoscaling.UID) iter.Seq[*autoscaling.Delivery] {
	return values(r.outbox(target).dead.all(r.st.mutable))
}

// LaneDeliveries returns the pending deliveries of one lane of the target by id: those
// about the instance, or, without an instance, those about the group alone.
func (r Reader) LaneDeliveries(
	target, group autoscaling.UID, instance autoscaling.InstanceID,
) iter.Seq[*autoscaling.Delivery] {
	lane := lanePrefix(&autoscaling.Delivery{Group: group, Instance: instance})
	return values(withPrefix(&r.outbox(target).lanes, r.st.mutable, lane))
}

// DueDeliveries returns the deliveries of the target that may be tried now, by NextTime:
// the first pending one of each lane, if its NextTime has come.
func (r Reader) DueDeliveries(target autoscaling.UID, now autoscaling.Time) iter.Seq[*autoscaling.Delivery] {
	return func(yield func(*autoscaling.Delivery) bool) {
		for _, d := range r.outbox(target).due.all(r.st.mutable) {
			if d.NextTime > now || !yield(d) {
				return
			}
		}
	}
}

// NextDelivery returns the earliest NextTime at which a delivery of the target may be
// tried. It returns false if none is pending.
func (r Reader) NextDelivery(target autoscaling.UID) (autoscaling.Time, bool) {
	if _, first, ok := entriesOf(&r.outbox(target).due).Min(); ok {
		return first.v.NextTime, true
	}
	return 0, false
}

// OutboxCounts returns how many deliveries of the target are in each state, in constant
// time.
func (r Reader) OutboxCounts(target autoscaling.UID) OutboxCounts {
	return r.outbox(target).counts()
}

// NewDeliveryID returns the next number of the cluster. A number is given again if no
// committed delivery has it.
func (tx *Tx) NewDeliveryID() uint64 {
	tx.b.lastDelivery = max(tx.b.lastDelivery, tx.st.lastDelivery) + 1
	return tx.b.lastDelivery
}

// PutDelivery panics if the delivery has no number or its target does not exist. Beyond
// autoscaling.MaxDeadLetters it deletes the oldest dead deliveries of the target. The
// deletes are in the log, so that every replica forgets the same deliveries.
func (tx *Tx) PutDelivery(d *autoscaling.Delivery) {
	tx.put(kindDelivery, d)
	if d.State != autoscaling.DeliveryDead {
		return
	}
	for tx.OutboxCounts(d.Target).Dead > autoscaling.MaxDeadLetters {
		oldest, _, _ := entriesOf(&tx.st.outbox(d.Target).dead).Min()
		tx.DeleteDelivery(d.Target, oldest)
	}
}

func (tx *Tx) DeleteDelivery(target autoscaling.UID, id uint64) {
	tx.delete(kindDelivery, deliveryKey(target, id))
}
