package simulate

import (
	"math"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// monthHours is the length of a mean month.
const monthHours = 730

// lastingRebate returns what the monthly cap takes off the bill of a host that stays for all the scored hours. It is
// taken to stay beyond them too, so it gets its share of the cap also in a trace of a few days.
func (o HostOptions) lastingRebate(hours float64) float64 {
	if o.MonthlyCap == 0 {
		return 0
	}
	return hours * max(0, o.HourlyPrice-o.MonthlyCap/monthHours)
}

// passingRebate returns the same for a host that comes or goes. Its months begin with its first scored hour.
func (o HostOptions) passingRebate(hours float64) float64 {
	if o.MonthlyCap == 0 {
		return 0
	}
	lastMonth := math.Mod(hours, monthHours)
	return o.lastingRebate(hours-lastMonth) + max(0, lastMonth*o.HourlyPrice-o.MonthlyCap)
}

// timeOf returns when a step begins.
func (w *Workload) timeOf(step int) autoscaling.Time {
	return w.Start.Add(time.Duration(step) * w.Step)
}

// scoredHours returns for how long a host has been paid since the lead-in.
func (h *hosted) scoredHours(host *host, until autoscaling.Time) float64 {
	return until.Sub(max(host.ordered, h.workload.timeOf(h.workload.SkipSteps))).Hours()
}

// rebate returns what the monthly cap takes off the bill at the end of the run.
func (h *hosted) rebate() float64 {
	w := h.workload
	total := h.score.rebate
	for _, host := range h.hosts {
		hours := h.scoredHours(host, w.timeOf(len(w.Load)))
		if host.ordered <= w.timeOf(w.SkipSteps) {
			total += h.options.lastingRebate(hours)
		} else {
			total += h.options.passingRebate(hours)
		}
	}
	return total
}
