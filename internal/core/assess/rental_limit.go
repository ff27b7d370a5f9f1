package assess

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

const (
	// unlimitedRentals is how long a group in which nothing serves may rent more than one machine in a billing period.
	unlimitedRentals = time.Hour
	// trialService is how long one machine has to serve to end that limit.
	trialService = 2 * time.Minute
)

// RentalLimit lets a group rent one machine, and not before Next. Backoffs alone cannot bound what a group wastes: each
// zone and type has its own, and each admits a whole wave.
type RentalLimit struct {
	Next autoscaling.Time
	Why  note.Note
}

// RentalLimitOf returns the limit of a group that has only wasted machines for an hour, or nil.
func RentalLimitOf(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) *RentalLimit {
	period := r.Catalog(ProviderOf(r, g)).BillingPeriod
	if period <= 0 {
		return nil
	}
	var lastRental, trialEnd autoscaling.Time
	for i := range r.Instances(g.UID) {
		if IsWorking(r, i) {
			trialEnd = autoscaling.Earliest(trialEnd, i.StateTime.Add(trialService))
		}
		switch {
		case trialEnd != 0 && now >= trialEnd:
			return nil
		case i.MachineID != "":
			lastRental = max(lastRental, RentalTime(i))
		case i.State == autoscaling.Pending:
			lastRental = max(lastRental, i.StateTime)
		}
	}
	w := wasteAmong(r, g, func(i *autoscaling.Instance) bool {
		awaitsFollowSilence := WhyWasted(g, i) == "" && isEarly(g, i, silentSince(r, i))
		return !IsWorking(r, i) && !awaitsFollowSilence // neither is known to be useful
	})
	// A machine that was rented while another one served does not start the hour: the group may have been idle since.
	first := slices.IndexFunc(w.Machines, func(i *autoscaling.Instance) bool { return RentalTime(i) >= w.lastUse })
	if first < 0 || now.Sub(RentalTime(w.Machines[first])) < unlimitedRentals {
		return nil
	}
	lastRental = max(lastRental, RentalTime(w.Machines[len(w.Machines)-1]))
	return &RentalLimit{Next: autoscaling.Earliest(lastRental.Add(period), trialEnd), Why: note.RentalsLimited(w.Cause(g))}
}

// Holds reports whether the limit, which may be nil, allows no rental now.
func (l *RentalLimit) Holds(now autoscaling.Time) bool { return l != nil && now < l.Next }

// IsWorking reports whether a rented machine is in service, runs, and is neither unhealthy nor silent.
func IsWorking(r fsm.Reader, i *autoscaling.Instance) bool {
	runs := i.State == autoscaling.InService && i.MachineRunning
	return runs && i.Health != autoscaling.HealthUnhealthy && silentSince(r, i) == 0
}
