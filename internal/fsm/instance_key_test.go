package fsm

import (
	"slices"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/test/tier"
)

func TestFilesForOutsideHaveNoKeysOfInstances(t *testing.T) {
	tier.Long(t)
	l := newLeader(t)
	l.putGroup("web")
	l.do(func(tx *Tx) {
		for _, n := range []uint32{10, 9} {
			tx.PutInstanceKey(&autoscaling.InstanceKey{Number: n, Secret: []byte("secret")})
		}
	})
	v := l.m.View()
	outside := v.WithoutKeys()
	if n := len(slices.Collect(outside.InstanceKeys())); n != 0 || outside.GroupByID("default", "web") == nil {
		t.Errorf("the file has %d keys, or no group", n)
	}
	if v.NewestInstanceKey() != 10 || v.InstanceKey(9) == nil {
		t.Error("the cluster has lost its keys")
	}
}

func TestEventsNameTheCallerThatCausedThem(t *testing.T) {
	tier.Long(t)
	l := newLeader(t)
	l.do(func(tx *Tx) {
		tx.Principal = "cert:alice"
		tx.Emit(autoscaling.Event{Type: autoscaling.EventGroupUpdated})
	})
	l.do(func(tx *Tx) { tx.Emit(autoscaling.Event{Type: autoscaling.EventGroupUpdated}) })
	var callers []string
	for e := range l.m.View().Events(0) {
		callers = append(callers, e.Principal)
	}
	if !slices.Equal(callers, []string{"cert:alice", ""}) {
		t.Errorf("%q", callers)
	}
}
