package main

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/hostplan"
)

// clusterOf returns groups of ten containers, of which one is pending, in 64 sizes.
// A tenth of the groups has anti-affinity, and another tenth names one of the three zones.
func clusterOf(containers int, seed uint64) hostplan.Input {
	random, zones := rand.New(rand.NewPCG(seed, 1)), []string{"a", "b", "c"}
	in := hostplan.Input{Now: 1, Settings: &autoscaling.HostGroup{}, MayBuy: containers, MayRelease: containers}
	for _, zone := range zones {
		shape := hostplan.Shape{Zone: zone, Capacity: autoscaling.Resources{CPUMillis: 8000, MemoryMiB: 16384}}
		in.Offers = append(in.Offers, hostplan.Offer{Shape: shape})
	}
	for n := range containers / 5 {
		in.Hosts = append(in.Hosts, hostplan.Host{Shape: in.Offers[n%3].Shape, ID: strconv.Itoa(n), Kind: hostplan.Bought})
	}
	for n := range containers / 10 {
		w := &hostplan.Workload{Group: strconv.Itoa(n), OnePerHost: n%10 == 0, Pending: 10, Expected: 1}
		w.Size = autoscaling.Resources{CPUMillis: 250 * (1 + random.Int64N(8)), MemoryMiB: 512 * (1 + random.Int64N(8))}
		if n%10 == 1 {
			w.Zones = []string{zones[n%3]}
		}
		for _, at := range random.Perm(len(in.Hosts)) {
			if h := &in.Hosts[at]; w.Pending > 1 && w.Suits(h.Shape) && h.Capacity.Hold(h.Taken.Plus(w.Size, 1)) {
				h.Taken, h.Movable = h.Taken.Plus(w.Size, 1), append(h.Movable, w)
				w.Pending--
			}
		}
		in.Workloads = append(in.Workloads, w)
	}
	return in
}

// timeDecision returns the fastest. Ten clusters take turns, or the processor would learn the branches of one.
func timeDecision(containers int) time.Duration {
	var inputs [10]hostplan.Input
	for n := range inputs {
		inputs[n] = clusterOf(containers, uint64(n))
	}
	took := make([]time.Duration, 500)
	for n := range took {
		start := time.Now()
		hostplan.Decide(inputs[n%len(inputs)])
		took[n] = time.Since(start)
	}
	return slices.Min(took)
}
