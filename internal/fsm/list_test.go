package fsm

import (
	"cmp"
	"iter"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/test/tier"
)

// checkList compares a list, entered at every place, with the records that it must have.
func checkList[T comparable](t *rapid.T, name string, l List[T], records iter.Seq[T]) {
	want := slices.Collect(records)
	if l.Len != len(want) {
		t.Fatalf("%s: the length is %d, but there are %d records", name, l.Len, len(want))
	}
	for i := range len(want) + 1 {
		if got := slices.Collect(l.From(i)); !slices.Equal(got, want[i:]) {
			t.Fatalf("%s from %d: %v, want %v", name, i, got, want[i:])
		}
		if i < len(want) && l.At(i) != want[i] {
			t.Fatalf("%s at %d: %v, want %v", name, i, l.At(i), want[i])
		}
	}
	all := map[T]bool{}
	for record := range l.AnyOrder {
		all[record] = true
	}
	if len(all) != len(want) {
		t.Fatalf("%s: %d records in any order, want %d", name, len(all), len(want))
	}
}

func byCreation(instances iter.Seq[*autoscaling.Instance]) iter.Seq[*autoscaling.Instance] {
	return slices.Values(slices.SortedFunc(instances, func(a, b *autoscaling.Instance) int {
		return cmp.Or(cmp.Compare(a.CreateTime, b.CreateTime), cmp.Compare(a.ID, b.ID))
	}))
}

func activityID(a *autoscaling.Activity) autoscaling.ActivityID { return a.ID }
func instanceID(i *autoscaling.Instance) autoscaling.InstanceID { return i.ID }

// checkIDs is checkList for records that each read decodes again.
func checkIDs[T any, ID comparable](t *rapid.T, name string, l List[T], records iter.Seq[T], id func(T) ID) {
	checkList(t, name, List[ID]{
		Len: l.Len, From: func(i int) iter.Seq[ID] { return mapped(l.From(i), id) }, AnyOrder: mapped(l.AnyOrder, id),
	}, mapped(records, id))
}

func TestListsHaveTheRecordsFromEveryPlaceOn(t *testing.T) {
	tier.Long(t)
	if testing.Short() {
		t.Skip("it needs many records")
	}
	rapid.Check(t, func(t *rapid.T) {
		m, ids := NewMachine(), countedIDs{}
		for batch := range rapid.IntRange(1, 8).Draw(t, "batches") {
			b := m.Begin(1, autoscaling.Time(1000+batch/2), &ids)
			for range rapid.IntRange(1, 4).Draw(t, "functions") {
				runAny(t, b)
			}
			entry, err := b.Seal()
			if err != nil {
				t.Fatal(err)
			}
			applyEntry(t, m, entry)
		}
		v := m.View()
		for _, namespace := range []string{"", "default", "other", "none"} {
			checkList(t, "groups", v.GroupList(namespace), v.Groups(namespace))
			checkList(t, "configurations", v.ConfigurationList(namespace), v.Configurations(namespace))
			checkList(t, "targets", v.NotificationTargetList(namespace), v.NotificationTargets(namespace))
		}
		for g := range v.Groups("") {
			checkList(t, "instances", v.InstanceList(g.UID), byCreation(v.Instances(g.UID)))
			every := append(slices.Collect(v.Instances(g.UID)), slices.Collect(v.FinalInstances(g.UID))...)
			checkIDs(t, "all instances", v.AllInstanceList(g.UID), byCreation(slices.Values(every)), instanceID)
			for since := range autoscaling.Time(6) {
				older := func(i *autoscaling.Instance) bool { return i.CreateTime < 1000+since }
				want := slices.DeleteFunc(slices.Collect(byCreation(v.Instances(g.UID))), older)
				if got := slices.Collect(v.InstancesSince(g.UID, 1000+since)); !slices.Equal(got, want) {
					t.Fatalf("instances since %d: %v, want %v", since, got, want)
				}
			}
			others := func(i *autoscaling.Instance) bool { return !i.Replacing() }
			want := slices.DeleteFunc(slices.Collect(v.Instances(g.UID)), others)
			if got := slices.Collect(v.ReplacingInstances(g.UID)); !slices.Equal(got, want) {
				t.Fatalf("replacements: %v, want %v", got, want)
			}
			checkIDs(t, "activities", v.ActivityList(g.UID), v.Activities(g.UID), activityID)
		}
		for target := range v.NotificationTargets("") {
			checkList(t, "deliveries", v.DeliveryList(target.UID), v.Deliveries(target.UID))
			checkList(t, "dead letters", v.DeadLetterList(target.UID), v.DeadLetters(target.UID))
		}
	})
}

// A table of several levels has the counts that a list relies on, also after deletes.
func TestListsOfLongTables(t *testing.T) {
	tier.Long(t)
	rapid.Check(t, func(t *rapid.T) {
		var numbers table[int, int]
		e := new(epoch)
		for _, n := range rapid.SliceOfN(rapid.IntRange(0, 3000), 0, 3000).Draw(t, "set") {
			edit(&numbers, e).set(n, n)
		}
		for _, n := range rapid.SliceOfN(rapid.IntRange(0, 3000), 0, 2000).Draw(t, "deleted") {
			numbers.delete(e, n)
		}
		want := slices.Collect(values(numbers.all(nil)))
		l := listOf(numbers.span(), itself)
		if l.Len != len(want) {
			t.Fatalf("%d of %d", l.Len, len(want))
		}
		for i, n := range want {
			if l.At(i) != n || countBelow(&numbers, n) != i || newestFirst(&numbers, itself).At(l.Len-1-i) != n {
				t.Fatalf("%d is not at %d", n, i)
			}
		}
	})
}
