package lifecycle

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/replace"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// In a group that launches first, a REMOVE activity that keeps desired names all its victims from the start, and replaces
// as many at a time as the surge allows. It continues whenever one of its instances enters service or is gone, and stops
// at the first failure.

// ReplaceNamed starts to replace the instances in the running REMOVE activity a, the caller's own copy; it is put.
func ReplaceNamed(tx *fsm.Tx, a *autoscaling.Activity, instances []*autoscaling.Instance, why note.Note) {
	for _, i := range instances {
		addVictim(a, i.ID, why)
	}
	PutActivity(tx, a)
	continueRemoval(tx, a.ID)
	SettleActivity(tx, a.ID)
}

// continueRemoval takes the next steps of a REMOVE activity. Call it before the activity may end.
func continueRemoval(tx *fsm.Tx, id autoscaling.ActivityID) {
	running := tx.Activity(id)
	if running == nil || running.Kind != autoscaling.Remove || running.Status != autoscaling.ActivityInProgress ||
		running.From != running.To || running.LaunchesFailed+running.LaunchesCancelled+running.RemovalsCancelled > 0 {
		return
	}
	g, a, waiting := tx.Group(running.Group), *running, replace.WaitingVictims(tx.Reader, running)
	if g.State == autoscaling.GroupDeleting || assess.HasCondition(g, autoscaling.ConditionRestored) ||
		len(waiting) == 0 && !g.Maintenance.LaunchFirst() {
		return
	}
	if assess.Suspends(g, autoscaling.ProcessTerminate) {
		a.Message = note.TheProcessIsSuspended(autoscaling.ProcessTerminate)
	} else {
		a.Message = removeOrReplace(tx, &a, waiting)
	}
	if a.LaunchesDone < a.Launches || a.RemovalsDone < a.Removals || len(replace.WaitingVictims(tx.Reader, &a)) == 0 {
		a.Message = "" // the obstacle matters only if the activity ends because of it
	}
	PutActivity(tx, &a)
}

// removeOrReplace removes the victims that the group can do without, and launches replacements for the others. It returns
// why some have to wait. a is the caller's own copy.
func removeOrReplace(tx *fsm.Tx, a *autoscaling.Activity, waiting []*autoscaling.Instance) (obstacle note.Note) {
	gone := int32(0)
	remove := func(i *autoscaling.Instance) {
		v := disruption.Confirm(tx, i, disruption.Request)
		if BeginRemoval(tx, tx.Group(a.Group), v, a, reasonForVictim(a, i.ID)) && i.State.Counted() {
			gone += i.Capacity()
		}
		PutActivity(tx, a)
	}
	// makeUp launches for victims that have left first. Without room, that has to wait until they are gone.
	makeUp := func() {
		if g := *tx.Group(a.Group); a.Removals > a.Launches || gone > 0 {
			Launch(tx, &g, a, min(max(gone, 1), g.Desired-assess.StandingCapacity(tx.Reader, g.UID)))
		}
		gone = 0
	}
	waiting = slices.DeleteFunc(waiting, func(i *autoscaling.Instance) bool {
		dispensable := replace.IsDispensable(tx.Reader, tx.Group(a.Group), i)
		if dispensable {
			remove(i)
		}
		return dispensable
	})
	makeUp()
	if len(waiting) == 0 {
		return ""
	}
	if broken := brokenReplacement(tx.Reader, a); broken != "" {
		return broken
	}
	for _, i := range waiting {
		if other := replace.ReplacementOf(tx.Reader, i); other != nil {
			obstacle = note.ReplacementStarts(i.ID, other.ID)
			continue
		}
		g := *tx.Group(a.Group)
		switch v := replace.NewReplacer(tx.Reader, &g, tx.Now(), disruption.Request).Decide(i); {
		case v.Order == replace.Wait:
			return replace.DescribeRefusal(v)
		case v.Order == replace.LeaveFirst && a.Removals > 0 && assess.StandingCapacity(tx.Reader, g.UID) < g.Desired:
			return v.Obstacle.Why // the one before has not been replaced
		case v.Order == replace.LeaveFirst:
			NoteLeaveFirst(&g, a, v.Obstacle.Why)
			remove(i)
			makeUp()
			return v.Obstacle.Why
		case !launchBeside(tx, &g, a, i):
			return note.SurgeInUse()
		}
	}
	return obstacle
}

// launchBeside launches the instance's replacement. As for any request, it waits if a backoff holds. g and a are the
// caller's own copies.
func launchBeside(tx *fsm.Tx, g *autoscaling.Group, a *autoscaling.Activity, i *autoscaling.Instance) bool {
	l := prepareLaunch(tx, g, a)
	if l == nil {
		return false
	}
	l.use(admission.ReplacementStart(tx.Reader, g, tx.Now(), disruption.Request))
	PutGroup(tx, g)
	l.placements.Crowd = admission.CrowdOf(tx.Reader, g.UID, assess.BeingReplaced(tx.Reader, g.UID))
	l.placements.Crowd[i.Zone] -= i.Capacity()
	zone, t, ok := l.placements.Find(l.placements.Zones, min(replace.SurgeLeft(tx.Reader, g), i.Capacity()))
	return ok && l.launch(zone, t, i.ID) > 0
}

// brokenReplacement describes an instance of the activity that has become unhealthy since it entered service; "": none has.
func brokenReplacement(r fsm.Reader, a *autoscaling.Activity) note.Note {
	if a.LaunchesDone == 0 {
		return ""
	}
	for _, o := range outcomesOf(a, assess.LaunchCandidates(r, a), r.FinalInstances(a.Group)) {
		if i := r.Instance(a.Group, o.Instance); i.Activity == a.ID && i.Health == autoscaling.HealthUnhealthy {
			return note.InstanceUnhealthy(i.ID, i.UnhealthySource(), i.UnhealthyReason())
		}
	}
	return ""
}

// keepVictims records in an activity that ends which of its victims stay, and why. a is the caller's own copy.
func keepVictims(r fsm.Reader, a *autoscaling.Activity) {
	waiting := replace.WaitingVictims(r, a)
	if len(waiting) == 0 {
		return
	}
	which, why := note.Instances(len(waiting)), cmp.Or(a.Message, note.ReplacementMissing())
	if len(waiting) == 1 {
		which = note.OneInstance(waiting[0].ID)
	}
	if a.RemovalsCancelled > 0 {
		why = note.RemovalRolledBack()
	}
	if a.LaunchesFailed > 0 {
		AddNote(a, note.NotRemoved(which, why)) // the message is the launch's error
	} else {
		a.Message = note.NotRemoved(which, why)
	}
	untouched := max(0, int32(len(waiting))-a.RemovalsCancelled)
	a.Removals += untouched
	a.RemovalsCancelled += untouched
}
