package simulate

import (
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/hostplan"
	"github.com/asctl/as/internal/autoscaling/placement"
)

// hosted is the policy of a group whose instances run on the hosts of a host group.
type hosted struct {
	group    *group
	workload *Workload
	options  HostOptions
	spec     *autoscaling.GroupSpec // of the host group
	offer    hostplan.Offer
	fixed    hostplan.Shape
	tenant   *hostplan.Workload
	demand   placement.Demand

	hosts     []*host // in the order of their purchase
	byID      map[string]*host
	instances []*autoscaling.Instance
	lastID    int
	// next is when the host group decides again even if demand stays the same. Most steps need no decision.
	next  autoscaling.Time
	score hostScore
}

type host struct {
	hostplan.Host
	ordered, joins autoscaling.Time
	isFixed        bool
}

type hostScore struct {
	hostSteps, waitingSteps int
	unusedHours             float64 // paid for hosts that were given back
	rebate                  float64 // of the monthly cap, for those hosts
}

func newHosted(w *Workload, c Candidate) *hosted {
	return &hosted{
		group: newGroup(w, c), workload: w, options: w.options.Hosts, spec: c.Hosts, offer: c.hostOffer(w.options.Hosts),
		tenant: c.tenant(), demand: placement.DemandOf(&c.Group, &c.Template), byID: map[string]*host{},
		next: w.Start.Add(w.Step), fixed: c.fixedShape(w.options.Hosts),
	}
}

// runHosted starts with the hosts that the first instances need.
func (w *Workload) runHosted(c Candidate, size int32) (Result, *group) {
	h := newHosted(w, c)
	h.addFixedHosts()
	h.buy(int(c.Hosts.Min), w.Start, w.Start)
	h.tenant.Pending = int(size)
	h.buy(len(hostplan.Decide(h.census(w.Start)).Buy), w.Start, w.Start)
	serving := h.place(size, w.Start, w.Start)

	r := w.replay(&Fleet{Desired: size, Serving: serving, waiting: size - serving, needsHosts: true}, h)
	r.Hosts = h.result(r)
	return r, h.group
}

// Decide scores the step, lets the group decide, and then the host group.
func (h *hosted) Decide(k int, load float64, f *Fleet) {
	if k == h.workload.SkipSteps {
		h.score = hostScore{}
	}
	h.score.hostSteps += len(h.hosts)
	h.score.waitingSteps += int(f.waiting)

	h.group.Decide(k, load, f)
	surplus, expected := int32(len(h.instances))-(f.Desired-f.waiting), 0
	if c := h.group.continuous; c != nil && !h.options.IgnoresForecast && !h.group.suspends(autoscaling.ProcessLaunch) {
		expected = int(max(0, c.scaler.Expected(h.options.LaunchTime)-f.Desired))
	}
	hasChanged := surplus > 0 || f.waiting > 0 || h.tenant.Pending > 0 || expected != h.tenant.Expected
	isDue := h.next != autoscaling.Never && f.Now >= h.next
	if hasChanged || isDue {
		h.remove(surplus, f.Now)
		f.launch(h.place(f.waiting, f.Now, f.Now.Add(f.launchTime)))
		h.tenant.Pending, h.tenant.Expected = int(f.waiting), expected
		h.carryOut(hostplan.Decide(h.census(f.Now)), f)
	}
}

func (h *hosted) census(now autoscaling.Time) hostplan.Input {
	in := hostplan.Input{
		Now: now, Settings: h.spec.HostGroup, Workloads: []*hostplan.Workload{h.tenant}, Offers: []hostplan.Offer{h.offer},
		Hosts: make([]hostplan.Host, len(h.hosts)), MayBuy: int(h.spec.Max) - len(h.hosts), MayRelease: -int(h.spec.Min),
	}
	in.MayBuy += h.options.Fixed
	billing := autoscaling.Catalog{BillingPeriod: h.options.BillingPeriod}
	for n, host := range h.hosts {
		switch {
		case host.isFixed:
			host.Kind = hostplan.Fixed
		case host.joins > now:
			host.Kind = hostplan.Coming
		default:
			host.Kind = hostplan.Bought
			in.MayRelease++
		}
		host.Movable = slices.Repeat(in.Workloads, int(host.Taken.Instances))
		host.PaidUntil = billing.PaidUntil(&autoscaling.Instance{MachineCreateTime: max(host.ordered, 1)}, now)
		in.Hosts[n] = host.Host
	}
	return in
}

// carryOut drains a host in no time. The decision has found that its instances fit elsewhere.
func (h *hosted) carryOut(d hostplan.Decision, f *Fleet) {
	h.next = d.Next
	h.buy(len(d.Buy), f.Now, f.Now.Add(h.options.LaunchTime))
	var moving int32
	for _, host := range h.hosts {
		switch host.Verdict = d.Verdicts[host.ID]; {
		case host.isFixed:
		case host.Kind != hostplan.Bought:
			h.next = autoscaling.Earliest(h.next, host.joins)
		case host.Stays == "":
			h.score.unusedHours += host.PaidUntil.Sub(f.Now).Hours()
			h.score.rebate += h.options.passingRebate(h.scoredHours(host, host.PaidUntil))
			delete(h.byID, host.ID)
		case host.Emptying:
			moving, host.Taken, h.next = int32(host.Taken.Instances), autoscaling.Resources{}, f.Now
			h.instances = slices.DeleteFunc(h.instances, func(i *autoscaling.Instance) bool { return i.Host == host.ID })
		}
	}
	h.hosts = slices.DeleteFunc(h.hosts, func(host *host) bool { return h.byID[host.ID] == nil })
	f.launched += int(h.place(moving, f.Now, f.Now))
}

func (h *hosted) buy(count int, now, joins autoscaling.Time) {
	for range count {
		h.lastID++
		bought := &host{Host: hostplan.Host{Shape: h.offer.Shape, ID: fmt.Sprintf("%09d", h.lastID)}, ordered: now, joins: joins}
		h.hosts, h.byID[bought.ID] = append(h.hosts, bought), bought
	}
}

// place creates up to count instances, and returns for how many the hosts had capacity. Their CreateTime is when they
// serve, which has the same order.
func (h *hosted) place(count int32, now, serves autoscaling.Time) int32 {
	open := placement.NewHosts(h.demand)
	for _, host := range h.hosts {
		taken, tier := host.Taken, placement.TierBought
		if host.NeedlessSince != 0 {
			tier = placement.TierNeedless
		}
		if host.isFixed {
			tier = placement.TierFixed
		}
		if host.joins <= now && !host.Emptying {
			open.Add("", placement.Host{ID: host.ID, Capacity: host.Capacity, Taken: taken, Own: taken.Instances, Tier: tier})
		}
	}
	for placed := range count {
		id, ok := open.Take("")
		if !ok {
			return placed
		}
		h.byID[id].Taken = h.byID[id].Taken.Plus(h.demand.Size, 1)
		h.lastID++
		h.instances = append(h.instances, &autoscaling.Instance{
			InstanceSpec: &autoscaling.InstanceSpec{}, Host: id,
			ID: autoscaling.InstanceID(fmt.Sprint(h.lastID)), State: autoscaling.Initial, CreateTime: serves,
		})
	}
	return count
}

// remove takes the victims of a scale-in off their hosts.
func (h *hosted) remove(count int32, now autoscaling.Time) {
	for _, i := range h.instances {
		if i.CreateTime <= now {
			i.State = autoscaling.InService
		}
	}
	rules := placement.VictimRules{
		Group: &autoscaling.Group{GroupSpec: h.group.spec}, Now: now, NewestLaunchFirst: true,
		BoughtUse: func(i *autoscaling.Instance) (int64, bool) {
			return h.byID[i.Host].Taken.Instances, !h.byID[i.Host].isFixed
		},
	}
	for _, victim := range placement.PickVictims(rules, h.instances, count) {
		h.byID[victim.Host].Taken = h.byID[victim.Host].Taken.Plus(h.demand.Size, -1)
		victim.Host = ""
	}
	h.instances = slices.DeleteFunc(h.instances, func(i *autoscaling.Instance) bool { return i.Host == "" })
}
