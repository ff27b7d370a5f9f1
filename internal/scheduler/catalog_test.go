package scheduler

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// untidyVendor fails once, and then returns the same faulty catalog in changing order.
type untidyVendor struct {
	providers.Compute
	calls atomic.Int32
}

func (v *untidyVendor) Catalog(context.Context) (autoscaling.Catalog, error) {
	c := autoscaling.Catalog{Types: []autoscaling.MachineType{
		{Name: "s", HourlyPrice: 1}, {Name: "\x1b", HourlyPrice: math.NaN()},
	}}
	switch v.calls.Add(1) {
	case 1:
		return c, errors.New("busy")
	case 2:
		slices.Reverse(c.Types)
	}
	return c, nil
}

func TestCatalogIsAskedSeldomAndWrittenWhenItDiffers(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		vendor := &untidyVendor{Compute: newCloud(t)}
		f := newFixture(t, options{cloud: vendor, limits: Limits{ObserveInterval: 10 * time.Second}})
		after := func(d time.Duration, calls int32, price float64) {
			t.Helper()
			time.Sleep(d)
			if got := f.View().Catalog("sim").Type("s", "").HourlyPrice; got != price || vendor.calls.Load() != calls {
				t.Fatalf("got price %g after %d calls, want %g after %d", got, vendor.calls.Load(), price, calls)
			}
		}
		f.lead()
		defer f.resign()
		after(time.Minute, 1, 0)
		after(catalogRetry, 2, 1)
		f.forgetMachines()
		after(time.Minute, 2, 1)
		record := f.View().ProviderStore("sim")
		after(catalogInterval, 3, 1)
		if f.View().ProviderStore("sim") != record {
			t.Error("an unchanged catalog was written again")
		}
	})
}
