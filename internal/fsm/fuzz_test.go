package fsm

import (
	"bytes"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/asctl/as/test/tier"
)

// FuzzEntry checks that an entry is applied as a whole, or stops the machine and changes nothing. Each state that comes
// of it can be saved and read again.
func FuzzEntry(f *testing.F) {
	tier.Long(f)
	l := small(f)
	for _, entry := range l.log { // each once more, as the next one
		head, changes := decodeEntry(f, entry)
		next, err := encodeEntry(l.m.View().st.at, position{9, 9}, head.stamp, changes)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(next)
	}
	snapshot := snapshotOf(f, l.m)
	f.Fuzz(func(t *testing.T, entry []byte) {
		m := restored(t, snapshot)
		before := stateBytes(t, m.View().st)
		result := m.Apply(&raft.Log{Index: 17, Data: entry}).(Result)
		after := stateBytes(t, m.View().st)
		if (result.Err != nil || result.Skipped) && !bytes.Equal(before, after) {
			t.Fatalf("the state changed with %+v", result)
		}
		if result.Err == nil {
			restored(t, after)
		}
	})
}
