package fsm

import (
	"bytes"
	"slices"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
)

func TestFollowersAgreeThatABackupRecordIsGone(t *testing.T) {
	keys := []autoscaling.BackupKey{{}, {Namespace: "shop", Volume: "data"}, {Namespace: "shop", Group: "db", Path: "/my data"}}
	l := newLeader(t)
	for _, k := range keys {
		for _, released := range []bool{true, false} {
			l.do(func(tx *Tx) { tx.ChangeBackupRecord(k, func(b *autoscaling.BackupRecord) { b.Released = released }) })
		}
	}
	follower := replay(t, l.log)
	if !bytes.Equal(snapshotOf(t, l.m), snapshotOf(t, follower)) {
		t.Error("the follower's state differs")
	}
	if stored := follower.View().CountRecords()["backup record"]; stored != 0 {
		t.Errorf("the follower stores %d records", stored)
	}
}

func TestAnEmptyBackupRecordOfAnOlderStateIsNotListed(t *testing.T) {
	l := newLeader(t)
	l.do(func(tx *Tx) {
		tx.put(kindBackup, &autoscaling.BackupRecord{Key: autoscaling.BackupKey{Namespace: "shop", Volume: "data"}})
	})
	if listed := slices.Collect(l.m.View().BackupRecords()); len(listed) > 0 {
		t.Errorf("the state lists %v", listed)
	}
}

// Nodes of two versions compare their encoded states, so the order is part of the format.
func TestBackupRecordsSortAsThePartsOfTheirKeys(t *testing.T) {
	keys := []autoscaling.BackupKey{
		{}, {Namespace: "a", Group: "db", Path: "/z"}, {Namespace: "a", Group: "db-2", Path: "/a"},
		{Namespace: "a", Volume: "v"}, {Namespace: "a", Volume: "v-2"}, {Namespace: "a-2", Volume: "a"},
	}
	var names []string
	for _, k := range keys {
		id := backupKey(k)
		names = append(names, id.name())
	}
	if !slices.IsSorted(names) {
		t.Errorf("%q", names)
	}
}
