package admission

import (
	"iter"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/fsm"
)

// When an urgent launch fits on no host, other instances give way: AS removes them to make room (see give_way.go). Their groups
// keep their desired capacity, and would launch into that room again. So the waiting group records the room in FreedPlaces, one
// place for each launch, and no group's growth may take it. A place counts as used while an instance of the group is launching,
// or replacing another, on its host. The group keeps its places until its launch or its whole deploy has ended or paused.

// KeepsFreedPlaces reports whether the group still needs its freed places: a deploy runs and waits for no person, the group is
// short of capacity that is not growth, or a replacement is under way. A group whose launches a user or a failed preDeploy job
// has stopped needs none. A launch that fails keeps its place, or others would return and give way again for each attempt.
func KeepsFreedPlaces(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) bool {
	if ObstacleOf(r, g, now, ^(assess.Halts|assess.ByFailedPreDeploy)) != nil {
		return false
	}
	counts := r.Counts(g.UID)
	isDeploying := g.Refresh.Runs() && g.Refresh.FrozenTime == autoscaling.Never
	awaitsPerson := g.NeedsApproval() && g.Refresh.WaitTime != autoscaling.Never
	isShort := min(counts.Serving, assess.StayingCapacity(r, g)) < min(g.Desired, assess.GrowthThreshold(r, g))
	return isDeploying && !awaitsPerson || isShort || counts.Replacing > 0
}

// unusedFreedPlaces returns those of the group's freed places that no launch, and no canary, has taken.
func unusedFreedPlaces(r fsm.Reader, g *autoscaling.Group) []autoscaling.Reservation {
	if len(g.FreedPlaces) == 0 {
		return nil
	}
	unused := slices.Clone(g.FreedPlaces)
	for i := range r.Instances(g.UID) {
		if at := placeTakenBy(i, unused); at >= 0 {
			unused = slices.Delete(unused, at, at+1)
		}
	}
	return unused
}

// placeTakenBy returns the index of a place that the instance counts as having taken, or -1.
func placeTakenBy(i *autoscaling.Instance, places []autoscaling.Reservation) int {
	if !i.State.Launching() && !i.Replacing() {
		return -1
	}
	return slices.IndexFunc(places, func(p autoscaling.Reservation) bool { return p.Provider == i.Provider && p.Host == i.Host })
}

// FreedPlacesFor returns the value of Group.FreedPlaces that reserves the places of the waiting launches. An instance that is
// already launching on one of their hosts would count as having used a place, so each such instance gets an extra one.
func FreedPlacesFor(r fsm.Reader, g *autoscaling.Group, waiting []autoscaling.Reservation) []autoscaling.Reservation {
	places := slices.Clone(waiting)
	for i := range r.Instances(g.UID) {
		if at := placeTakenBy(i, waiting); at >= 0 {
			places = append(places, waiting[at])
		}
	}
	return places
}

// FreedRoom yields the unused places with their sizes. During a deploy, a place may be for either version.
func FreedRoom(r fsm.Reader, g *autoscaling.Group) iter.Seq2[autoscaling.Reservation, placement.Size] {
	return func(yield func(autoscaling.Reservation, placement.Size) bool) {
		for _, place := range unusedFreedPlaces(r, g) {
			need := max(countedNeed(r, g), countedNeed(r, versions.AtRefreshGoal(g)))
			if !yield(place, placement.Size{Limits: place.Size(), NeedMiB: need}) {
				return
			}
		}
	}
}
