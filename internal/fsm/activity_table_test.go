package fsm

import (
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/asctl/as/internal/autoscaling"
)

// activityModel has the revision of each activity of a table. Those with an odd one have ended.
type activityModel map[autoscaling.ActivityID]int32

func keptOf(id autoscaling.ActivityID, revision int32) keptActivity {
	a := &autoscaling.Activity{ID: id, From: revision}
	if revision%2 == 1 {
		return keptActivity{past: activityCodec.Encode(a)}
	}
	return keptActivity{record: a}
}

func (m activityModel) check(t *rapid.T, table *activityTable, mutable *epoch) {
	ids := slices.Sorted(maps.Keys(m))
	same := func(what string, got []*autoscaling.Activity, want []autoscaling.ActivityID) {
		if !slices.EqualFunc(got, want, func(a *autoscaling.Activity, id autoscaling.ActivityID) bool {
			return a != nil && a.ID == id && a.From == m[id]
		}) {
			t.Fatalf("%s: got %+v, want %v of %v", what, got, want, m)
		}
	}
	same("all", slices.Collect(mapped(values(table.all(mutable)), decodeActivity)), ids)
	var found []*autoscaling.Activity
	for id := range table.last + 2 {
		if a, ok := table.get(id); ok {
			found = append(found, decodeActivity(a))
		}
	}
	same("get", found, ids)
	if at := slices.IndexFunc(ids, func(id autoscaling.ActivityID) bool { return m[id]%2 == 1 }); at >= 0 {
		same("oldest ended", []*autoscaling.Activity{table.oldestEnded()}, ids[at:at+1])
	} else if a := table.oldestEnded(); a != nil {
		t.Fatalf("activity %d has not ended", a.ID)
	}
	slices.Reverse(ids)
	same("backward", slices.Collect(mapped(table.backward(mutable), decodeActivity)), ids)
	first := rapid.IntRange(0, len(ids)).Draw(t, "first")
	same("list", slices.Collect(table.list().From(first)), ids[first:])
	if table.len() != len(ids) {
		t.Fatalf("the length is %d, want %d", table.len(), len(ids))
	}
}

func TestActivityTableIsAnOrderedMapThatEarlierStatesShare(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var table, frozen activityTable
		model, frozenModel, mutable := activityModel{}, activityModel{}, new(epoch)
		set := func(id autoscaling.ActivityID) {
			revision, known := model[id]
			model[id] = rapid.Int32Range(0, 1000).Draw(t, "revision")
			before, replaced := table.set(mutable, id, keptOf(id, model[id]))
			if replaced != known || known && decodeActivity(before).From != revision {
				t.Fatalf("activity %d replaced %+v, want revision %d", id, before, revision)
			}
		}
		anyID := func() autoscaling.ActivityID {
			return autoscaling.ActivityID(rapid.Uint64Range(1, uint64(table.last)+1).Draw(t, "id"))
		}
		t.Repeat(map[string]func(*rapid.T){
			"add": func(t *rapid.T) {
				for range rapid.IntRange(1, mostListed+2).Draw(t, "count") {
					set(table.last + 2)
				}
			},
			"set": func(*rapid.T) { set(anyID()) },
			"delete": func(*rapid.T) {
				id := anyID()
				table.delete(mutable, id)
				delete(model, id)
			},
			"freeze": func(*rapid.T) { frozen, frozenModel, mutable = table, maps.Clone(model), new(epoch) },
			"drop":   func(*rapid.T) { table, model, mutable = frozen, maps.Clone(frozenModel), new(epoch) },
			"": func(t *rapid.T) {
				model.check(t, &table, mutable)
				frozenModel.check(t, &frozen, nil)
			},
		})
	})
}

func TestIterationOverActivitiesIgnoresWritesDuringIt(t *testing.T) {
	const count = mostListed + 5 // some are in the tree, some in the list
	for _, backward := range []bool{false, true} {
		table, mutable := activityTable{}, new(epoch)
		for id := range autoscaling.ActivityID(count) {
			table.set(mutable, id+1, keptOf(id+1, 0))
		}
		activities := values(table.all(mutable))
		if backward {
			activities = table.backward(mutable)
		}
		seen := 0
		for a := range activities {
			table.delete(mutable, a.record.ID)
			table.set(mutable, table.last+1, keptOf(table.last+1, 0))
			if seen++; a.record.ID > count {
				t.Fatalf("backward %t: activity %d was added during the iteration", backward, a.record.ID)
			}
		}
		if seen != count {
			t.Errorf("backward %t: saw %d activities, want %d", backward, seen, count)
		}
	}
}
