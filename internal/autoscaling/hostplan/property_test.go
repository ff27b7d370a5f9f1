package hostplan

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/placement"
)

const seeds = 3000

func (h *Host) accepts(w *Workload) bool {
	isRepelled := w.OnePerHost && slices.Contains(h.Movable, w)
	return !isRepelled && w.Suits(h.Shape) && h.Capacity.Hold(h.Load.Total(h.Taken, placement.BesideAll).Plus(w.WithNeed().Size, 1))
}

func randomInput(seed uint64) Input {
	r := rand.New(rand.NewPCG(seed, 0))
	rarely := func(most int) int { return r.IntN(most+1) * (r.IntN(3) / 2) }
	in := Input{
		Now: noon, Offers: []Offer{offer("a", 4), offer("a", 8), offer("b", 4), offer("b", 8)}, Balanced: r.IntN(2) == 0,
		MayBuy: 100, MayRelease: r.IntN(12), Settings: &autoscaling.HostGroup{
			ScaleInAfter: time.Duration(rarely(10)) * time.Minute, Spare: autoscaling.Reserved{CPUMillis: int64(rarely(6000))},
		},
	}
	for n := range 1 + r.IntN(4) {
		in.Workloads = append(in.Workloads, &Workload{
			Group: fmt.Sprint(n), Size: size(1+r.Int64N(5), 1+r.Int64N(6)), OnePerHost: rarely(1) == 1,
			Zones: [][]string{nil, {"a"}, {"b"}}[rarely(2)], Pending: rarely(8), Expected: rarely(4),
		})
	}
	for _, w := range in.Workloads {
		if seed%2 == 0 { // all demand is growth in the other half, where some groups have no memory limit
			break
		}
		w.Growth, w.Pending, w.ExpectsGrowth = w.Pending, 0, true
		if r.IntN(2) == 0 {
			w.NeedMiB, w.Size.MemoryMiB = w.Size.MemoryMiB, 0
		}
	}
	for n := range r.IntN(10) {
		h := Host{Shape: in.Offers[r.IntN(4)].Shape, ID: fmt.Sprint(n), Kind: Bought - Kind(rarely(1)), Closed: r.IntN(12) == 0}
		for range r.IntN(4) {
			if w := in.Workloads[r.IntN(len(in.Workloads))]; h.accepts(w) {
				h.admit(w)
			}
		}
		in.Hosts = append(in.Hosts, h)
	}
	return in
}

// carriedOut records the verdicts, gives hosts back, and orders the new ones.
func carriedOut(in Input, d Decision) Input {
	var hosts []Host
	for _, h := range in.Hosts {
		if h.Verdict = d.Verdicts[h.ID]; h.Kind == Bought && h.Stays == "" {
			in.MayRelease--
		} else {
			hosts = append(hosts, h)
		}
	}
	for _, p := range d.Buy {
		hosts = append(hosts, Host{Shape: p.Shape, Kind: Coming})
	}
	in.Hosts, in.Now = hosts, in.Now.Add(time.Second)
	return in
}

func TestTheSameDemandBuysOnceAndDrainsNoOtherHost(t *testing.T) {
	for seed := range uint64(seeds) {
		in := randomInput(seed)
		d := Decide(in)
		if !reflect.DeepEqual(in, randomInput(seed)) {
			t.Fatalf("seed %d: the input has changed", seed)
		}
		for round := range 5 {
			in = carriedOut(in, d)
			if d = Decide(in); len(d.Buy) > 0 {
				t.Errorf("seed %d: round %d buys again", seed, round)
			}
			for _, h := range in.Hosts {
				switch v := d.Verdicts[h.ID]; {
				case v.Emptying != h.Emptying:
					t.Errorf("seed %d: round %d sets a drain to %t", seed, round, v.Emptying)
				case v.NeedlessSince != h.NeedlessSince:
					t.Errorf("seed %d: round %d sets needless to %t", seed, round, v.NeedlessSince != 0)
				}
			}
		}
	}
}

func TestTheIndexFindsTheFirstBinWithSpace(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 0))
	x, free := make(index, 32), make([]autoscaling.Resources, 16)
	for range seeds {
		changed, from, need := r.IntN(16), r.IntN(17), size(r.Int64N(9), r.Int64N(9))
		free[changed] = size(r.Int64N(9), r.Int64N(9))
		x.set(changed, free[changed])
		want := from
		for want < 16 && min(free[want].CPUMillis-need.CPUMillis, free[want].MemoryMiB-need.MemoryMiB) < 0 {
			want++
		}
		if got := x.find(from, spaceOf(need)); got != want {
			t.Fatalf("%v from %d of %v is at %d, want %d", need, from, free, got, want)
		}
	}
}

// canHold tries every assignment.
func canHold(hosts []Host, moving []*Workload) bool {
	if len(moving) == 0 {
		return true
	}
	for n, before := range hosts {
		if before.accepts(moving[0]) {
			if hosts[n].admit(moving[0]); canHold(hosts, moving[1:]) {
				return true
			}
			hosts[n] = before
		}
	}
	return false
}

func TestAllOnNeedlessHostsFitsElsewhere(t *testing.T) {
	moved := 0
	for seed := range uint64(seeds) {
		in := randomInput(seed)
		d, needless := Decide(in), 0
		var staying []Host
		var moving []*Workload
		for _, h := range in.Hosts {
			if d.Verdicts[h.ID].NeedlessSince != 0 {
				moving, needless = append(moving, h.Movable...), needless+1
			} else if !h.Closed {
				staying = append(staying, h)
			}
		}
		moved += len(moving)
		for _, w := range in.Workloads {
			if len(d.Buy) == 0 && needless > 0 {
				moving = append(moving, slices.Repeat([]*Workload{w}, w.Pending+w.Growth+w.Expected)...)
			}
		}
		slices.SortStableFunc(moving, largestFirst)
		if needless > in.MayRelease || !canHold(staying, moving) {
			t.Errorf("seed %d: %d needless hosts are too many", seed, needless)
		}
	}
	if moved < seeds/4 {
		t.Errorf("only %d instances had to move", moved)
	}
}
