package explain

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
)

// describeLaterTypes says which machines have a fallback instance type in place of the configuration's first, why, and at what
// cost. It returns "" if there are none, if neither cause nor cost is known, and for a host group, which chooses types by size.
func (t *explainer) describeLaterTypes() string {
	v := assess.ConfigurationOf(t.Reader, t.group)
	if v == nil || len(v.Template.InstanceTypes) < 2 || t.group.HostGroup != nil {
		return ""
	}
	first := v.Template.InstanceTypes[0]
	var later []*autoscaling.Instance
	types := map[string]bool{}
	for i := range t.Instances(t.group.UID) {
		isLaunched := i.Origin != autoscaling.OriginAttached && i.MachineID != "" && assess.IsStaying(i)
		if isLaunched && i.InstanceType != first.Type && t.SameVersion(v, i.Configuration, i.Version) {
			later = append(later, i)
			types[i.InstanceType] = true
		}
	}
	cause, cost := t.whyNotType(first.Type, later), t.costBeside(first, later)
	if cause+cost == "" {
		return ""
	}
	return fmt.Sprintf("the group runs %s of type %s in place of %s%s%s",
		countOf(int32(len(later)), "instance"), joinWords(slices.Sorted(maps.Keys(types))), first.Type, cause, cost)
}

// whyNotType returns a clause with what is on record against the type, or "".
func (t *explainer) whyNotType(name string, later []*autoscaling.Instance) string {
	for _, i := range later {
		for _, p := range i.Tried() {
			if p.InstanceType == name {
				return fmt.Sprintf(", which was sold out in zone %s at %s", p.Zone, formatTime(i.CreateTime))
			}
		}
	}
	for _, i := range later {
		if b := placement.FindBackoff(t.group.Backoffs, i.Provider, i.Zone, name); b != nil {
			return fmt.Sprintf(", whose last launch in zone %s failed (%s)", b.Zone, b.Error)
		}
	}
	return ""
}

// costBeside returns a clause that compares the price of the machines with that of the same capacity of another type, or ""
// if a price is unknown.
func (t *explainer) costBeside(other autoscaling.InstanceType, machines []*autoscaling.Instance) string {
	if len(machines) == 0 {
		return ""
	}
	c := t.Catalog(machines[0].Provider)
	var actual, instead float64
	for _, i := range machines {
		price, otherPrice := c.HourlyPrice(i), c.Type(other.Type, i.Zone).HourlyPrice
		if price == 0 || otherPrice == 0 {
			return ""
		}
		actual += price
		instead += otherPrice * float64(i.Capacity()) / float64(max(1, other.Weight))
	}
	describe := func(hourly float64) string { return autoscaling.DescribePrice(math.Round(hourly*1e4)/1e4, c.Currency) }
	return fmt.Sprintf("; that costs %s instead of %s", describe(actual), describe(instead))
}
