package main

import (
	"fmt"
	"io"
	"math"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/simulate"
)

// hostOutcome has the runs of a host group on a trace: one buys ahead, and one only for pending containers.
type hostOutcome struct{ ahead, late simulate.Result }

// measureHosts runs containers of one CPU on hosts of four.
func measureHosts(t simulate.Trace) (h hostOutcome, err error) {
	c, o := trackingCandidate(true, 100), modelOptions(30*time.Second)
	c.Template.CPUMillis = 1000
	c.Hosts = &autoscaling.GroupSpec{Max: maxSize, HostGroup: new(autoscaling.DefaultHostGroup())}
	o.Hosts = simulate.HostOptions{
		CPUMillis: 4000, MemoryMiB: 8192, LaunchTime: 90 * time.Second, HourlyPrice: 1, BillingPeriod: time.Hour,
	}
	if h.ahead, err = simulate.Run(t, c, o); err != nil {
		return h, err
	}
	o.Hosts.IgnoresForecast = true
	h.late, err = simulate.Run(t, c, o)
	return h, err
}

// hostBars needs the three daily cycles. Waiting is added up, or a trace with almost none would decide the mean.
func (m *measurements) hostBars() []bar {
	bill, extra, waiting, waitingLate := 1.0, 1.0, 0.0, 0.0
	for _, name := range dailyCycles {
		n := slices.IndexFunc(m.traces, func(t namedTrace) bool { return t.name == name })
		if n < 0 {
			return nil
		}
		ahead, late := m.hosts[n].ahead.Hosts, m.hosts[n].late.Hosts
		bill *= ahead.Bill / ahead.FixedBill
		waiting, waitingLate = waiting+ahead.WaitingMinutes, waitingLate+late.WaitingMinutes
		extra *= ahead.Bill / late.Bill
	}
	return []bar{
		{"hosts: bill / fixed fleet", math.Cbrt(bill), 0.8},
		{"hosts: waiting / without renting ahead", waiting / waitingLate, 0.5},
		{"hosts: bill / without renting ahead", math.Cbrt(extra), 1.05},
	}
}

func (m *measurements) printHosts(w io.Writer) {
	fmt.Fprintln(w, "\nHost groups; in parentheses without renting ahead")
	fmt.Fprintln(w, "\tbilled hours\tunserved %\tcontainer-minutes waiting\tfixed hosts\tbill / fixed")
	for n, h := range m.hosts {
		ahead, late := h.ahead.Hosts, h.late.Hosts
		fmt.Fprintf(w, "%s\t%.0f (%.0f)\t%.3f (%.3f)\t%.0f (%.0f)\t%d\t%.2f\n", m.traces[n].name, ahead.Bill, late.Bill,
			h.ahead.UnservedPercent, h.late.UnservedPercent, ahead.WaitingMinutes, late.WaitingMinutes,
			ahead.FixedHosts, ahead.Bill/ahead.FixedBill)
	}
}
