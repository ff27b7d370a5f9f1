package admission

import (
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// A scale-in chooses in three rounds: among the silent instances, among those without a task, and among those that it no
// longer waits for. The first and the last get their stop signal, and may finish.

// Occupancy is what the answers of a group's instances mean for a scale-in. It is zero without a busy check.
type Occupancy struct {
	// AwaitsAnswers is set for the moment in which some first answers are missing.
	AwaitsAnswers bool
	// busy has the instances that are not known to be idle, with the reason if they may leave nevertheless.
	busy map[autoscaling.InstanceID]note.Note
	// silent has those of them whose checks keep failing.
	silent map[autoscaling.InstanceID]bool
}

// OccupancyOf reads the answers of all instances that a scale-in could take from service.
func OccupancyOf(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, answers disruption.Answers) (o Occupancy) {
	if g.AnyBusyCheck() == nil {
		return o
	}
	o.busy = map[autoscaling.InstanceID]note.Note{}
	o.silent = map[autoscaling.InstanceID]bool{}
	d := disruption.NewDecider(r, g, now, answers)
	isHeld := outlastsScaleIn(r, g, now)
	for i := range r.Instances(g.UID) {
		if !i.Served || !i.Counted() || isHeld(i) {
			continue
		}
		switch v := d.Decide(i, disruption.ScaleIn); {
		case v.AwaitsAnswer:
			o.AwaitsAnswers = true
			o.busy[i.ID] = ""
		case v.Overruled != "":
			o.busy[i.ID] = v.Overruled
			o.silent[i.ID] = v.IsSilent
		case !v.MayGo():
			o.busy[i.ID] = whyMustGo(r, g, i, now, d)
		}
	}
	return o
}

// whyMustGo returns the drain, lifetime or refresh that ends the instance, or "". A surplus uses up the surge, so no
// replacement would do that while the scale-in waits.
func whyMustGo(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time, d disruption.Decider,
) note.Note {
	h := r.Host(i.Provider, i.Host)
	isDrained := disruption.Drains(r, g, h, i, now)
	awaitsJob := isDrained && h.Drain.ForReboot && disruption.CommandOnHost(r, g.UID, h) != nil
	switch {
	case isDrained && !awaitsJob:
		return note.LeavesHost(h.ID, h.Drain.Reason)
	case d.IsExpired(i):
		return note.TooOld(g.MaxInstanceLifetime, i.LifetimeUntil)
	case holdsRefresh(r, g, i):
		return note.IsDeploying()
	}
	return ""
}

// holdsRefresh reports whether a refresh has to replace the instance, and could launch nothing while it waits as surplus.
// Any surplus uses up the surge of a wave. A canary is held only by what exceeds max_size.
func holdsRefresh(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) bool {
	f := g.Refresh
	hasWaves := f.Is(autoscaling.RefreshReplacing) || f.Is(autoscaling.RefreshRollingBack)
	// ToRemove counts, or the answer would change between the start of a scale-in and its choice of victims.
	holdsCanary := f.Is(autoscaling.RefreshCanary) && assess.StandingCapacity(r, g.UID)+r.Counts(g.UID).ToRemove > g.Max
	isFrozen := assess.Suspends(g, autoscaling.ProcessRefresh) || assess.Suspends(g, autoscaling.ProcessLaunch)
	needsSurge := hasWaves || holdsCanary
	if isFrozen || !needsSurge {
		return false
	}
	goal := versions.MatchRefreshGoal(r, f)
	return !goal.Matches(i)
}

// HasBusy reports whether an instance is not known to be idle.
func (o Occupancy) HasBusy() bool { return len(o.busy) > 0 }

func (o Occupancy) keeps(i *autoscaling.Instance) bool {
	why, isBusy := o.busy[i.ID]
	return isBusy && why == ""
}

// pick is placement.PickVictims in the three rounds.
func (o Occupancy) pick(rules placement.VictimRules, live []*autoscaling.Instance, n int32) []placement.Choice {
	if o.busy == nil {
		return placement.PickVictims(rules, live, n)
	}
	silent := o.pickGivenUp(rules, live, n, true)
	isTaken := map[autoscaling.InstanceID]bool{}
	for _, c := range silent {
		n -= c.Capacity()
		isTaken[c.ID] = true
	}
	live = slices.DeleteFunc(slices.Clone(live), func(i *autoscaling.Instance) bool { return isTaken[i.ID] })
	idle := rules
	idle.Spare = maps.Clone(rules.Spare)
	for id := range o.busy {
		idle.Spare[id] = true
	}
	picked := placement.PickVictims(idle, live, n)
	for at, c := range picked {
		n -= c.Capacity()
		if c.Served && c.Why != "" && disruption.MayBeBusy(rules.Group, c.Instance) {
			picked[at].Why = note.Because(note.IsIdle(), c.Why)
		}
	}
	return slices.Concat(silent, picked, o.pickGivenUp(rules, live, n, false))
}

// pickGivenUp chooses among the instances that may leave although they are not idle: the silent ones, or the others.
func (o Occupancy) pickGivenUp(rules placement.VictimRules, live []*autoscaling.Instance, n int32, isSilent bool,
) (picked []placement.Choice) {
	givenUp := slices.DeleteFunc(slices.Clone(live), func(i *autoscaling.Instance) bool {
		return o.busy[i.ID] == "" || o.silent[i.ID] != isSilent
	})
	for _, c := range placement.PickVictims(rules, givenUp, n) {
		picked = append(picked, placement.Choice{Instance: c.Instance, Why: o.busy[c.ID]})
	}
	return picked
}

// spareBesideCanaries spares each instance whose canary stays for its task, or only the untried version might be left.
// It returns their capacity, which is no surplus.
func (o Occupancy) spareBesideCanaries(r fsm.Reader, group autoscaling.UID, spare map[autoscaling.InstanceID]bool) (capacity int32) {
	for i := range r.ReplacingInstances(group) {
		old := r.Instance(group, i.Replaces)
		if i.Canary && o.keeps(i) && !spare[i.ID] && old != nil && old.State.Counted() {
			spare[old.ID] = true
			capacity += old.Capacity()
		}
	}
	return capacity
}
