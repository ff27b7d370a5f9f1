package fsm

import (
	"errors"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/test/tier"
)

// hold puts the cluster's record with a hold.
func hold(tx *Tx) {
	tx.PutCluster(&autoscaling.Cluster{ID: "c", Name: "main", Hold: &autoscaling.Hold{Why: note.StateRecovered()}})
}

func TestWhatIsHeldCannotBeChanged(t *testing.T) {
	tier.Long(t)
	l := newLeader(t)
	uid := l.putGroup("web")
	l.do(hold)
	b := l.m.Begin(1, l.now, &l.ids)
	err := b.Run(func(tx *Tx) error {
		tx.PutInstance(serving(uid, "i-1"))
		return nil
	})
	var refused *autoscaling.Error
	if !errors.As(err, &refused) || refused.Reason != autoscaling.WrongState {
		t.Errorf("an instance can be put: %v", err)
	}
	if b.Run(func(tx *Tx) error { tx.DeleteGroup(uid); return nil }) == nil || !b.Empty() {
		t.Error("a group can be deleted")
	}
	l.apply(l.seal(b))
	l.do(func(tx *Tx) { // fails the test if it is refused
		tx.PutNode(&autoscaling.Node{ID: "n1"})
		tx.PutRequest(&autoscaling.Request{Namespace: "default", ID: "r"})
	})
	l.do(func(tx *Tx) { tx.PutCluster(&autoscaling.Cluster{ID: "c"}) })
	l.do(func(tx *Tx) { tx.PutInstance(serving(uid, "i-1")) })
}

func TestEventsOfAHeldStateAreNotDelivered(t *testing.T) {
	tier.Long(t)
	l := newLeader(t)
	uid := l.putGroup("web")
	l.do(func(tx *Tx) {
		tx.PutNotificationTarget(&autoscaling.NotificationTarget{Meta: autoscaling.Meta{UID: "t", Namespace: "default", ID: "t"}})
		tx.PutNotification(&autoscaling.Notification{Meta: autoscaling.Meta{Namespace: "default", ID: "n"}, Group: uid, Target: "t"})
	})
	emit := func(tx *Tx) { tx.Emit(autoscaling.Event{Type: autoscaling.EventGroupUpdated, Group: uid}) }
	l.do(emit)
	l.do(hold, emit)
	if n := l.m.View().OutboxCounts("t").Pending; n != 1 || l.m.View().LastEvent() != 2 {
		t.Errorf("%d deliveries of %d events", n, l.m.View().LastEvent())
	}
}

func TestADraftChangesWhatIsHeldAndNothingElse(t *testing.T) {
	tier.Long(t)
	l := newLeader(t)
	uid := l.putGroup("web")
	l.do(hold)
	before := snapshotOf(t, l.m)
	d := l.m.View().Draft(5, &l.ids)
	for range 2 {
		d.Do(func(tx *Tx) {
			tx.PutInstance(serving(uid, tx.NewInstanceID()))
			tx.Emit(autoscaling.Event{Type: autoscaling.EventGroupUpdated})
		})
	}
	v := d.View()
	if v.Counts(uid).Live != 2 || v.Stamp() != 5 || v.LastEvent() != 2 {
		t.Errorf("%d instances at %d, %d events", v.Counts(uid).Live, v.Stamp(), v.LastEvent())
	}
	if string(before) != string(snapshotOf(t, l.m)) {
		t.Error("the state itself has changed")
	}
}
