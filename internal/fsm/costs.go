package fsm

import (
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
)

// costDays stores what groups have spent, as one series of daily records for each group and currency. A record has the day's
// spending up to its time, and the hourly cost that applies from then on.
var costDays = seriesKind[autoscaling.CostDay]{
	in:  func(st *state) *table[string, series[autoscaling.CostDay]] { return &st.costs },
	key: func(d *autoscaling.CostDay) key { return key{a: string(d.Group), b: d.Currency, n: uint64(d.Start())} },
	share: func(d, other *autoscaling.CostDay) {
		d.Group = other.Group
		d.Currency = other.Currency
	},
}

// CostDays returns the records of each group and currency whose group's path begins with prefix, in order, from the
// group first on. A slice is valid until the next write.
func (r Reader) CostDays(prefix string, first autoscaling.GroupPath) iter.Seq[[]*autoscaling.CostDay] {
	return func(yield func([]*autoscaling.CostDay) bool) {
		entriesOf(&r.st.costs).Ascend(max(prefix, string(first)), func(at string, s held[series[autoscaling.CostDay]]) bool {
			return strings.HasPrefix(at, prefix) && yield(s.v.records)
		})
	}
}

// recordCosts writes today's record for each currency in which the group's hourly cost has changed or a one-time charge is
// due. The hourly cost becomes zero in a currency in which the group has no machines left. g is nil if the group is gone.
func (tx *Tx) recordCosts(group autoscaling.GroupPath, g *autoscaling.Group, charges Costs) {
	hourly := Costs{}
	if g != nil {
		hourly = tx.HourlyCosts(g.UID)
	}
	for days := range tx.CostDays(prefix(string(group)), "") {
		hourly.add(days[0].Currency, autoscaling.Cost{})
	}
	for currency := range charges {
		hourly.add(currency, autoscaling.Cost{})
	}
	for _, currency := range slices.Sorted(maps.Keys(hourly)) {
		last := tx.trimCosts(group, currency)
		if last.Hourly == hourly[currency] && charges[currency] == (autoscaling.Cost{}) && last.Time <= tx.Now() {
			continue
		}
		tx.put(kindCost, &autoscaling.CostDay{
			Group: group, Currency: currency, Time: tx.Now(),
			Spent: last.SpentOnDayOf(tx.Now()).Plus(charges[currency]), Hourly: hourly[currency],
		})
	}
}

// trimCosts deletes the records that say nothing about the last CostRetention. It returns the newest one that is
// left, or an empty one.
func (tx *Tx) trimCosts(group autoscaling.GroupPath, currency string) *autoscaling.CostDay {
	oldest := max(0, tx.Now().Add(-autoscaling.CostRetention)).Truncate(autoscaling.CostDayLength)
	for _, d := range costDays.outside(costDays.get(tx.st, string(group), currency), uint64(oldest), uint64(tx.Now())) {
		tx.delete(kindCost, costDays.key(d))
	}
	days := costDays.get(tx.st, string(group), currency)
	if len(days) == 0 {
		return &autoscaling.CostDay{}
	}
	last := days[len(days)-1]
	if last.Time < oldest && last.Hourly == (autoscaling.Cost{}) {
		tx.delete(kindCost, costDays.key(last))
	}
	return last
}

// charge returns what a change of an instance costs besides the hourly cost of its machine: the time before the
// machine was recorded, and the rest of the billing period in which it left. before may be nil.
func (b *Batch) charge(catalog autoscaling.Catalog, before, after *autoscaling.Instance) (cost autoscaling.Cost) {
	if before != nil && before.State.Final() {
		return cost
	}
	if before == nil || !before.HasOwnMachine() {
		cost = catalog.CostSoFar(after, b.now)
	}
	if after.State.Final() {
		cost = cost.Plus(catalog.Settlement(after, b.deletionTime(before), b.now))
	}
	return cost
}

// deletionTime returns the time at which the machine of an instance that ends now counts as deleted. That is normally now.
// If an earlier leader began the deletion and no attempt has failed, it is the time of that leader's last entry: the cloud went
// on deleting, however late the new leader records the result.
func (b *Batch) deletionTime(i *autoscaling.Instance) autoscaling.Time {
	if i == nil || i.Step != autoscaling.StepDelete || i.Attempts > 0 {
		return b.now
	}
	if previousStep, ok := i.Timeline.Last(); !ok || previousStep.Time > b.handover {
		return b.now
	}
	return min(b.handover, b.now)
}

// KeepPrepaid keeps each group's total cost unchanged when the draft replaces a state. The total includes the prepaid rest
// of its machines' billing periods, and the draft may have other machines, so the difference is added to today's spending.
func (d *Draft) KeepPrepaid(replaced View) {
	d.Do(func(tx *Tx) {
		now := tx.Now()
		for days := range replaced.CostDays("", "") {
			last := *days[len(days)-1]
			difference := replaced.prepaidAmount(&last, now) - tx.prepaidAmount(&last, now)
			if difference == 0 {
				continue
			}
			last.Spent = last.SpentOnDayOf(now).Plus(autoscaling.Cost{Amount: difference})
			last.Time = now
			tx.put(kindCost, &last)
		}
	})
}

func (r Reader) prepaidAmount(of *autoscaling.CostDay, now autoscaling.Time) float64 {
	g := r.GroupByID(of.Group.Split())
	if g == nil {
		return 0
	}
	return r.Prepaid(g.UID, of.Currency, now).Amount
}
