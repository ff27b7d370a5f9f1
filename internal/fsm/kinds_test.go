package fsm

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/internal/fsm/codec"
	"github.com/asctl/as/test/tier"
)

// decoded returns a record that a state has stored.
func decoded(k kind, stored any) any {
	if past, encoded := stored.(codec.Encoded); encoded {
		return byNumber[k].codec.Decode(past)
	}
	return stored
}

func TestTableHasEveryKindWithAllItsAttributes(t *testing.T) {
	tier.Long(t)
	names := map[string]bool{}
	for number := kindCluster; number < kindCount; number++ {
		k := lookup(uint64(number))
		if k == nil {
			t.Errorf("kind %d has no entry", number)
			continue
		}
		if k.kind != number || k.name == "" || names[k.name] || number.String() != k.name {
			t.Errorf("kind %d has the entry of kind %d, or the name %q is taken", number, k.kind, k.name)
		}
		names[k.name] = true
	}
	if len(kinds) != int(kindCount)-1 || lookup(0) != nil || lookup(uint64(kindCount)) != nil {
		t.Errorf("the table has %d entries for %d kinds", len(kinds), kindCount-1)
	}
}

// TestRecordsOfEveryKindAreFoundAndRemovedByTheirKey uses the table alone, as log and
// snapshot do.
func TestRecordsOfEveryKindAreFoundAndRemovedByTheirKey(t *testing.T) {
	tier.Long(t)
	l := newLeader(t)
	l.do(func(tx *Tx) { putEachKind(tx, rand.New(rand.NewPCG(1, 1))) })
	st := l.m.View().st.fork()
	for _, k := range slices.Backward(kinds) { // a record before the one that it belongs to
		all := slices.Collect(k.stored(st))
		if len(all) == 0 {
			t.Errorf("the state has no %s", k.name)
		}
		for _, stored := range slices.Backward(all) { // the newest event first
			record := decoded(k.kind, stored)
			if removed := k.remove(st, k.key(record)); !reflect.DeepEqual(removed, record) {
				t.Errorf("%s %+v: remove returns %+v", k.name, k.key(record), removed)
			}
			if !k.permanent && k.remove(st, k.key(record)) != nil {
				t.Errorf("%s %+v is removed twice", k.name, k.key(record))
			}
		}
		for record := range k.stored(st) {
			t.Errorf("%s %+v is left", k.name, record)
		}
	}
}

// TestKindIsNamedOnlyInTheTableAndByItsOperations keeps new kinds cheap: log, snapshot,
// subscriptions and undo know them by the table.
func TestKindIsNamedOnlyInTheTableAndByItsOperations(t *testing.T) {
	tier.Long(t)
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	named := map[string][]string{}
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		for _, word := range strings.FieldsFunc(string(source), func(r rune) bool { return !('a' <= r && r <= 'z' || 'A' <= r && r <= 'Z') }) {
			if strings.HasPrefix(word, "kind") && len(word) > 5 && word[4] < 'a' && word != "kindCount" && !slices.Contains(named[word], file) {
				named[word] = append(named[word], file)
			}
		}
	}
	if len(named) != int(kindCount)-1 {
		t.Errorf("%d kinds are named", len(named))
	}
	for kind, files := range named {
		if len(files) != 2 || !slices.Contains(files, "kinds.go") {
			t.Errorf("%s is named in %v, not in kinds.go and one other file", kind, files)
		}
	}
}
