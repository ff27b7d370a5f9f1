package upkeep

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

func TestDowntimePostponesOnlyWhatWaitsForTheService(t *testing.T) {
	w := newState(t)
	at, later := w.Now.Add(time.Minute), w.Now.Add(time.Minute+time.Hour)
	instance := func(id autoscaling.InstanceID, state autoscaling.InstanceState) autoscaling.Instance {
		return autoscaling.Instance{
			InstanceSpec: &autoscaling.InstanceSpec{Group: "g"}, ID: id, State: state,
			RetryTime: at, GraceUntil: at, WarmUntil: at, LifetimeUntil: at,
		}
	}
	records := func(due autoscaling.Time) []*autoscaling.Instance {
		idle, worker, launching := instance("i-1", autoscaling.InService), instance("i-2", autoscaling.InService), instance("i-3", autoscaling.Pending)
		worker.ProtectedUntil, worker.SelfProtectedUntil = due, due
		worker.Waits = []autoscaling.HookWait{{Deadline: at, Result: autoscaling.ResultContinue}}
		launching.Deadline, launching.LaunchDeadline = due, due
		return []*autoscaling.Instance{&idle, &worker, &launching}
	}
	w.do(func(tx *fsm.Tx) {
		for _, i := range records(at) {
			tx.PutInstance(i)
		}
		g := *tx.Group("g")
		g.CooldownUntil, g.Refresh = at, &autoscaling.RefreshStatus{State: autoscaling.RefreshBaking, WaitTime: at, ProgressTime: at}
		tx.PutGroup(&g)
		tx.PutNotificationTarget(&autoscaling.NotificationTarget{Meta: autoscaling.Meta{UID: "t", Namespace: "default", ID: "t"}})
		tx.PutDelivery(&autoscaling.Delivery{Target: "t", ID: 1, State: autoscaling.DeliveryPending, NextTime: at, GiveUp: at})
	})
	changes := slices.Collect(PostponeWaits(w.View().Reader, time.Hour))
	if len(changes) != 4 {
		t.Errorf("%d records are written, want 4", len(changes))
	}
	w.do(func(tx *fsm.Tx) {
		for _, change := range changes {
			change(tx)
		}
	})
	for _, want := range records(later) {
		if got := w.View().Instance("g", want.ID); !reflect.DeepEqual(got, want) {
			t.Errorf("got  %+v\nwant %+v", got, want)
		}
	}
	if g := w.View().Group("g"); g.Refresh.WaitTime != later || g.Refresh.ProgressTime != later || g.CooldownUntil != at {
		t.Errorf("the refresh is %+v, and the cooldown ends at %s", g.Refresh, g.CooldownUntil)
	}
	if d := w.View().Delivery("t", 1); d.GiveUp != later || d.NextTime != at {
		t.Errorf("the delivery is %+v", d)
	}

	w.do(func(tx *fsm.Tx) {
		tx.PutCluster(&autoscaling.Cluster{ID: "c", Name: "test", Hold: &autoscaling.Hold{}})
	})
	if held := slices.Collect(PostponeWaits(w.View().Reader, time.Hour)); len(held) > 0 {
		t.Errorf("%d records of a held state are written", len(held))
	}
}
