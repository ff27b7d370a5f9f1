package main

import (
	"fmt"
	"io"
	"math"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/simulate"
)

// The README's shop on the guide's hosts, which have 2 cores and 4 GiB.
const (
	shopTarget        = 80
	nodes             = 3
	containersPerNode = 3
	containersPerHost = 4
)

// rentingPeaks are the sizes of the shop that are compared: the containers at 100 % that the highest load needs.
var rentingPeaks = []float64{8, 12, 16, 24, 32, 50, 100}

// dailyCycles are the traces on which a host group has something to gain every day.
var dailyCycles = []string{"choppy", "smooth", "taxi"}

// rentingOutcome has the bill of the nodes and a host group, divided by that of two fixed fleets.
type rentingOutcome struct {
	cheapest float64 // leaves no more load unserved
	atTarget float64 // carries the highest load at the rule's target
}

// compareRenting has Hetzner's terms: started hours are paid, and at most 624 of them in a month.
func compareRenting(t simulate.Trace, peak float64) (rentingOutcome, error) {
	c := trackingCandidate(true, shopTarget)
	c.Group.Min = 2
	c.Template = autoscaling.Template{CPUMillis: 500, MemoryMiB: 512}
	c.Hosts = &autoscaling.GroupSpec{Max: maxSize, HostGroup: new(autoscaling.DefaultHostGroup())}
	o := modelOptions(30 * time.Second)
	o.Peak = peak
	o.Hosts = simulate.HostOptions{
		CPUMillis: 2000, MemoryMiB: 4096, LaunchTime: 90 * time.Second, Fixed: nodes,
		HourlyPrice: 1, BillingPeriod: time.Hour, MonthlyCap: 624,
	}
	r, err := simulate.Run(t, c, o)
	if err != nil {
		return rentingOutcome{}, err
	}
	beyondNodes := max(0, peak*100/shopTarget-nodes*containersPerNode)
	hostsAtTarget := nodes + math.Ceil(beyondNodes/containersPerHost)
	cheapest := r.Hosts.Bill / r.Hosts.FixedBill
	return rentingOutcome{cheapest: cheapest, atTarget: cheapest * float64(r.Hosts.FixedHosts) / hostsAtTarget}, nil
}

func (m *measurements) measureRenting(workers *errgroup.Group) {
	m.renting = make([][]rentingOutcome, len(m.traces))
	for n, t := range m.traces {
		m.renting[n] = make([]rentingOutcome, len(rentingPeaks))
		for k, peak := range rentingPeaks {
			workers.Go(func() (err error) {
				m.renting[n][k], err = compareRenting(t.Trace, peak)
				return err
			})
		}
	}
}

func (m *measurements) printRenting(w io.Writer) {
	fmt.Fprintln(w, "\nThree nodes and a host group: bill / cheapest fixed fleet (bill / fixed fleet at the target)")
	fmt.Fprint(w, "peak")
	for _, peak := range rentingPeaks {
		fmt.Fprintf(w, "\t%g", peak)
	}
	fmt.Fprintln(w)
	var cycles [][]rentingOutcome
	for n, t := range m.traces {
		printRentingRow(w, t.name, m.renting[n])
		if slices.Contains(dailyCycles, t.name) {
			cycles = append(cycles, m.renting[n])
		}
	}
	if len(cycles) == len(dailyCycles) {
		printRentingRow(w, "daily cycles", cycles...)
	}
}

// printRentingRow prints the geometric mean of the traces for each peak.
func printRentingRow(w io.Writer, name string, traces ...[]rentingOutcome) {
	fmt.Fprint(w, name)
	weight := 1 / float64(len(traces))
	for k := range rentingPeaks {
		mean := rentingOutcome{cheapest: 1, atTarget: 1}
		for _, outcomes := range traces {
			mean.cheapest *= math.Pow(outcomes[k].cheapest, weight)
			mean.atTarget *= math.Pow(outcomes[k].atTarget, weight)
		}
		fmt.Fprintf(w, "\t%.2f (%.2f)", mean.cheapest, mean.atTarget)
	}
	fmt.Fprintln(w)
}
