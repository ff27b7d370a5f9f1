package fsm

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
)

// machineCount is the number of a group's machines with the same provider, type and zone, and so the same price. The counts
// give the group's hourly cost without a pass over its instances. A count that reaches 0 is removed.
type machineCount struct {
	provider, instanceType, zone string
	count                        int32
}

func (s *shard) countMachine(i *autoscaling.Instance, by int32) {
	if i.State.Final() || !i.HasOwnMachine() {
		return
	}
	at, found := slices.BinarySearchFunc(s.machines, i, func(m machineCount, i *autoscaling.Instance) int {
		return cmp.Or(cmp.Compare(m.provider, i.Provider), cmp.Compare(m.instanceType, i.InstanceType), cmp.Compare(m.zone, i.Zone))
	})
	if !found {
		s.machines = slices.Insert(s.machines, at, machineCount{provider: i.Provider, instanceType: i.InstanceType, zone: i.Zone})
	}
	s.machines[at].count += by
	if s.machines[at].count == 0 {
		s.machines = slices.Delete(s.machines, at, at+1)
	}
}

// Costs has a cost for each currency.
type Costs map[string]autoscaling.Cost

func (c Costs) add(currency string, cost autoscaling.Cost) { c[currency] = c[currency].Plus(cost) }

// HourlyCosts returns what the machines of the group cost for an hour.
func (r Reader) HourlyCosts(group autoscaling.UID) Costs {
	costs := Costs{}
	for _, m := range r.shard(group).machines {
		catalog := r.Catalog(m.provider)
		costs.add(catalog.Currency, catalog.Type(m.instanceType, m.zone).HourlyCost(m.count))
	}
	return costs
}

// Prepaid returns what the group's machines of one currency will cost from now to the end of their billing periods: a cloud
// that bills by periods charges each begun one in full. The stored CostDays include that rest only once a machine has left.
func (r Reader) Prepaid(group autoscaling.UID, currency string, now autoscaling.Time) (sum autoscaling.Cost) {
	hasPeriods := func(m machineCount) bool { return r.Catalog(m.provider).BillingPeriod > 0 }
	if !slices.ContainsFunc(r.shard(group).machines, hasPeriods) {
		return sum
	}
	for i := range r.LiveRecords(group) {
		if catalog := r.Catalog(i.Provider); i.HasOwnMachine() && catalog.Currency == currency {
			sum = sum.Plus(catalog.Prepaid(i, now))
		}
	}
	return sum
}
