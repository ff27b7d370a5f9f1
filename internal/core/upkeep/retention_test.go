package upkeep_test

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

func TestSweepDeletesOldRecordsAndThenTheDeletedGroup(t *testing.T) {
	s := &story.Story{World: controltest.New()}
	for _, line := range []string{
		"configuration web", "group web min=1 max=3 configuration=web", "drive", "remove web instances=i1", "drive", "set-desired web 1",
	} {
		s.Exec(line)
	}
	g := s.Group("web")
	if n := s.Sweep("web"); n != 0 {
		t.Errorf("%d records are old at once", n)
	}
	s.Advance(upkeep.RetainInstances - time.Microsecond)
	if n := s.Sweep("web"); n != 0 || s.View().Instance(g.UID, "i-00000000000000001") == nil {
		t.Errorf("a final instance is gone too early (%d)", n)
	}
	s.Advance(time.Microsecond)
	if n := s.Sweep("web"); n != 1 || s.View().Instance(g.UID, "i-00000000000000001") != nil {
		t.Errorf("a final instance is kept too long (%d)", n)
	}
	s.Exec("delete web force")
	s.Drive()
	s.Advance(upkeep.RetainActivities - upkeep.RetainInstances - time.Hour)
	s.Sweep("web")
	if a := s.View().Activity(1); a == nil {
		t.Error("an activity is gone too early")
	}
	s.Advance(2 * time.Hour)
	s.Sweep("web")
	if a := s.View().Activity(1); a != nil {
		t.Error("an activity is kept too long")
	}
	if s.View().Group(g.UID) == nil {
		t.Error("the deleted group is gone before its last activities")
	}
	s.Advance(upkeep.RetainActivities)
	s.Sweep("web")
	if s.View().Group(g.UID) != nil {
		t.Error("the deleted group is kept for ever")
	}
}

func TestSweepKeepsRunningActivitiesAndLimitsItself(t *testing.T) {
	s := &story.Story{World: controltest.New()}
	for _, line := range []string{"configuration web", "group web min=1 max=3 configuration=web"} {
		s.Exec(line)
	}
	s.Advance(2 * upkeep.RetainActivities)
	if s.Sweep("web"); s.View().Activity(1) == nil {
		t.Error("an activity that runs is gone")
	}
	for range 5 {
		s.Exec("set-desired web 99 by=a")
		s.Exec("set-desired web 99 by=b")
	}
	s.Advance(2 * upkeep.RetainActivities)
	s.Write(func(tx *fsm.Tx) {
		if n := upkeep.SweepGroup(tx, s.Group("web").UID, 4); n != 4 {
			t.Errorf("%d swept, 4 allowed", n)
		}
	})
}

func TestSweepRequests(t *testing.T) {
	s := controltest.New()
	put := func(id string) {
		s.Write(func(tx *fsm.Tx) {
			tx.PutRequest(&autoscaling.Request{Namespace: "default", ID: id, Time: tx.Now()})
		})
	}
	put("old")
	s.Advance(time.Hour)
	put("young")
	s.Advance(upkeep.RetainRequests - time.Hour)
	s.Write(func(tx *fsm.Tx) {
		if n := upkeep.SweepRequests(tx, 10); n != 1 || tx.Request("default", "old") != nil || tx.Request("default", "young") == nil {
			t.Errorf("%d requests swept", n)
		}
	})
}

func TestSweepDeletesOldDeadLettersAndSecrets(t *testing.T) {
	w := controltest.New()
	const target = autoscaling.UID("00000000-0000-7000-8000-0000000000aa")
	began := w.View().Stamp()
	w.Write(func(tx *fsm.Tx) {
		began = tx.Now()
		tx.PutNotificationTarget(&autoscaling.NotificationTarget{
			Meta: autoscaling.Meta{UID: target, Namespace: "default", ID: "ops"},
			Webhook: &autoscaling.Webhook{Secrets: []autoscaling.WebhookSecret{
				{Secret: "new", CreateTime: began}, {Secret: "old", ExpireTime: began.Add(autoscaling.SecretOverlap)},
			}},
		})
		for n := range 3 {
			d := &autoscaling.Delivery{
				Target: target, ID: tx.NewDeliveryID(), State: autoscaling.DeliveryDead, EndTime: began.Add(time.Duration(n) * time.Hour),
			}
			if n == 2 {
				d.State, d.EndTime, d.GiveUp = autoscaling.DeliveryPending, 0, began.Add(autoscaling.DeliveryPatience)
			}
			tx.PutDelivery(d)
		}
	})
	sweep := func(limit int) (swept int) {
		w.Write(func(tx *fsm.Tx) {
			swept = upkeep.SweepTarget(tx, target, limit)
		})
		return swept
	}
	expect := func(what string, swept, wantSwept, dead, secrets int) {
		t.Helper()
		counts := w.View().OutboxCounts(target)
		if n := len(w.View().NotificationTarget(target).Webhook.Secrets); swept != wantSwept || counts.Dead != dead || counts.Pending != 1 || n != secrets {
			t.Errorf("%s: %d swept, %+v left, %d secrets", what, swept, counts, n)
		}
	}
	expect("at once", sweep(10), 0, 2, 2)
	w.Advance(autoscaling.SecretOverlap)
	expect("after a day", sweep(10), 0, 2, 1)
	w.Advance(autoscaling.DeadLetterRetention - autoscaling.SecretOverlap)
	expect("after a week", sweep(10), 1, 1, 1)
	w.Advance(time.Hour)
	expect("none at once", sweep(0), 0, 1, 1)
	expect("later", sweep(10), 1, 0, 1)
}
