package simulate_test

import (
	"math"
	"testing"
	"time"
)

// In two hours, the load is 2, and for ten minutes 8. A fixed host takes three instances, and a rented one four.
func TestFixedHostsFillFirstAndArePaid(t *testing.T) {
	for name, want := range map[string]struct {
		fixed, maxRented, fleet int
		billedHours             float64
		waits                   bool
	}{
		"they hold the burst":           {3, 50, 3, 6, false},
		"more than the load needs":      {5, 50, 5, 10, false},
		"one host is rented":            {2, 50, 3, 5, true},
		"a node has less capacity":      {1, 50, 2, 4, true},
		"max size counts only the rest": {2, 1, 3, 5, true},
		"nothing may be rented":         {2, 0, 2, 4, true},
	} {
		c, o := onHosts(loadRule(1))
		c.Rules[0].Load.ScaleInWindow = 0
		c.Hosts.Max = int32(want.maxRented)
		o.Hosts.Fixed = want.fixed
		got := mustRun(t, traceOf(40, 2, 40, 8, 400, 2), c, o).Hosts
		isBilled := math.Abs(got.Bill/o.Hosts.HourlyPrice-want.billedHours) < 0.01
		if !isBilled || got.FixedHosts != want.fleet || (got.WaitingMinutes > 0) != want.waits {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
}

// An hour costs 2, and a month at most 730, which is half of its hours.
func TestTheMonthlyCapHelpsOnlyHostsThatStay(t *testing.T) {
	const hour = 240 // steps
	for name, want := range map[string]struct {
		steps           []float64
		fixed           int
		skip            time.Duration
		bill, fixedBill float64
	}{
		"a rented host stays":    {[]float64{2 * hour, 2}, 0, 0, 2, 2},
		"a fixed host":           {[]float64{2 * hour, 2}, 1, 0, 2, 2},
		"a burst pays its hour":  {[]float64{40, 2, 40, 6, 400, 2}, 1, 0, 2 + 2, 4},
		"a lead-in":              {[]float64{40, 2, 40, 6, 400, 2}, 1, 90 * time.Minute, 0.5, 0.5},
		"a host comes and stays": {[]float64{hour, 2, 400 * hour, 6}, 1, 0, 401 + 730, 802},
		"a host for 740 hours":   {[]float64{hour, 2, 739.5 * hour, 6, 1.5 * hour, 2}, 1, 0, 742 + 730 + 20, 1484},
	} {
		c, o := onHosts(loadRule(1))
		c.Rules[0].Load.ScaleInWindow = 0
		o.Skip = want.skip
		o.Hosts.Fixed = want.fixed
		o.Hosts.MonthlyCap = 730
		got := mustRun(t, traceOf(want.steps...), c, o).Hosts
		if max(math.Abs(got.Bill-want.bill), math.Abs(got.FixedBill-want.fixedBill)) > 0.02 {
			t.Errorf("%s: got %+v, want a bill of %g against %g", name, got, want.bill, want.fixedBill)
		}
	}
}

func TestACapThatNoHostReachesChangesNothing(t *testing.T) {
	c, o := onHosts(trackingRule(cpu, 80, true))
	without := mustRun(t, dailyTrace(1), c, o).Hosts
	o.Hosts.MonthlyCap = 744 * o.Hosts.HourlyPrice
	if with := mustRun(t, dailyTrace(1), c, o).Hosts; *with != *without {
		t.Errorf("with the cap: %+v; without: %+v", with, without)
	}
}
