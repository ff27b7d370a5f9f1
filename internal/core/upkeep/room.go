package upkeep

import (
	"cmp"
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/replace"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// This file makes room on full hosts by removing instances, which is called giving way. Package admission chooses them: warm
// instances for any launch, and instances above their group's floor (min_size, at least 1) for an urgent launch, such as a job or
// one that brings a group up to its own floor. Instances also give way on an overfull host, one that is running out of memory.
//
// The launching group reserves the room in its FreedPlaces, or the groups that gave way would grow back into it. It keeps these
// places until its job has a place, or its launch, replacement or deploy is over. Otherwise the same instances would return and
// give way again for each attempt.

// RoomWait is what a pass has found out about the group's replacements of healthy instances.
type RoomWait struct {
	obstacle *assess.Obstacle // of a replacement that waits for other instances to give way; may be nil
	isWorn   bool             // a healthy instance is due for replacement, as for its age or a drain
}

// RoomWait returns what the group's replacements wait for. Call it after Due has run on both t and refresh.
func (t *Tally) RoomWait(refresh *RefreshTally) RoomWait {
	w := RoomWait{isWorn: t.isWorn}
	for _, o := range []*assess.Obstacle{t.Obstacle, refresh.Obstacle} {
		if o.Is(assess.ByFreedRoom) {
			w.obstacle = cmp.Or(w.obstacle, o)
		}
	}
	return w
}

// roomPlan is who gives way to the group's launches, and what its FreedPlaces should be.
type roomPlan struct {
	admission.Yield
	wake autoscaling.Time
}

// RoomDue reports whether MakeRoom has something to write, and when to check again; 0: when something changes.
func RoomDue(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, w RoomWait, answers disruption.Answers) (bool, autoscaling.Time) {
	p := planRoom(r, g, now, w, answers)
	return len(p.Instances) > 0 || !slices.Equal(p.Places, g.FreedPlaces), p.wake
}

// MakeRoom removes instances of any groups so that the group's launches fit, and reserves the room that they free.
func MakeRoom(tx *fsm.Tx, group autoscaling.UID, w RoomWait, answers disruption.Answers) {
	g := tx.Group(group)
	if g == nil {
		return
	}
	p := planRoom(tx.Reader, g, tx.Now(), w, answers)
	tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		hasChanged := !slices.Equal(p.Places, g.FreedPlaces)
		g.FreedPlaces = p.Places
		return hasChanged
	})
	giveWay(tx, p.Instances, func(i *autoscaling.Instance) note.Note {
		if tx.Group(i.Group).Namespace != g.Namespace {
			return note.GivesWay(i.Host)
		}
		return note.GivesWay(i.Host, g.ID)
	})
}

func planRoom(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, w RoomWait, answers disruption.Answers) (p roomPlan) {
	start, n, hasJob := waitingStart(r, g, now, w)
	switch {
	case n > 0:
		p.Yield = start.Yield(n, answers)
		p.Places = admission.FreedPlacesFor(r, g, p.Places)
		p.wake = now.Add(assess.HostsInterval)
		if !start.Displaces() { // only warm instances give way to it, and their room is not reserved
			p.Places = g.FreedPlaces
		}
	case len(g.FreedPlaces) > 0: // a launch may have started without waiting, and still need others to leave
		p.Yield = admission.YieldToStarted(r, g, now, answers)
		p.Places = g.FreedPlaces
	}
	// isKept is false if the group has reserved places, and nothing needs them any more.
	isKept := len(p.Places) == 0 || n > 0 && start.Displaces() || hasJob || w.isWorn || admission.KeepsFreedPlaces(r, g, now)
	switch {
	case p.AwaitsAnswers: // idle instances go first, and busy checks have yet to tell which those are
		p.Instances = nil
		p.wake = now.Add(assess.HostsInterval)
	case !isKept && n > 0: // the choice has counted these places as taken, so the next pass chooses again
		p.Yield = admission.Yield{}
	case !isKept:
		p.Places = nil
	}
	return p
}

// waitingStart returns the group's launch that waits for others to leave, and for how many instances; 0: none waits.
// hasJob reports whether a job has yet to get its place.
func waitingStart(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, w RoomWait) (_ admission.Start, n int32, hasJob bool) {
	for j := range r.Jobs(g.UID) {
		hasJob = hasJob || j.State == autoscaling.Initial
		if !admission.AwaitsFreedRoom(j) {
			continue
		}
		if s := admission.StartOfJob(r, j, now); s.Obstacle().Is(assess.ByFreedRoom) {
			return s, 1, true
		}
	}
	c := r.Counts(g.UID)
	missing := wantedCapacity(r, g) - assess.StandingCapacity(r, g.UID) + c.ToLaunch
	if missing > 0 && admission.ObstacleOf(r, g, now, 0).Is(assess.ByFreedRoom) {
		bound, _ := c.Usage.Room(&g.GroupSpec)
		missing = min(missing-resumableCapacity(r, g, now, missing), bound)
		return admission.NextStart(r, g, now), admission.AllowedLaunches(r, g, admission.InstancesFor(r, g, max(0, missing))), hasJob
	}
	if c.Lost > c.Replacing && replace.NewReplacer(r, g, now, disruption.Health).AwaitsFreedRoom() {
		return admission.ReplacementStart(r, g, now, disruption.Health), c.Lost - c.Replacing, hasJob
	}
	switch {
	case w.obstacle == nil:
		return admission.Start{}, 0, hasJob
	case w.obstacle.Cause == disruption.Deploy:
		return admission.ReplacementStart(r, versions.AtRefreshGoal(g), now, disruption.Deploy), 1, hasJob
	}
	return admission.ReplacementStart(r, g, now, w.obstacle.Cause), max(1, admission.InstancesBeforeGrowth(r, g)), hasJob
}

// RelieveDue reports whether Relieve has something to write, and when to check again; 0: when something changes.
func RelieveDue(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, answers disruption.Answers) (bool, autoscaling.Time) {
	if !admission.IsUnderPressure(r, g) {
		return false, 0
	}
	y := admission.YieldToPressure(r, g, now, answers)
	return len(y.Instances) > 0 && !y.AwaitsAnswers, now.Add(assess.HostsInterval)
}

// Relieve removes those of the group's instances that have to leave overfull hosts.
func Relieve(tx *fsm.Tx, group autoscaling.UID, answers disruption.Answers) {
	g := tx.Group(group)
	if g == nil {
		return
	}
	y := admission.YieldToPressure(tx.Reader, g, tx.Now(), answers)
	giveWay(tx, y.Instances, func(i *autoscaling.Instance) note.Note { return note.LeavesOverfull(i.Host) })
}

// giveWay removes the instances in one activity for each group. Their desired capacity stays.
func giveWay(tx *fsm.Tx, all []*autoscaling.Instance, why func(*autoscaling.Instance) note.Note) {
	var warm []*autoscaling.Instance
	byGroup := map[autoscaling.UID][]*autoscaling.Instance{}
	for _, i := range all {
		if i.Warm {
			warm = append(warm, i)
		} else {
			byGroup[i.Group] = append(byGroup[i.Group], i)
		}
	}
	preemptWarm(tx, warm)
	for _, group := range slices.Sorted(maps.Keys(byGroup)) {
		out := byGroup[group]
		g := *tx.Group(group)
		a := autoscaling.Activity{
			Kind: autoscaling.ScaleIn, Trigger: autoscaling.Trigger{Kind: autoscaling.TriggerSystem},
			Cause: note.InstancesGiveWay(out[0].ID, len(out)-1, why(out[0])), From: tx.Counts(group).Capacity,
		}
		a.To = a.From
		for _, i := range out {
			a.To -= i.Capacity()
		}
		opened := lifecycle.OpenActivity(tx, &g, a)
		for _, i := range out {
			lifecycle.BeginRemoval(tx, &g, disruption.Confirm(tx, i, disruption.GiveWay), opened, why(i))
		}
		lifecycle.PutActivity(tx, opened)
		lifecycle.SettleActivity(tx, opened.ID)
	}
}
