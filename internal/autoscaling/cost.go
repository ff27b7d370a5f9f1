package autoscaling

import (
	"sort"
	"time"
)

// This file has the arithmetic behind "asctl cost": what each group's machines have cost, by day. Nothing is written as time
// passes. A CostDay is stored only when a group's machines or their prices change, and its hourly cost gives all later amounts.
//
// A machine counts by the second while it exists. But a cloud may charge in whole billing periods, such as each hour that has
// begun. The unused rest of a period (Prepaid) is added when costs are queried, and is stored only when the machine leaves
// (Settlement).

// Costs are kept by days of UTC.
const (
	CostDayLength = 24 * time.Hour
	CostRetention = 400 * CostDayLength
)

// Cost is what machines have cost in one currency, or what they cost for an hour.
type Cost struct {
	Hours float64 `cbor:"1,keyasint,omitempty"`
	// UnpricedHours is the part of Hours that Amount omits.
	UnpricedHours float64 `cbor:"2,keyasint,omitempty"`
	Amount        float64 `cbor:"3,keyasint,omitempty"`
}

// Plus returns the sum of both.
func (c Cost) Plus(other Cost) Cost {
	return Cost{Hours: c.Hours + other.Hours, UnpricedHours: c.UnpricedHours + other.UnpricedHours, Amount: c.Amount + other.Amount}
}

// Over returns what an hourly cost adds up to between two times. That is nothing unless from is before to.
func (c Cost) Over(from, to Time) Cost {
	hours := max(0, to.Sub(from).Hours())
	return Cost{Hours: c.Hours * hours, UnpricedHours: c.UnpricedHours * hours, Amount: c.Amount * hours}
}

// HourlyCost returns what a number of machines of the type cost for an hour.
func (t MachineType) HourlyCost(machines int32) Cost {
	n := float64(machines)
	if t.HourlyPrice == 0 {
		return Cost{Hours: n, UnpricedHours: n}
	}
	return Cost{Hours: n, Amount: n * t.HourlyPrice}
}

// HasOwnMachine reports whether the instance or job has, or had, a machine that counts for its group's cost.
func (i *Instance) HasOwnMachine() bool {
	return i.HasMachine() && !i.RunsInInstance() && !i.IsBackup()
}

// CostSoFar returns what the instance's machine has cost by the second, since it has belonged to the instance. If a user has
// attached an existing machine to the group, the billing period of that moment was paid before, so its rest is taken off.
func (c Catalog) CostSoFar(i *Instance, now Time) Cost {
	since := max(i.CreateTime, i.MachineCreateTime)
	cost := c.Type(i.InstanceType, i.Zone).HourlyCost(1).Over(since, now)
	if i.Origin == OriginAttached {
		cost.Amount -= c.Prepaid(i, since).Amount
	}
	return cost
}

// Prepaid returns the price of the rest of the machine's billing period. A period that would begin now has not begun.
func (c Catalog) Prepaid(i *Instance, now Time) Cost {
	return Cost{Amount: c.HourlyPrice(i)}.Over(now, c.PaidUntil(i, now-1))
}

// Settlement returns the correction for a machine that was deleted or released at the time deleted, but has been counted until
// now, as after a change of leader. It takes back the time in between, and adds the rest of the last billing period. It takes
// back nothing from before today, so that the costs of past days never change.
func (c Catalog) Settlement(i *Instance, deleted, now Time) Cost {
	end := max(deleted, now.Truncate(CostDayLength))
	cost := c.Type(i.InstanceType, i.Zone).HourlyCost(-1).Over(end, now)
	cost.Amount = c.HourlyPrice(i) * max(c.PaidUntil(i, deleted-1), end).Sub(now).Hours()
	return cost
}

// CostDay is the record of a day on which the machines of a group, or their prices, have changed. The days from then until the
// next record have none: they cost Hourly for each hour.
type CostDay struct {
	Group    GroupPath `cbor:"1,keyasint,omitempty"`
	Currency string    `cbor:"2,keyasint,omitempty"`
	// Time is that of the day's last change. If time is set back, the days that are then in the future are dropped.
	Time Time `cbor:"3,keyasint,omitempty" time:"history"`
	// Spent is the day's cost until Time.
	Spent Cost `cbor:"4,keyasint"`
	// Hourly holds from Time until the day of the next record begins.
	Hourly Cost `cbor:"5,keyasint"`
}

// Start returns when the day begins.
func (d *CostDay) Start() Time { return d.Time.Truncate(CostDayLength) }

// SpentOnDayOf returns the cost of the day of now, until now. d must be the newest record.
func (d *CostDay) SpentOnDayOf(now Time) Cost {
	if today := now.Truncate(CostDayLength); d.Time < today {
		return d.Hourly.Over(today, now)
	}
	return d.Spent.Plus(d.Hourly.Over(d.Time, now))
}

// CostBetween returns the cost by a group's records, which are in order. from is the start of a day, and to is the
// start of a later one, or the present.
func CostBetween(days []*CostDay, from, to Time) (sum Cost) {
	first := sort.Search(len(days), func(n int) bool { return days[n].Start() > from })
	for n := max(first-1, 0); n < len(days) && days[n].Start() < to; n++ {
		d := days[n]
		if d.Start() >= from {
			sum = sum.Plus(d.Spent)
		}
		until := to
		if n+1 < len(days) {
			until = min(to, days[n+1].Start())
		}
		sum = sum.Plus(d.Hourly.Over(max(from, d.Time), until))
	}
	return sum
}
