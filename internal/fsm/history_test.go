package fsm

import (
	"bytes"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/test/tier"
)

// putPast puts an ended activity and a final instance of about a kilobyte each.
func putPast(tx *Tx, group autoscaling.UID) {
	long := note.Text(strings.Repeat("0123456789", 100))
	tx.PutActivity(&autoscaling.Activity{
		ID: tx.NewActivityID(), Group: group, Status: autoscaling.ActivitySuccessful, StartTime: tx.Now(), EndTime: tx.Now(), Message: long,
	})
	tx.PutInstance(&autoscaling.Instance{
		InstanceSpec: &autoscaling.InstanceSpec{Group: group},
		Trouble:      &autoscaling.Trouble{Failure: long},
		ID:           tx.NewInstanceID(), State: autoscaling.Terminated, EndTime: tx.Now(),
	})
}

// pastOf returns how many ended activities and final instances a group has.
func pastOf(v View, group autoscaling.UID) (activities, instances int) {
	for range v.EndedActivities(group) {
		activities++
	}
	for range v.OldestInstances(group) {
		instances++
	}
	return activities, instances
}

func TestHistoryOfAGroupIsBounded(t *testing.T) {
	tier.Long(t)
	l := newLeader(t)
	busy, quiet := l.putGroup("busy"), l.putGroup("quiet")
	l.do(func(tx *Tx) { putPast(tx, quiet) })
	var newest autoscaling.ActivityID
	for range 50 {
		l.do(func(tx *Tx) {
			for range 100 {
				putPast(tx, busy)
			}
			newest = tx.b.lastActivity
		})
	}
	for name, m := range map[string]*Machine{"leader": l.m, "follower": replay(t, l.log), "restored": restored(t, snapshotOf(t, l.m))} {
		v := m.View()
		s := v.shard(busy)
		activities, instances := pastOf(v, busy)
		if s.endedBytes > autoscaling.MaxGroupHistoryBytes || s.endedBytes < autoscaling.MaxGroupHistoryBytes-2000 || activities != s.ended() {
			t.Errorf("%s: %d activities of %d bytes are kept", name, activities, s.endedBytes)
		}
		if instances != autoscaling.MaxFinalInstances {
			t.Errorf("%s: %d final instances are kept", name, instances)
		}
		if v.Activity(newest) == nil || v.Activity(newest-5000+2) != nil {
			t.Errorf("%s: not the oldest activities are gone", name)
		}
		if activities, instances := pastOf(v, quiet); activities != 1 || instances != 1 {
			t.Errorf("%s: the quiet group has %d activities and %d instances", name, activities, instances)
		}
		if broken := v.CheckInvariants(); len(broken) > 0 {
			t.Errorf("%s: %q", name, broken)
		}
		if !bytes.Equal(snapshotOf(t, m), snapshotOf(t, l.m)) {
			t.Errorf("%s: differs from the leader", name)
		}
	}
}

func TestWhatEndedInThisMomentIsNotForgotten(t *testing.T) {
	tier.Long(t)
	l := newLeader(t)
	web := l.putGroup("web")
	l.do(func(tx *Tx) {
		for range autoscaling.MaxFinalInstances + 10 {
			putPast(tx, web)
		}
		if activities, instances := pastOf(View{tx.Reader}, web); activities != instances || instances != autoscaling.MaxFinalInstances+10 {
			t.Errorf("%d activities and %d instances are left", activities, instances)
		}
	})
	l.do(func(tx *Tx) {
		if n := tx.ForgetHistory(web, 4); n != 4 {
			t.Errorf("%d are forgotten, 4 allowed", n)
		}
		if n := tx.ForgetHistory(web, 100); n != 6 {
			t.Errorf("%d are forgotten, 6 exceed the limit", n)
		}
	})
}

func TestFullClusterSharesItsHistoryEqually(t *testing.T) {
	tier.Long(t)
	st := (&state{}).fork()
	for n := range 1000 {
		st.putGroup(group(autoscaling.UID(strings.Repeat("x", n+1)), strings.Repeat("x", n+1)))
	}
	st.historyBytes = autoscaling.MaxHistoryBytes
	if limit := st.historyLimit(); limit != autoscaling.MaxGroupHistoryBytes {
		t.Errorf("the limit is %d although there is room", limit)
	}
	st.historyBytes++
	if limit := st.historyLimit(); limit != autoscaling.MaxHistoryBytes/2000 {
		t.Errorf("the limit is %d", limit)
	}
}
