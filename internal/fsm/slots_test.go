package fsm

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/test/tier"
)

// firstSlot is in the middle of a block.
const firstSlot = autoscaling.Time(1_800_000_000_000_000)

func slotStart(n int) autoscaling.Time { return firstSlot.Add(time.Duration(n) * autoscaling.Slot) }

func trackingRule(group autoscaling.UID, metric string, target float64) *autoscaling.Rule {
	return &autoscaling.Rule{
		Meta: autoscaling.Meta{UID: "rule", ID: "cpu"}, Group: group,
		TargetTracking: &autoscaling.TrackingRule{Metric: autoscaling.Metric{Source: "push", Name: metric}, Target: target},
	}
}

// withSlots returns a leader with a group whose rule "cpu" and whose history have the slots 0 to n-1.
func withSlots(t *testing.T, n int) (*leader, autoscaling.UID) {
	l := raised(t)
	g := l.putGroup("web")
	l.do(func(tx *Tx) {
		tx.PutRule(trackingRule(g, "m", 80))
		for slot := range n {
			putSlots(tx, g, slot)
		}
	})
	return l, g
}

func putSlots(tx *Tx, g autoscaling.UID, n int) {
	const size = autoscaling.MaxSize
	tx.PutLearned(g, "cpu", autoscaling.Learned{Start: slotStart(n), Weights: []float64{0.1, -2}})
	tx.PutLearnedSlot(g, "cpu", slotStart(n), autoscaling.LearnedSlot{Load: float32(n), Shortfall: 0.5})
	tx.PutHistorySlot(g, autoscaling.HistorySlot{
		Start: slotStart(n), Load: float32(n), Recommendation: 1e9, Desired: size, InService: size - 1,
	}, 0)
}

func learnedLoads(r Reader, g autoscaling.UID) (loads []int) {
	for start, s := range r.LearnedSlots(g, "cpu") {
		if start == slotStart(int(s.Load)) && s.Shortfall == 0.5 {
			loads = append(loads, int(s.Load))
		}
	}
	return loads
}

func TestSlotsAreKeptForTheirRetentionAndSurviveASnapshot(t *testing.T) {
	tier.Long(t)
	const day, block = 288, 36
	l, g := withSlots(t, 15*day)
	for n := 15 * day; n < 15*day+block; n++ { // each phase of a block
		l.do(func(tx *Tx) { putSlots(tx, g, n) })
		size := 0
		for _, b := range l.m.View().st.blocks(g, "") {
			size += len(byNumber[kindSlots].codec.Encode(b))
		}
		if size > 64<<10 {
			t.Fatalf("the history of the largest group has %d bytes", size)
		}
	}
	if entry := l.log[len(l.log)-1]; len(entry) > 1100 {
		t.Errorf("a slot takes %d bytes of the log", len(entry))
	}
	snapshot := snapshotOf(t, l.m)
	if !bytes.Equal(snapshotOf(t, replay(t, l.log)), snapshot) {
		t.Error("a follower has another state")
	}
	v, last := restored(t, snapshot).View(), 15*day+block-1
	history := slices.Collect(v.History(g))
	want := autoscaling.HistorySlot{
		Start: slotStart(last), Load: float32(last), PeakLoad: float32(last), Recommendation: 2_000_000, Desired: 1_000_000, InService: 999_999,
	}
	if n := len(history); n < 14*day || n > 14*day+block || history[n-1] != want {
		t.Errorf("the history has %d slots and ends with %+v", n, history[n-1])
	}
	loads := learnedLoads(v.Reader, g)
	if n := len(loads); n < autoscaling.LearnedSlots || n > autoscaling.LearnedSlots+block || loads[n-1] != last || loads[0] != last-n+1 {
		t.Errorf("the rule has %d slots, from %d to %d", n, loads[0], loads[n-1])
	}
	if learned := v.Learned(g, "cpu"); learned.Start != slotStart(last) || !slices.Equal(learned.Weights, []float64{0.1, -2}) {
		t.Errorf("the rule has learned %+v", learned)
	}
}

func TestSlotsSurviveARestore(t *testing.T) {
	tier.Long(t)
	saved, g := withSlots(t, 50)
	running := raised(t)
	running.stage(saved.m.View())
	running.do(func(tx *Tx) { tx.ReplaceState() })
	v := running.m.View()
	if len(learnedLoads(v.Reader, g)) != 50 || len(slices.Collect(v.History(g))) != 50 || v.Learned(g, "cpu") == nil {
		t.Error("slots are missing")
	}
}

func TestAnEarlierSlotDropsThoseAfterIt(t *testing.T) {
	tier.Long(t)
	l, g := withSlots(t, 100)
	before := l.m.View()
	l.do(func(tx *Tx) { putSlots(tx, g, 2); putSlots(tx, g, 5) })
	if loads := learnedLoads(l.m.View().Reader, g); !slices.Equal(loads, []int{0, 1, 2, 5}) {
		t.Errorf("the rule has the slots %v", loads)
	}
	if n := len(slices.Collect(l.m.View().History(g))); n != 4 {
		t.Errorf("the history has %d slots", n)
	}
	if n := len(learnedLoads(before.Reader, g)); n != 100 {
		t.Errorf("an earlier view has %d slots", n)
	}
}

func TestSlotsGoWithTheirRuleOrGroup(t *testing.T) {
	tier.Long(t)
	for name, c := range map[string]struct {
		change           func(*Tx, autoscaling.UID)
		learned, history bool
	}{
		"another target": {func(tx *Tx, g autoscaling.UID) { tx.PutRule(trackingRule(g, "m", 60)) }, true, true},
		"another metric": {func(tx *Tx, g autoscaling.UID) { tx.PutRule(trackingRule(g, "n", 80)) }, false, true},
		"rule deleted":   {func(tx *Tx, g autoscaling.UID) { tx.DeleteRule(g, "cpu") }, false, true},
		"group deleted":  {func(tx *Tx, g autoscaling.UID) { tx.DeleteGroup(g) }, false, false},
	} {
		l, g := withSlots(t, 50)
		before := snapshotOf(t, l.m)
		b := l.m.Begin(1, l.now, &l.ids)
		_ = b.Run(func(tx *Tx) error { c.change(tx, g); return errFailing })
		if len(learnedLoads(Reader{b.st}, g)) != 50 || !bytes.Equal(snapshotOf(t, l.m), before) {
			t.Errorf("%s: a function that failed has changed slots", name)
		}
		l.do(func(tx *Tx) { c.change(tx, g) })
		v := replay(t, l.log).View()
		if (v.Learned(g, "cpu") != nil) != c.learned || (len(learnedLoads(v.Reader, g)) > 0) != c.learned {
			t.Errorf("%s: learned %+v", name, v.Learned(g, "cpu"))
		}
		if n := len(slices.Collect(v.History(g))); (n > 0) != c.history {
			t.Errorf("%s: the history has %d slots", name, n)
		}
		if broken := v.CheckInvariants(); len(broken) > 0 {
			t.Errorf("%s: %v", name, broken)
		}
	}
}

func TestASlotIsNoChangeOfItsGroup(t *testing.T) {
	tier.Long(t)
	l, g := withSlots(t, 1)
	before, changes := l.m.View(), l.m.Subscribe()
	defer changes.Close()
	l.do(func(tx *Tx) { putSlots(tx, g, 1) })
	if len(changes.Ready) > 0 || l.m.View().shard(g) != before.shard(g) {
		t.Errorf("subscribers are told %+v, or the group was copied", changes.Take())
	}
}
