package lifecycle

import (
	"iter"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/fsm"
)

// KeepsFreedPlaces reports whether the launch or the deploy for which others have given way is still under way. A launch that
// fails keeps its place, or others would return and give way again for each attempt.
func KeepsFreedPlaces(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) bool {
	if ObstacleOf(r, g, now, ^(Halts|ByFailedPreDeploy)) != nil {
		return false
	}
	counts := r.Counts(g.UID)
	isDeploying := g.Refresh.Runs() && g.Refresh.FrozenTime == autoscaling.Never
	awaitsPerson := g.NeedsApproval() && g.Refresh.WaitTime != autoscaling.Never
	isShort := min(counts.Serving, stayingCapacity(r, g)) < min(g.Desired, GrowthThreshold(r, g))
	return isDeploying && !awaitsPerson || isShort || counts.Replacing > 0
}

// unusedFreedPlaces returns those of the group's freed places that no launch, and no canary, has taken.
func unusedFreedPlaces(r fsm.Reader, g *autoscaling.Group) []autoscaling.Reservation {
	if len(g.FreedPlaces) == 0 {
		return nil
	}
	unused := slices.Clone(g.FreedPlaces)
	for i := range r.Instances(g.UID) {
		at := slices.IndexFunc(unused, func(p autoscaling.Reservation) bool { return p.Provider == i.Provider && p.Host == i.Host })
		if at >= 0 && (i.State.Launching() || i.Replacing()) {
			unused = slices.Delete(unused, at, at+1)
		}
	}
	return unused
}

// FreedRoom yields these places with their sizes.
func FreedRoom(r fsm.Reader, g *autoscaling.Group) iter.Seq2[autoscaling.Reservation, placement.Size] {
	return func(yield func(autoscaling.Reservation, placement.Size) bool) {
		for _, place := range unusedFreedPlaces(r, g) {
			if !yield(place, placement.Size{Limits: place.Size(), NeedMiB: countedNeed(r, AtRefreshGoal(g))}) {
				return
			}
		}
	}
}
