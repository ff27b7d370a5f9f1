package cluster

import (
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/test/tier"
)

// storeTerms stores entries with the terms, from index on.
func storeTerms(t *testing.T, logs raft.LogStore, index uint64, terms ...uint64) {
	t.Helper()
	for n, term := range terms {
		must(t, logs.StoreLog(&raft.Log{Index: index + uint64(n), Term: term}))
	}
}

func TestALogFollowsItsNewestSnapshot(t *testing.T) {
	tier.Long(t)
	for name, test := range map[string]struct {
		before      func(raft.LogStore)
		first, last uint64
	}{
		"no log":                    {func(raft.LogStore) {}, 0, 0},
		"the snapshot's own log":    {func(l raft.LogStore) { storeTerms(t, l, 1, 1, 1, 2, 2) }, 1, 4},
		"another entry at its end":  {func(l raft.LogStore) { storeTerms(t, l, 1, 1, 1, 1, 1) }, 4, 4},
		"a log that ends before it": {func(l raft.LogStore) { storeTerms(t, l, 1, 1, 1) }, 0, 0},
		"a log that begins after":   {func(l raft.LogStore) { storeTerms(t, l, 4, 2, 2) }, 4, 5},
	} {
		t.Run(name, func(t *testing.T) {
			store, files := raft.NewInmemStore(), raft.NewInmemSnapshotStore()
			test.before(store)
			logs, snapshots, err := anchorLog(store, files)
			must(t, err)
			_, transport := raft.NewInmemTransport("")
			sink, err := snapshots.Create(1, 3, 2, raft.Configuration{}, 1, transport)
			must(t, err)
			must(t, sink.Close())
			first, _ := store.FirstIndex()
			last, _ := store.LastIndex()
			if first != test.first || last != test.last {
				t.Errorf("the log has entries %d to %d, want %d to %d", first, last, test.first, test.last)
			}
			var entry raft.Log
			if err := logs.GetLog(3, &entry); err != nil || entry.Index != 3 || entry.Term != 2 {
				t.Errorf("the snapshot's last entry is %+v, %v", entry, err)
			}
			if err := logs.GetLog(2, &entry); test.first != 1 && err == nil {
				t.Errorf("the entry before it is %+v", entry)
			}
			// A node that is started again finds the same.
			logs, _, err = anchorLog(store, files)
			must(t, err)
			if err := logs.GetLog(3, &entry); err != nil || entry.Term != 2 {
				t.Errorf("after a start, the snapshot's last entry is %+v, %v", entry, err)
			}
		})
	}
}

// A leader that did not get a response sends a snapshot that the follower has long passed.
func TestEntriesAfterAnOlderSnapshotAreAppliedAgain(t *testing.T) {
	tier.Long(t)
	dir := t.TempDir() + "/data"
	n, stop := lone(t, dir)
	writeTo(t, n, "x")
	future := n.raft.Load().Snapshot()
	must(t, future.Error())
	meta, snapshot, err := future.Open()
	must(t, err)
	writeTo(t, n, "y")
	must(t, stop())
	d, err := openDirectory(dir, "n1", hclog.NewNullLogger())
	must(t, err)
	defer func() { must(t, d.close()) }()
	last, err := d.logs.LastIndex()
	must(t, err)
	var after []*raft.Log
	for i := meta.Index + 1; i <= last; i++ {
		entry := new(raft.Log)
		must(t, d.logs.GetLog(i, entry))
		after = append(after, entry)
	}

	g := &guard{machine: fsm.NewMachine(), fatal: func(err error) { t.Error(err) }}
	g.index.Store(last) // it was there before
	must(t, g.Restore(snapshot))
	g.ApplyBatch(after)
	if v := g.machine.View(); v.Node("x") == nil || v.Node("y") == nil {
		t.Errorf("x is %v, y is %v", v.Node("x"), v.Node("y"))
	}
}
