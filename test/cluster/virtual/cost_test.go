package virtual

import (
	"context"
	"flag"
	"math"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/bubble"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/internal/scheduler"
	"github.com/asctl/as/internal/upkeep"
	"github.com/asctl/as/test/tier"
)

var billedDays = flag.Int("cost.days", 3, "the days for which costs are compared with the provider's bill")

// vendor is a cloud that writes its own bill, from the calls that it gets. Its machines are billed from the start of
// their creation, which takes a while.
type vendor struct {
	providers.Compute
	period time.Duration

	mu      sync.Mutex
	rentals map[string]*rental // by instance
}

type rental struct {
	price    float64
	from, to time.Time
}

var vendorPrices = map[string]float64{"small": 0.007, "large": 0.19}

func (v *vendor) Catalog(context.Context) (autoscaling.Catalog, error) {
	return autoscaling.Catalog{Currency: "EUR", BillingPeriod: v.period, Types: []autoscaling.MachineType{
		{Name: "large", HourlyPrice: vendorPrices["large"]}, {Name: "small", HourlyPrice: vendorPrices["small"]},
	}}, nil
}

func (v *vendor) Ensure(ctx context.Context, fence providers.Fence, spec providers.MachineSpec) (providers.Machine, error) {
	m, err := v.Compute.Ensure(ctx, fence, spec)
	v.mu.Lock()
	if err == nil && v.rentals[spec.Instance] == nil {
		v.rentals[spec.Instance] = &rental{price: vendorPrices[spec.InstanceType], from: time.Now()}
	}
	v.mu.Unlock()
	if err != nil {
		return m, err
	}
	return m, providers.Pause(ctx, 40*time.Second)
}

func (v *vendor) Remove(ctx context.Context, fence providers.Fence, host, instance string) error {
	err := v.Compute.Remove(ctx, fence, host, instance)
	v.mu.Lock()
	defer v.mu.Unlock()
	if r := v.rentals[instance]; err == nil && r != nil && r.to.IsZero() {
		r.to = time.Now()
	}
	return err
}

func (v *vendor) bill() (sum autoscaling.Cost) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, r := range v.rentals {
		hours := time.Since(r.from).Hours()
		if !r.to.IsZero() {
			hours = r.to.Sub(r.from).Hours()
		}
		sum.Hours += hours
		if v.period > 0 {
			hours = math.Ceil(hours)
		}
		sum.Amount += hours * r.price
	}
	return sum
}

// withVendor has the groups "small" and "large", of those types. pace stretches the elections.
func withVendor(t *testing.T, period time.Duration, pace int, test func(*World, *vendor)) {
	bubble.Test(t, func(t *testing.T) {
		cloud, err := simtest.New(sim.Settings{})
		if err != nil {
			t.Fatal(err)
		}
		v := &vendor{Compute: cloud, period: period, rentals: map[string]*rental{}}
		w := New(t, Options{
			Pace: pace, Compute: func(providers.Dependencies) providers.Compute { return v },
			Limits: scheduler.Limits{
				ObserveInterval: time.Minute, UsageInterval: time.Hour, AlarmInterval: time.Hour, QueryInterval: time.Hour,
				PoolInterval: time.Hour, CheckInterval: time.Hour, RewriteEvery: time.Hour,
			},
		})
		for _, id := range []string{"small", "large"} {
			w.Configure(id, func(c *autoscaling.Template) { c.InstanceTypes = []autoscaling.InstanceType{{Type: id, Weight: 1}} })
			w.Group(id, 0, func(g *autoscaling.GroupSpec) {
				g.Configuration.ID = id
				g.Balancers = nil
				g.AccessLists = nil
			})
		}
		w.Within(time.Hour, "the prices are known", func() bool { return w.Leader().View().Catalog(CloudName).Currency != "" })
		test(w, v)
	})
}

// wantBill compares the recorded costs of all groups with the vendor's bill.
func (w *World) wantBill(v *vendor) {
	w.t.Helper()
	view, now := w.Leader().View(), w.Leader().Now()
	var got autoscaling.Cost
	for days := range view.CostDays("", "") {
		got = got.Plus(autoscaling.CostBetween(days, 0, now))
	}
	for g := range view.Groups("") {
		got = got.Plus(view.Prepaid(g.UID, "EUR", now))
	}
	want := v.bill()
	hours, amount := 100*(got.Hours/want.Hours-1), 100*(got.Amount/want.Amount-1)
	w.t.Logf("%d machines: %.2f hours (%+.4f %%), %.4f EUR (%+.4f %%)", len(v.rentals), got.Hours, hours, got.Amount, amount)
	if !(math.Abs(hours) <= 0.1 && math.Abs(amount) <= 0.1) || got.UnpricedHours != 0 {
		w.t.Errorf("the cost is %+v, and the bill %+v", got, want)
	}
}

func TestCostsAndPeaksAreTrueThroughRestartsAndChangesOfLeader(t *testing.T) {
	tier.Long(t)
	for name, period := range map[string]time.Duration{"by the second": 0, "by the started hour": time.Hour} {
		t.Run(name, func(t *testing.T) {
			withVendor(t, period, 50, func(w *World, v *vendor) {
				r := rand.New(rand.NewPCG(1, uint64(period)))
				asked := map[autoscaling.Time]int32{} // the desired capacity of "large", from each time on
				kills := 0
				for end := time.Now().AddDate(0, 0, *billedDays); time.Now().Before(end); {
					group, desired := []string{"small", "large"}[r.IntN(2)], r.Int32N(12)
					if desired == w.GroupRecord(group).Desired {
						continue
					}
					if a := w.SetDesired(group, desired); group == "large" {
						asked[a.StartTime] = desired
					}
					if r.IntN(5) == 0 {
						kills++
						w.interrupt(r)
					}
					w.Advance(time.Duration(r.ExpFloat64() * float64(time.Hour)))
				}
				w.DeleteGroup("small")
				w.Advance(90 * time.Minute)
				w.t.Logf("%d leaders were killed", kills)
				w.wantBill(v)
				w.wantPeaks("default/large", asked)
			})
		})
	}
}

// interrupt kills the leader while machines are created or deleted, and sometimes all nodes for up to an hour.
func (w *World) interrupt(r *rand.Rand) {
	w.Advance(time.Duration(r.Int64N(int64(time.Minute))) >> r.IntN(16))
	w.Kill(w.Leader())
	if r.IntN(3) == 0 {
		for _, m := range w.Members {
			if m.Running() {
				w.Kill(m)
			}
		}
		w.Advance(time.Duration(r.Int64N(int64(time.Hour))))
	}
	w.RestartAll()
}

// wantPeaks compares the highest desired capacity of each slot of the last 14 days with what was asked for.
func (w *World) wantPeaks(group autoscaling.GroupPath, asked map[autoscaling.Time]int32) {
	w.t.Helper()
	steps, now := w.Leader().View().SizeSteps(group), w.Leader().Now()
	for slot := now.Add(-autoscaling.HistoryRetention).Truncate(autoscaling.Slot); slot < now; slot = slot.Add(autoscaling.Slot) {
		end := slot.Add(autoscaling.Slot)
		var got, want int32
		for n, s := range steps {
			if s.Start < end && (n == len(steps)-1 || steps[n+1].Start > slot) {
				got = max(got, s.Sizes[0].High)
			}
		}
		var before autoscaling.Time
		for at, desired := range asked {
			if at <= slot {
				before = max(before, at)
			} else if at < end {
				want = max(want, desired)
			}
		}
		if want = max(want, asked[before]); got != want {
			w.t.Fatalf("the maximum from %s on is %d, want %d", slot, got, want)
		}
	}
}

func TestARestoreKeepsTheCostsOfTheRunningCluster(t *testing.T) {
	tier.Long(t)
	withVendor(t, 0, 50, func(w *World, v *vendor) {
		saved := w.Leader().View()
		w.SetDesired("large", 5)
		w.Advance(3 * time.Hour)
		w.SetDesired("large", 0)
		w.Advance(time.Hour)
		for _, step := range []fsm.Replacement{upkeep.Restore(saved), upkeep.ConfirmRestore(true, upkeep.Listed{})} {
			w.replace(step)
			w.Advance(time.Hour)
			w.wantBill(v)
		}
	})
}
