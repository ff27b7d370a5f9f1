package upkeep

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

type fixedIDs struct{}

func (fixedIDs) UID() autoscaling.UID               { return "new" }
func (fixedIDs) InstanceID() autoscaling.InstanceID { panic("no instance is made") }

func TestARecoveryComesAfterAnIncarnationFromAClockThatWasAhead(t *testing.T) {
	w := newState(t)
	w.do(func(tx *fsm.Tx) { tx.PutCluster(&autoscaling.Cluster{ID: "c", Name: "test", Incarnation: "b"}) })
	met := autoscaling.NextIncarnation(w.Now.Add(1<<60), "met")
	if got := Recovered(w.View(), w.Now, fixedIDs{}, met).Cluster().Incarnation; !got.Replaces(met) {
		t.Errorf("%s is not later than %s", got, met)
	}
}

func TestARecoveredStateIsHeldAsANewIncarnation(t *testing.T) {
	w := newState(t)
	w.do(func(tx *fsm.Tx) {
		tx.PutCluster(&autoscaling.Cluster{ID: "c", Name: "test", Incarnation: "b", AcceptedIncarnations: []autoscaling.UID{"a"}})
		tx.PutNotificationTarget(&autoscaling.NotificationTarget{Meta: autoscaling.Meta{UID: "t", Namespace: "default", ID: "t"}})
		tx.PutDelivery(&autoscaling.Delivery{Target: "t", ID: 1, State: autoscaling.DeliveryPending})
	})
	v := Recovered(w.View(), w.Now, fixedIDs{})
	c := v.Cluster()
	if c.ID != "c" || !c.Incarnation.Replaces("b") || len(c.AcceptedIncarnations) != 2 || c.Hold == nil || c.Hold.StateTime != w.Now {
		t.Errorf("%+v", c)
	}
	if !assess.HasCondition(v.Group("g"), autoscaling.ConditionRestored) {
		t.Error("the group does not say so")
	}
	if d := v.Delivery("t", 1); d.State != autoscaling.DeliveryDead || !strings.Contains(d.LastError.String(), "restored") {
		t.Errorf("%+v", d)
	}
	if broken := v.CheckInvariants(); len(broken) > 0 {
		t.Error(broken)
	}
}

func TestARecoveryOfAHeldStateKeepsWhatTheHoldSays(t *testing.T) {
	w := newState(t)
	w.do(func(tx *fsm.Tx) {
		tx.PutCluster(&autoscaling.Cluster{ID: "c", Name: "test", Incarnation: "b", Hold: &autoscaling.Hold{StateTime: 7, Foreign: true}})
	})
	if hold := Recovered(w.View(), w.Now, fixedIDs{}).Hold(); hold.StateTime != 7 || !hold.Foreign {
		t.Errorf("%+v", hold)
	}
}
