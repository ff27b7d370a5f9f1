package simulate

import (
	"sort"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/hostplan"
)

// HostOptions describe the machines that a host group buys.
type HostOptions struct {
	CPUMillis, MemoryMiB int32
	LaunchTime           time.Duration // from the order of a host until it takes instances
	HourlyPrice          float64
	BillingPeriod        time.Duration // paid in full once it has begun; 0: by the second
	MonthlyCap           float64       // the most that a host costs in a month; 0: no limit
	Fixed                int           // hosts of the same size and price that are always there, as nodes of the cluster
	IgnoresForecast      bool          // buy only for pending instances, to measure what buying ahead gains
}

// HostResult has the scores of a host group.
type HostResult struct {
	HostHours      float64 // launching and fixed hosts included
	Bill           float64 // also for the rest of the period in which a host is given back
	WaitingMinutes float64 // of all instances, for a host
	// FixedHosts is the fewest hosts that, always full of instances, leave no more load unserved. It includes
	// HostOptions.Fixed.
	FixedHosts int
	FixedBill  float64
}

// hostOffer returns the host that the candidate's host group buys.
func (c Candidate) hostOffer(o HostOptions) hostplan.Offer {
	g := c.Hosts.HostGroup
	capacity := g.NewHost(o.CPUMillis, o.MemoryMiB).Allocatable()
	return hostplan.Offer{Shape: hostplan.Shape{Labels: g.Labels, Capacity: capacity}}
}

// tenant returns what the candidate's instances need of a host.
func (c Candidate) tenant() *hostplan.Workload {
	return hostplan.NewWorkload(c.Name, &c.Group, &autoscaling.ConfigurationVersion{Template: c.Template})
}

// validateHosts refuses bad options, and a host group that would buy nothing for the group.
func (c Candidate) validateHosts(o HostOptions) error {
	if c.Hosts == nil {
		return nil
	}
	offer, tenant := c.hostOffer(o), c.tenant()
	switch obstacle := tenant.Obstacle([]hostplan.Offer{offer}); {
	case offer.Capacity.CPUMillis <= 0 || offer.Capacity.MemoryMiB <= 0:
		return autoscaling.FieldErrorf("host-size", "is required for the host group of %s, such as 4cpu,8GiB", c.Name)
	case !offer.Capacity.Hold(tenant.Size):
		return autoscaling.FieldErrorf("host-size", "leaves %d cpuMillis and %d MiB for instances, and one needs %d and %d",
			offer.Capacity.CPUMillis, offer.Capacity.MemoryMiB, tenant.Size.CPUMillis, tenant.Size.MemoryMiB)
	case o.LaunchTime < 0 || o.LaunchTime > maxLaunchTime:
		return autoscaling.FieldErrorf("host-launch-time", "%s is not between 0 and %s", o.LaunchTime, maxLaunchTime)
	case !(o.HourlyPrice > 0 && o.HourlyPrice <= maxHostPrice):
		return autoscaling.FieldErrorf("host-price", "%g must be above 0 and at most %g", o.HourlyPrice, maxHostPrice)
	case o.Fixed < 0 || o.Fixed > maxFixedHosts:
		return autoscaling.FieldErrorf("fixed-hosts", "%d is not between 0 and %d", o.Fixed, maxFixedHosts)
	case o.MonthlyCap != 0 && o.MonthlyCap < o.HourlyPrice:
		return autoscaling.FieldErrorf("host-monthly-cap", "%g is less than the %g of one hour: give the price of a month",
			o.MonthlyCap, o.HourlyPrice)
	case obstacle != "":
		return autoscaling.Errorf(autoscaling.InvalidArgument, "the host group rents no host: %s", obstacle)
	}
	return nil
}

// result returns the host group's scores in the run.
func (h *hosted) result(r Result) *HostResult {
	perHost := h.instancesOn(h.offer.Shape)
	onFixed := int64(h.options.Fixed) * h.instancesOn(h.fixed)
	w, price := h.workload, h.options.HourlyPrice
	hours := func(steps int) float64 { return float64(steps) * w.Step.Seconds() / 3600 }
	fixed := h.options.Fixed + sort.Search(int(r.MaxSize), func(hosts int) bool {
		size := min(onFixed+int64(hosts)*perHost, int64(r.MaxSize))
		return w.Replay(int32(size), &group{}).UnservedPercent <= r.UnservedPercent
	})
	fixedHours := hours(fixed * (len(w.Load) - w.SkipSteps))
	return &HostResult{
		HostHours: hours(h.score.hostSteps), Bill: price*(hours(h.score.hostSteps)+h.score.unusedHours) - h.rebate(),
		WaitingMinutes: float64(h.score.waitingSteps) * w.Step.Seconds() / 60,
		FixedHosts:     fixed, FixedBill: price*fixedHours - h.options.lastingRebate(fixedHours),
	}
}
