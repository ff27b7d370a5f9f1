package fsm

import (
	"bytes"
	"math/rand/v2"
	"reflect"
	"testing"

	"pgregory.net/rapid"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm/codec/codectest"
	"github.com/asctl/as/test/tier"
)

// TestRecordsComeOutOfAnEntryAsTheyWentIn puts random records, with strings that
// repeat within and between them, into one entry.
func TestRecordsComeOutOfAnEntryAsTheyWentIn(t *testing.T) {
	tier.Long(t)
	rapid.Check(t, func(t *rapid.T) {
		r := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 1))
		var changes []change
		for range rapid.IntRange(1, 6).Draw(t, "records") {
			k := kind(rapid.IntRange(1, int(kindCount)-1).Draw(t, "kind"))
			record := byNumber[k].codec.New()
			codectest.Fill(r, record, 0.5)
			c := change{key: recordKey{kind: k}, op: opPut, record: record}
			changes = append(changes, c, c)
			changes = append(changes, change{key: recordKey{k, key{a: "a-group", b: "a-group", n: 7}}, op: opDelete})
		}
		entry, err := encodeEntry(position{1, 1}, position{1, 2}, 3, changes)
		if err != nil {
			t.Fatal(err)
		}
		again, err := encodeEntry(position{1, 1}, position{1, 2}, 3, changes)
		if err != nil || !bytes.Equal(entry, again) {
			t.Fatalf("the same changes are encoded in other bytes: %v", err)
		}
		_, decoded := decodeEntry(t, entry)
		for i, c := range changes {
			if c.op == opDelete {
				if decoded[i].key != c.key {
					t.Fatalf("key %+v is decoded as %+v", c.key, decoded[i].key)
				}
				continue
			}
			expected := throughLibrary(t, c.key.kind, c.record) // which has nil for empty, too
			if !reflect.DeepEqual(unpacked(decoded[i].record), expected) {
				t.Fatalf("%s %+v\nis decoded as %+v", c.key.kind, expected, decoded[i].record)
			}
		}
	})
}

func TestRepeatedStringIsWrittenOnceInAnEntry(t *testing.T) {
	tier.Long(t)
	const message = "a message of some length that both events have"
	put := func(n uint64) change {
		return change{key: recordKey{kindEvent, key{n: n}}, op: opPut, record: &autoscaling.Event{Index: n, Message: message, GroupID: "ab", Subject: "ab"}}
	}
	entry, err := encodeEntry(position{}, position{1, 1}, 1, []change{put(1), put(2)})
	if err != nil {
		t.Fatal(err)
	}
	if n := bytes.Count(entry, []byte(message)); n != 1 {
		t.Errorf("the message is in the entry %d times", n)
	}
	if n := bytes.Count(entry, []byte("ab")); n != 4 {
		t.Errorf("a string that is no longer than a number is in the entry %d times", n)
	}
}
