package fsm

import (
	"slices"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/test/tier"
)

func updateOf(g *autoscaling.Group) autoscaling.Event {
	return autoscaling.Event{Type: autoscaling.EventGroupUpdated, Namespace: g.Namespace, GroupID: g.ID, Group: g.UID}
}

func groupNamed(uid autoscaling.UID, namespace, id string) *autoscaling.Group {
	g := &autoscaling.Group{State: autoscaling.GroupActive}
	g.Meta = autoscaling.Meta{UID: uid, Namespace: namespace, ID: id}
	return g
}

func indexesBefore(v View, index uint64, group string) (indexes []uint64) {
	for e := range v.EventsBefore(index, group) {
		if e.GroupID == group {
			indexes = append(indexes, e.Index)
		}
	}
	return indexes
}

func TestTheUpdatesOfAQuietGroupOutlastTheLog(t *testing.T) {
	tier.Long(t)
	l := newLeader(t)
	web, staged, admin := groupNamed("a", "default", "web"), groupNamed("b", "staging", "web"), groupNamed("c", "default", "web-admin")
	l.do(func(tx *Tx) {
		tx.Emit(updateOf(web))    // 1
		tx.Emit(updateOf(staged)) // 2
		tx.Emit(updateOf(web))    // 3
		step := updateOf(web)
		step.Activity = 1
		tx.Emit(step) // 4 is not kept
		for range MaxGroupEvents + 5 {
			tx.Emit(updateOf(admin))
		}
	})
	l.do(func(tx *Tx) {
		for range MaxEvents {
			tx.Emit(autoscaling.Event{Type: autoscaling.EventInstanceState})
		}
		tx.Emit(updateOf(web))
	})
	for name, m := range map[string]*Machine{"leader": l.m, "follower": replay(t, l.log), "restored": restored(t, snapshotOf(t, l.m))} {
		v := m.View()
		last := v.LastEvent()
		if got := indexesBefore(v, last+1, "web"); !slices.Equal(got, []uint64{last, 3, 2, 1}) {
			t.Errorf("%s: web has the events %v", name, got)
		}
		if got := indexesBefore(v, 3, "web"); !slices.Equal(got, []uint64{2, 1}) {
			t.Errorf("%s: before 3, web has the events %v", name, got)
		}
		if got := indexesBefore(v, last+1, "web-admin"); len(got) != MaxGroupEvents || got[0] != 4+MaxGroupEvents+5 {
			t.Errorf("%s: web-admin has the events %v", name, got)
		}
	}
}

func TestAGroupTakesItsEventsAlongAndLeavesThoseOfItsSuccessor(t *testing.T) {
	tier.Long(t)
	l := newLeader(t)
	first, second := groupNamed("a", "default", "web"), groupNamed("b", "default", "web")
	first.State = autoscaling.GroupDeleted
	l.do(func(tx *Tx) {
		for _, g := range []*autoscaling.Group{first, second} {
			tx.PutGroup(g)
			tx.Emit(updateOf(g))
		}
	})
	l.do(func(tx *Tx) { tx.DeleteGroup(first.UID) })
	if left := replay(t, l.log).View().groupEventsAt(""); len(left) != 1 || left[0].Group != second.UID {
		t.Errorf("left are %+v", left)
	}
}
