package fsm_test

import (
	"fmt"
	"runtime"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/test/tier"
)

// Instances are launched in portions, with ascending ids, and each changes a few times until it serves.
func TestAGrowingGroupKeepsFewOldVersionsInMemory(t *testing.T) {
	tier.Long(t)
	const portions, portion = 150, 100
	m := fsm.NewMachine()
	do := func(index int, fn func(tx *fsm.Tx)) {
		b := m.Begin(1, 1, nil)
		_ = b.Run(func(tx *fsm.Tx) error { fn(tx); return nil })
		entry, err := b.Seal()
		if err != nil {
			t.Fatal(err)
		}
		if r := m.Apply(&raft.Log{Index: uint64(index), Term: 1, Type: raft.LogCommand, Data: entry}).(fsm.Result); r.Skipped || r.Err != nil {
			t.Fatalf("%+v", r)
		}
	}
	do(1, func(tx *fsm.Tx) {
		tx.PutGroup(&autoscaling.Group{Meta: autoscaling.Meta{UID: "g", Namespace: "default", ID: "g"}})
	})
	objects := func() float64 {
		runtime.GC()
		var stats runtime.MemStats
		runtime.ReadMemStats(&stats)
		return float64(stats.HeapObjects)
	}
	before := objects()
	for n := range 3 * portions {
		do(n+2, func(tx *fsm.Tx) {
			for i := range portion {
				tx.PutInstance(&autoscaling.Instance{
					InstanceSpec: &autoscaling.InstanceSpec{Group: "g"},
					ID:           autoscaling.InstanceID(fmt.Sprintf("i-%017x", n/3*portion+i)), State: autoscaling.Pending, Attempts: int32(n % 3),
				})
			}
		})
	}
	// The record, its id, its key by creation, and parts of the nodes.
	if each := (objects() - before) / (portions * portion); each > 3.8 {
		t.Errorf("%.2f objects for each instance", each)
	}
	runtime.KeepAlive(m)
}
