package fsm

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/test/tier"
)

// stage stages the state at a leader.
func (l *leader) stage(v View) {
	l.t.Helper()
	if err := v.Stage(func(fn func(*Tx) error) error { l.do(func(tx *Tx) { _ = fn(tx) }); return nil }); err != nil {
		l.t.Fatal(err)
	}
}

func TestARestoreReplacesTheStateOnEachNodeAlike(t *testing.T) {
	tier.Long(t)
	saved, running := newLeader(t), newLeader(t)
	saved.do(func(tx *Tx) { putEachKind(tx, rand.New(rand.NewPCG(1, 1))) })
	gone := running.putGroup("gone")
	running.do(func(tx *Tx) {
		tx.PutCluster(&autoscaling.Cluster{ID: "running"})
		tx.PutInstance(serving(gone, "i-gone"))
		tx.PutActivity(&autoscaling.Activity{ID: 1000, Group: gone, Status: autoscaling.ActivitySuccessful})
		tx.PutNode(&autoscaling.Node{ID: "n1"})
		tx.RaiseStateLevel(5, "v5")
		tx.PutCertificate(&autoscaling.Certificate{ID: "own"})
		tx.PutACMEAccount(&autoscaling.ACMEAccount{Directory: "d"})
		tx.PutHostMemory(&autoscaling.HostMemory{Provider: "sim", Host: "h1"})
		tx.PutVolumeHome(&autoscaling.VolumeHome{Provider: "sim", Name: "data"})
		tx.PutVolumeOwner(&autoscaling.VolumeOwner{Provider: "sim", Name: "data", Host: "h1"})
		tx.ChangeBackupRecord(autoscaling.BackupKey{}, func(b *autoscaling.BackupRecord) { b.Released = true })
		tx.PutBackupRepository(&autoscaling.BackupRepository{ID: "r"})
		tx.PutAlertLedger(&autoscaling.AlertLedger{Target: goldenTarget})
		tx.PutToken(&autoscaling.Token{ID: "12345678"})
		tx.PutBootstrap(&autoscaling.Bootstrap{Time: 1})
		tx.PutInstanceKey(&autoscaling.InstanceKey{Number: 1})
		tx.PutRequest(&autoscaling.Request{Namespace: "default", ID: "r"})
		for range 300 {
			tx.Emit(autoscaling.Event{Type: autoscaling.EventGroupUpdated, GroupID: "gone", Group: gone})
		}
	})
	running.stage(saved.m.View())
	if err := running.m.View().CheckStage(); err != nil {
		t.Fatal(err)
	}
	// One node reads a Raft snapshot that was taken meanwhile.
	joined, from := restored(t, snapshotOf(t, running.m)), len(running.log)
	running.do(func(tx *Tx) { tx.PutNode(&autoscaling.Node{ID: "n2"}); tx.ReplaceState() })
	running.do(func(tx *Tx) { tx.Emit(autoscaling.Event{Type: autoscaling.EventGroupUpdated}) })
	for _, entry := range running.log[from:] {
		applyEntry(t, joined, entry)
	}
	want := snapshotOf(t, running.m)
	for name, m := range map[string]*Machine{"replay": replay(t, running.log), "snapshot": joined, "restart": restored(t, want)} {
		if !bytes.Equal(want, snapshotOf(t, m)) {
			t.Errorf("%s gives another state", name)
		}
	}

	v := running.m.View()
	if v.Cluster().ID != "running" || v.Node("n2") == nil || v.Request("default", "r") == nil || v.LastEvent() != 301 {
		t.Errorf("something of the running cluster is lost: %+v, event %d", v.Cluster(), v.LastEvent())
	}
	if v.Group(gone) != nil || v.Group(goldenGroup) == nil || v.FindInstance("i-gone") != nil {
		t.Error("the groups are not those of the snapshot")
	}
	for _, k := range kinds {
		if n := len(slices.Collect(k.stored(v.st))); n > 0 != (k.source != fromNeither) && k.name != "host" && k.name != "provider store" && k.name != "released machine" {
			t.Errorf("%d records of kind %s", n, k.name)
		}
	}
	if _, sequence := v.LogPosition(); sequence != uint64(len(running.log)) || v.Stamp() != running.now || v.st.lastActivity != 1000 {
		t.Errorf("position %d, stamp %d, activity %d", sequence, v.Stamp(), v.st.lastActivity)
	}
	if v.FindInstance("i-0a1b2c3d4e5f60718") == nil {
		t.Error("instances are not found by their ids")
	}
}

func TestAnIncompleteStageIsFoundBeforeItIsUsed(t *testing.T) {
	tier.Long(t)
	l := newLeader(t)
	l.putGroup("web")
	l.stage(l.m.View())
	l.do(func(tx *Tx) { tx.delete(kindStaged, key{a: "0000000001"}) })
	if l.m.View().CheckStage() == nil {
		t.Error("it is taken")
	}
	before := l.m.View()
	b := l.m.Begin(1, l.now, &l.ids)
	_ = b.Run(func(tx *Tx) error { tx.ReplaceState(); return errFailing })
	if !b.Empty() || b.IsBarrier() {
		t.Error("a function that fails replaces the state")
	}
	_ = b.Run(func(tx *Tx) error { tx.ReplaceState(); return nil })
	if r := l.m.Apply(&raft.Log{Type: raft.LogCommand, Data: l.seal(b)}).(Result); r.Err == nil || l.m.View() != before {
		t.Errorf("%+v", r)
	}
}
