package scheduler

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"io"
	"math"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

var (
	billedDays = flag.Int("cost.days", 3, "the days for which costs are compared with the provider's bill")
	billedSeed = flag.Uint64("cost.seed", 1, "the seed of those days")
)

// biller is a cloud that writes its own bill, from the calls that it gets. It answers them only a while after they
// have taken effect.
type biller struct {
	providers.Compute
	period time.Duration

	mu      sync.Mutex
	rentals map[string]*rental // by instance
}

type rental struct {
	price    float64
	from, to time.Time
}

var billerPrices = map[string]float64{"small": 0.007, "large": 0.19}

func (v *biller) Catalog(context.Context) (autoscaling.Catalog, error) {
	return autoscaling.Catalog{Currency: "EUR", BillingPeriod: v.period, Types: []autoscaling.MachineType{
		{Name: "large", HourlyPrice: billerPrices["large"]}, {Name: "small", HourlyPrice: billerPrices["small"]},
	}}, nil
}

func (v *biller) Ensure(ctx context.Context, fence providers.Fence, spec providers.MachineSpec) (providers.Machine, error) {
	m, err := v.Compute.Ensure(ctx, fence, spec)
	v.mu.Lock()
	if err == nil && v.rentals[spec.Instance] == nil {
		v.rentals[spec.Instance] = &rental{price: billerPrices[spec.InstanceType], from: time.Now()}
	}
	v.mu.Unlock()
	if err != nil {
		return m, err
	}
	return m, providers.Pause(ctx, 40*time.Second)
}

func (v *biller) Remove(ctx context.Context, fence providers.Fence, host, instance string) error {
	err := v.Compute.Remove(ctx, fence, host, instance)
	if err != nil {
		return err
	}
	v.mu.Lock()
	if r := v.rentals[instance]; r != nil && r.to.IsZero() {
		r.to = time.Now()
	}
	v.mu.Unlock()
	return providers.Pause(ctx, time.Second)
}

func (v *biller) bill() (sum autoscaling.Cost) {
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

// wantBill compares the recorded costs of all groups with the biller's bill.
func (f *fixture) wantBill(v *biller) {
	f.t.Helper()
	view, now := f.View(), f.Now()
	var got autoscaling.Cost
	for days := range view.CostDays("", "") {
		got = got.Plus(autoscaling.CostBetween(days, 0, now))
	}
	for g := range view.Groups("") {
		got = got.Plus(view.Prepaid(g.UID, "EUR", now))
	}
	want := v.bill()
	hours, amount := 100*(got.Hours/want.Hours-1), 100*(got.Amount/want.Amount-1)
	f.t.Logf("%d machines: %.2f hours (%+.4f %%), %.4f EUR (%+.4f %%)", len(v.rentals), got.Hours, hours, got.Amount, amount)
	if !(math.Abs(hours) <= 0.1 && math.Abs(amount) <= 0.1) || got.UnpricedHours != 0 {
		f.t.Errorf("the cost is %+v, and the bill %+v", got, want)
	}
}

func TestCostsAndPeaksAreTrueThroughRestartsAndChangesOfLeader(t *testing.T) {
	tier.Long(t)
	limits := hoursOfRules
	limits.ObserveInterval = time.Minute
	for name, period := range map[string]time.Duration{"by the second": 0, "by the started hour": time.Hour} {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				v := &biller{Compute: newCloud(t), period: period, rentals: map[string]*rental{}}
				f := newFixture(t, options{cloud: v, limits: limits, quick: true})
				f.lead()
				defer f.resign()
				f.groupOfType("small")
				f.groupOfType("large")
				time.Sleep(5 * time.Minute) // the prices are read
				r := rand.New(rand.NewPCG(*billedSeed, uint64(period)))
				asked := map[autoscaling.Time]int32{} // the desired capacity of "large", from each time on
				for end := time.Now().AddDate(0, 0, *billedDays); time.Now().Before(end); {
					group, desired := []string{"small", "large"}[r.IntN(2)], r.Int32N(11)
					if group == "large" {
						asked[f.Now()] = desired
					}
					f.setDesired(group, desired)
					if r.IntN(5) == 0 {
						f.loseLeader(r)
					}
					time.Sleep(time.Duration(r.ExpFloat64() * float64(time.Hour)))
				}
				f.must(func(tx *fsm.Tx) error {
					_, err := f.ops.DeleteGroup(tx, control.DeleteGroupRequest{Name: control.GroupName{Namespace: "default", ID: "small"}, Force: true})
					return err
				})
				time.Sleep(90 * time.Minute)
				t.Logf("%d leaders", f.epoch)
				f.wantBill(v)
				f.wantPeaks("default/large", asked)
			})
		})
	}
}

// groupOfType creates an empty group that is named for its instance type.
func (f *fixture) groupOfType(id string) {
	f.must(func(tx *fsm.Tx) error {
		_, _, err := f.ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
			Namespace: "default", NewMeta: control.NewMeta{ID: id},
			Template: autoscaling.Template{Provider: "sim", InstanceTypes: []autoscaling.InstanceType{{Type: id, Weight: 1}}},
		})
		return err
	})
	f.group(id, 0, func(g *autoscaling.GroupSpec) { g.Configuration.ID = id })
}

// loseLeader ends the leader while machines are created or deleted, so that its last results are lost. The next one leads
// after an election, or after a restart of all nodes from a snapshot, which takes up to ten minutes.
func (f *fixture) loseLeader(r *rand.Rand) {
	time.Sleep(time.Duration(r.Int64N(int64(time.Minute))) >> r.IntN(8))
	refuse := func(err error) {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.refuse = err
	}
	refuse(errors.New("the leader is dead"))
	f.resign()
	time.Sleep(3 * time.Second)
	if r.IntN(3) == 0 {
		time.Sleep(time.Duration(r.Int64N(int64(10 * time.Minute))))
		var snapshot bytes.Buffer
		if err := errors.Join(f.View().Encode(&snapshot), f.solo.machine.Restore(io.NopCloser(&snapshot))); err != nil {
			f.t.Fatal(err)
		}
	}
	f.changes++
	refuse(nil)
	f.lead()
}

// wantPeaks compares the highest desired capacity of each slot of the last 14 days with what was asked for.
func (f *fixture) wantPeaks(group autoscaling.GroupPath, asked map[autoscaling.Time]int32) {
	f.t.Helper()
	steps, now := f.View().SizeSteps(group), f.Now()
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
			f.t.Fatalf("the maximum from %s on is %d, want %d", slot, got, want)
		}
	}
}
