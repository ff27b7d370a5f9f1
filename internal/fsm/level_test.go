package fsm

import (
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/asctl/as/test/tier"
)

// raised returns a leader of a version that knows level 2, whose state has it.
func raised(t *testing.T) *leader {
	l := newLeader(t)
	l.m.Level = 2
	l.do(func(tx *Tx) { tx.RaiseStateLevel(2, "v2") })
	return l
}

func TestAVersionThatIsTooOldNamesTheOneThatIsNeeded(t *testing.T) {
	tier.Long(t)
	l := raised(t)
	wants := func(err error) {
		t.Helper()
		var older *LevelError
		if !errors.As(err, &older) || !isOlder(err) || !strings.Contains(err.Error(), "start version v2 or a later one") {
			t.Errorf("error is %v", err)
		}
	}
	old := NewMachine()
	old.Level = 1
	for i, entry := range l.log {
		if r := old.Apply(&raft.Log{Index: uint64(i), Data: entry}).(Result); i == len(l.log)-1 {
			wants(r.Err)
		}
	}
	if old.View().StateLevel().Level != 1 {
		t.Error("the entry was applied")
	}
	snapshot := snapshotOf(t, l.m)
	restarted := NewMachine()
	restarted.Level = 1
	wants(restarted.Restore(io.NopCloser(readerOf(snapshot))))
	restarted.Level = 2
	err := restarted.Restore(io.NopCloser(readerOf(snapshot)))
	if state := restarted.View().StateLevel(); err != nil || state.Version != "v2" {
		t.Errorf("%v, %+v", err, state)
	}
}

func TestTheLevelNeverFalls(t *testing.T) {
	tier.Long(t)
	l := raised(t)
	defer func() {
		if recover() == nil {
			t.Error("it fell")
		}
	}()
	_ = l.m.Begin(1, l.now, &l.ids).Run(func(tx *Tx) error { tx.RaiseStateLevel(1, "v1"); return nil })
}
