package fsm

import (
	"bytes"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/test/tier"
)

const webPath, day = autoscaling.GroupPath("default/web"), 24 * time.Hour

// at commits a function at a time.
func (l *leader) at(now autoscaling.Time, fn func(*Tx)) {
	l.t.Helper()
	b := l.m.Begin(1, now, &l.ids)
	_ = b.Run(func(tx *Tx) error { fn(tx); return nil })
	if b.Empty() {
		return
	}
	entry, err := b.Seal()
	if err != nil {
		l.t.Fatal(err)
	}
	applyEntry(l.t, l.m, entry)
	l.log = append(l.log, entry)
}

func setDesired(g autoscaling.UID, n int32) func(*Tx) {
	return func(tx *Tx) {
		next := *tx.Group(g)
		next.Desired = n
		tx.PutGroup(&next)
	}
}

func TestEachSlotOfABusyGroupKeepsItsLowestMeanAndHighestSize(t *testing.T) {
	tier.Long(t)
	l, r := newLeader(t), rand.New(rand.NewPCG(1, 2))
	g := l.putGroup("web")
	start := l.now.Add(day).Truncate(day)
	var bySecond []int32
	for len(bySecond) < int(16*day/time.Second) {
		desired := r.Int32N(300)
		l.at(start.Add(time.Duration(len(bySecond))*time.Second), setDesired(g, desired))
		bySecond = append(bySecond, slices.Repeat([]int32{desired}, 1+r.IntN(1000)>>r.IntN(8))...)
	}
	snapshot := snapshotOf(t, l.m)
	if !bytes.Equal(snapshotOf(t, replay(t, l.log)), snapshot) {
		t.Error("a follower has another state")
	}
	steps := restored(t, snapshot).View().SizeSteps(webPath)
	if len(snapshot) > 100<<10 || len(steps) > 14*288+1100 || steps[0].Start < start.Add(day) {
		t.Errorf("%d changes left %d steps since %s, in %d bytes", len(l.log), len(steps), steps[0].Start, len(snapshot))
	}
	for second := 2*86400 + 1200; second < 16*86400; second += 300 {
		from := start.Add(time.Duration(second) * time.Second)
		to := from.Add(autoscaling.Slot)
		got := autoscaling.SizeRange{Low: math.MaxInt32}
		for n, s := range steps {
			until := to
			if n+1 < len(steps) {
				until = min(to, steps[n+1].Start)
			}
			if lasts := until.Sub(max(from, s.Start)); lasts > 0 {
				got.Low = min(got.Low, s.Sizes[0].Low)
				got.High = max(got.High, s.Sizes[0].High)
				got.Mean += s.Sizes[0].Mean * float32(lasts.Seconds()/300)
			}
		}
		truth, mean := bySecond[second:second+300], 0.0
		for _, n := range truth {
			mean += float64(n) / 300
		}
		if got.Low != slices.Min(truth) || got.High != slices.Max(truth) || math.Abs(float64(got.Mean)-mean) > 0.01 {
			t.Fatalf("the slot at %s has %+v, want %d, %d and %g", from, got, slices.Min(truth), slices.Max(truth), mean)
		}
	}
}

// renting has a group with one machine since midnight, which costs 2 EUR an hour.
func renting(t *testing.T) (l *leader, g autoscaling.UID, midnight autoscaling.Time) {
	l = newLeader(t)
	g = l.putGroup("web")
	midnight = l.now.Add(day).Truncate(day)
	l.at(midnight, func(tx *Tx) {
		setPrice(tx, 2)
		i := serving(g, "i-1")
		i.ChangeSpec(func(s *autoscaling.InstanceSpec) {
			s.Provider = "cloud"
			s.InstanceType = ""
		})
		i.MachineID = "1"
		i.CreateTime = midnight
		i.MachineCreateTime = midnight
		tx.PutInstance(i)
	})
	return l, g, midnight
}

func setPrice(tx *Tx, hourly float64) {
	tx.PutProviderStore(&autoscaling.ProviderStore{Provider: "cloud", Catalog: &autoscaling.Catalog{
		Currency: "EUR", Types: []autoscaling.MachineType{{Name: autoscaling.DefaultMachineType, HourlyPrice: hourly}},
	}})
	tx.UpdateAccount(webPath)
}

func (l *leader) wantCost(from, to autoscaling.Time, want autoscaling.Cost) {
	l.t.Helper()
	if got := autoscaling.CostBetween(costDays.get(l.m.View().st, string(webPath), "EUR"), from, to); got != want {
		l.t.Fatalf("from %s to %s the cost is %+v, want %+v", from, to, got, want)
	}
}

func TestASteadyGroupWritesNothingForItsAccount(t *testing.T) {
	l, _, start := renting(t)
	entries := len(l.log)
	for n := range time.Duration(500) {
		l.at(start.Add(n*day), func(tx *Tx) { tx.UpdateAccount(webPath) })
	}
	if len(l.log) != entries {
		t.Errorf("%d entries were written", len(l.log)-entries)
	}
	l.wantCost(start.Add(300*day), start.Add(301*day), autoscaling.Cost{Hours: 24, Amount: 48})
}

func TestANewPriceCountsFromThenOn(t *testing.T) {
	l, _, start := renting(t)
	l.at(start.Add(2*day+6*time.Hour), func(tx *Tx) { setPrice(tx, 1) })
	l.at(start.Add(2*day+18*time.Hour), func(tx *Tx) { setPrice(tx, 0) })
	l.wantCost(start, start.Add(2*day), autoscaling.Cost{Hours: 48, Amount: 96})
	l.wantCost(start.Add(2*day), start.Add(3*day), autoscaling.Cost{Hours: 24, UnpricedHours: 6, Amount: 24})
	l.wantCost(start.Add(3*day), start.Add(4*day), autoscaling.Cost{Hours: 24, UnpricedHours: 24})
}

func TestCostsOutliveTheirGroupFor400Days(t *testing.T) {
	l, g, start := renting(t)
	l.at(start.Add(day+time.Hour), func(tx *Tx) { tx.DeleteGroup(g) })
	if steps := l.m.View().SizeSteps(webPath); steps != nil {
		t.Errorf("the sizes are left: %v", steps)
	}
	l.at(start.Add(400*day), func(tx *Tx) { tx.UpdateAccount(webPath) })
	l.wantCost(start, start.Add(400*day), autoscaling.Cost{Hours: 25, Amount: 50})
	l.at(start.Add(402*day), func(tx *Tx) { tx.UpdateAccount(webPath) })
	if left := l.m.View().Accounts(); left != nil {
		t.Errorf("%v is left", left)
	}
}

func TestTimeThatIsSetBackDropsWhatIsThenInTheFuture(t *testing.T) {
	l, g, start := renting(t)
	l.at(start.Add(9*day), func(tx *Tx) {
		setPrice(tx, 1)
		setDesired(g, 7)(tx)
	})
	back := start.Add(day)
	l.at(start.Add(9*day), func(tx *Tx) {
		tx.PutCluster(&autoscaling.Cluster{ID: "c"})
		tx.SetTime(back)
		tx.UpdateAccount(webPath)
	})
	l.wantCost(start, start.Add(20*day), autoscaling.Cost{Hours: 480, Amount: 48 + 19*24})
	steps := l.m.View().SizeSteps(webPath)
	if last := steps[len(steps)-1]; last.Start != back || last.Sizes[0].High != 7 {
		t.Errorf("the last step is %+v", last)
	}
}

func TestASlotThatIsPutAgainKeepsItsPeak(t *testing.T) {
	l := newLeader(t)
	g := l.putGroup("web")
	l.do(func(tx *Tx) {
		tx.PutHistorySlot(g, autoscaling.HistorySlot{Start: slotStart(0), Load: 5, PeakLoad: 5}, 0)
		tx.PutHistorySlot(g, autoscaling.HistorySlot{Start: slotStart(1), Load: 20, PeakLoad: 90}, 0)
		tx.PutHistorySlot(g, autoscaling.HistorySlot{Start: slotStart(1), Load: 10, PeakLoad: 12}, 0)
	})
	want := []autoscaling.HistorySlot{{Start: slotStart(0), Load: 5, PeakLoad: 5}, {Start: slotStart(1), Load: 10, PeakLoad: 90}}
	if got := slices.Collect(restored(t, snapshotOf(t, l.m)).View().History(g)); !slices.Equal(got, want) {
		t.Errorf("the slots are %+v", got)
	}
}
