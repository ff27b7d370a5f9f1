package fsm

import (
	"slices"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/test/tier"
)

func TestLiveGroupsAreThoseWithInstancesThatAreNotFinal(t *testing.T) {
	tier.Long(t)
	l := newLeader(t)
	l.do(func(tx *Tx) {
		for id, states := range map[string][]autoscaling.InstanceState{
			"empty":  nil,
			"over":   {autoscaling.Initial, autoscaling.Terminated},
			"living": {autoscaling.Initial},
		} {
			g := &autoscaling.Group{Meta: autoscaling.Meta{UID: tx.NewUID(), Namespace: "default", ID: id}}
			g.State = autoscaling.GroupActive
			tx.PutGroup(g)
			instance := tx.NewInstanceID()
			for _, s := range states {
				tx.PutInstance(&autoscaling.Instance{InstanceSpec: &autoscaling.InstanceSpec{Group: g.UID}, ID: instance, State: s})
			}
		}
	})
	var found []string
	for g := range l.m.View().LiveGroups() {
		found = append(found, g.ID)
	}
	if !slices.Equal(found, []string{"living"}) {
		t.Errorf("live groups are %v", found)
	}
}

func TestSameInstancesTellsWhetherInstancesHaveChanged(t *testing.T) {
	tier.Long(t)
	l := newLeader(t)
	a, b := l.putGroup("a"), l.putGroup("b")
	l.do(func(tx *Tx) { tx.PutInstance(serving(a, "i-1")); tx.PutInstance(serving(b, "i-2")) })
	was := l.m.View()
	l.do(func(tx *Tx) {
		tx.ChangeGroup(a, func(g *autoscaling.Group) bool { g.Labels = map[string]string{"team": "web"}; return true })
		tx.PutInstance(serving(b, "i-3"))
	})
	if now := l.m.View(); !now.SameInstances(was.Reader, a) || now.SameInstances(was.Reader, b) || !now.SameInstances(now.Reader, b) {
		t.Error("the change of a label counts, or a new instance does not")
	}
}

func TestFewLiveGroupsAreFoundAmongMany(t *testing.T) {
	tier.Long(t)
	l, uids := fleet(t, 40, 0)
	l.do(func(tx *Tx) {
		for _, n := range []int{30, 5, 20, 10} {
			tx.PutInstance(typical(uids[n], n))
		}
		tx.DeleteInstance(uids[10], typical(uids[10], 10).ID)
		tx.DeleteGroup(uids[20])
	})
	var found []autoscaling.UID
	for g := range l.m.View().LiveGroups() {
		found = append(found, g.UID)
	}
	if want := []autoscaling.UID{uids[5], uids[30]}; !slices.Equal(found, want) {
		t.Errorf("live groups %v, want %v", found, want)
	}
}
