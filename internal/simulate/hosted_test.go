package simulate_test

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/simulate"
)

// onHosts puts four instances on each host, which joins after six steps.
func onHosts(rule *autoscaling.Rule) (simulate.Candidate, simulate.Options) {
	c, o := candidateOf(rule), plain
	c.Template.CPUMillis = 1000
	c.Hosts = &autoscaling.GroupSpec{Max: 50, HostGroup: new(autoscaling.DefaultHostGroup())}
	o.Hosts = simulate.HostOptions{CPUMillis: 4000, MemoryMiB: 8192, LaunchTime: 90 * time.Second, HourlyPrice: 2, BillingPeriod: time.Hour}
	return c, o
}

// In two hours, the load is 2, and for ten minutes 6.
func TestHostsOfABurst(t *testing.T) {
	type candidate = simulate.Candidate
	type options = simulate.Options
	for name, want := range map[string]struct {
		change                   func(*candidate, *options)
		minutes, billed, waiting float64
		fixed                    int
	}{
		"started hours": {func(*candidate, *options) {}, 177, 180, 3, 2},
		"by the second": {func(_ *candidate, o *options) { o.Hosts.BillingPeriod = 0 }, 140, 140, 3, 2},
		"one step":      {func(_ *candidate, o *options) { o.Hosts.LaunchTime = time.Second }, 177, 180, 0.5, 2},
		"a lead-in":     {func(_ *candidate, o *options) { o.Skip = 90 * time.Minute }, 30, 30, 0, 1},
		"min size":      {func(c *candidate, _ *options) { c.Hosts.Min = 2 }, 240, 240, 0, 2},
		"max size":      {func(c *candidate, _ *options) { c.Hosts.Max = 1 }, 120, 120, 20, 1},
		"spare":         {func(c *candidate, _ *options) { c.Hosts.HostGroup.Spare.CPUMillis = 4000 }, 297, 300, 0, 2},
		"anti-affinity": {func(c *candidate, _ *options) { c.Group.OnePerHost, c.Hosts.Max = true, 2 }, 240, 240, 40.25, 2},
	} {
		c, o := onHosts(loadRule(1))
		c.Rules[0].Load.ScaleInWindow = 0
		want.change(&c, &o)
		got := mustRun(t, traceOf(40, 2, 40, 6, 400, 2), c, o).Hosts
		miss := max(math.Abs(60*got.HostHours-want.minutes), math.Abs(30*got.Bill-want.billed), math.Abs(got.WaitingMinutes-want.waiting))
		if miss > 0.26 || got.FixedHosts != want.fixed {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
}

func TestHostsThatAreAlwaysThereChangeNothing(t *testing.T) {
	c, o := onHosts(trackingRule(cpu, 90, true))
	c.Hosts.Min, o.Noise = 30, 0.15
	hosted := mustRun(t, dailyTrace(2), c, o)
	c.Hosts = nil
	if alone := mustRun(t, dailyTrace(2), c, o); !slices.Equal(hosted.Series.Serving, alone.Series.Serving) {
		t.Errorf("on hosts: %+v; without: %+v", hosted, alone)
	}
}

func TestBuyingAheadHalvesTheWaitOnADailyCycle(t *testing.T) {
	c, o := onHosts(trackingRule(cpu, 100, true))
	o.Noise, o.Skip = 0.15, 50*time.Hour
	ahead := mustRun(t, dailyTrace(3), c, o).Hosts
	o.Hosts.IgnoresForecast = true
	late := mustRun(t, dailyTrace(3), c, o).Hosts
	if ahead.WaitingMinutes >= late.WaitingMinutes/2 || ahead.Bill > 1.05*late.Bill || ahead.Bill > 0.8*ahead.FixedBill {
		t.Errorf("buying ahead: %+v; without: %+v", ahead, late)
	}
}
