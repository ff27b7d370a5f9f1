package fsm

import (
	"cmp"
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
)

// A group's account is the record of its sizes and costs over time. The entry that changes a group or its instances
// also updates its account.

// accountTables has the part of the state with the accounts.
type accountTables struct {
	sizes table[string, series[autoscaling.SizeBlock]] // by group
	costs table[string, series[autoscaling.CostDay]]   // by group, currency
}

// Accounts returns the groups that exist or have an account, in order.
func (r Reader) Accounts() (all []autoscaling.GroupPath) {
	for g := range r.Groups("") {
		all = append(all, g.Path())
	}
	for _, s := range r.st.sizes.all(r.st.mutable) {
		all = append(all, s.records[0].Group)
	}
	for _, s := range r.st.costs.all(r.st.mutable) {
		all = append(all, s.records[0].Group)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// UpdateAccount brings an account up to date after what no entry of its group has caused: an upgrade, a restore, new
// prices, or the end of a retention. It writes nothing if the account is up to date.
func (tx *Tx) UpdateAccount(group autoscaling.GroupPath) { tx.updateAccount(group, nil) }

// updateAccount records the group's present sizes and hourly costs, and adds the one-time charges. It does nothing while the
// state is on hold, since the groups of such a state do not describe what is running.
func (tx *Tx) updateAccount(group autoscaling.GroupPath, charges Costs) {
	if tx.Hold() != nil {
		return
	}
	g := tx.GroupByID(group.Split())
	tx.recordSizes(group, g)
	tx.recordCosts(group, g, charges)
}

// updateAccounts updates the accounts of the groups that the batch has changed. All changes of a batch have the same time,
// so only the states before and after the whole batch count.
func (b *Batch) updateAccounts() {
	tx := &Tx{Reader: Reader{b.st}, b: b}
	before := Reader{b.base}
	charges := map[autoscaling.UID]Costs{}
	isCharged := map[autoscaling.InstanceID]bool{} // the changes can list an instance more than once
	for _, c := range b.changes {
		if byNumber[c.key.kind].topic != topicGroup {
			continue
		}
		group := autoscaling.UID(c.key.a)
		if charges[group] == nil {
			charges[group] = Costs{}
		}
		i, _ := c.record.(*autoscaling.Instance)
		if i == nil || !i.HasOwnMachine() || isCharged[i.ID] {
			continue
		}
		catalog := tx.Catalog(i.Provider)
		if cost := b.charge(catalog, before.Instance(group, i.ID), i); cost != (autoscaling.Cost{}) {
			charges[group].add(catalog.Currency, cost)
			isCharged[i.ID] = true
		}
	}
	for _, group := range slices.Sorted(maps.Keys(charges)) {
		if g := cmp.Or(tx.Group(group), before.Group(group)); g != nil {
			tx.updateAccount(g.Path(), charges[group])
		}
	}
	clear(b.undo)
	b.undo = b.undo[:0]
}

// KeepAccounts gives the draft, a saved state that is being restored, the accounts of the running cluster in place of its own.
func (d *Draft) KeepAccounts(running View) {
	d.Do(func(tx *Tx) { tx.st.accountTables = running.st.accountTables })
}
