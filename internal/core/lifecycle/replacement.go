package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/replace"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// Some instances leave only when another one serves in their place: those that move
// to another zone, that are older than max_instance_lifetime, or that are unhealthy
// in a group that launches first. The new instance names the one that it replaces.
// While it starts, the group deliberately runs above desired: convergence does not
// take that back, and capacity that is asked for meanwhile is added to it.

// LaunchReplacements launches the replacements in one activity, which begins as
// given, and returns the activity. The victims are fixed here; each leaves when its
// replacement enters service.
func LaunchReplacements(tx *fsm.Tx, g *autoscaling.Group, a autoscaling.Activity, all []replace.Replacement) *autoscaling.Activity {
	group := *g
	a.From = tx.Counts(g.UID).Capacity
	a.To = a.From
	opened := OpenActivity(tx, &group, a)
	if l := prepareLaunch(tx, &group, opened); l != nil {
		l.use(admission.ReplacementStart(tx.Reader, admission.LaunchingFor(&group, opened), tx.Now(), all[0].Cause))
		if slices.ContainsFunc(all, func(r replace.Replacement) bool { return r.Victim.HostLost }) {
			l.placements.Hosts.Limit(replace.RecoveryOf(tx.Reader, g, tx.Now()).Room)
		}
		for _, r := range all {
			l.placements.Discount(g, r.Victim)
			if l.launch(r.Zone, r.InstanceType, r.Victim.ID) > 0 {
				addVictim(opened, r.Victim.ID, r.Why)
			}
		}
	}
	PutGroup(tx, &group)
	PutActivity(tx, opened)
	SettleActivity(tx, opened.ID)
	return tx.Activity(opened.ID)
}

// removeReplaced begins the removal of the instance that i replaces. Call it in the
// function in which i enters service, before the activity that launched i may end.
func removeReplaced(tx *fsm.Tx, i *autoscaling.Instance) {
	if !assess.EndsPredecessor(i) {
		return
	}
	g, replaced, running := tx.Group(i.Group), tx.Instance(i.Group, i.Replaces), tx.Activity(i.Activity)
	if g == nil || replaced == nil || running == nil || running.Status != autoscaling.ActivityInProgress ||
		!replaced.State.Counted() {
		return // the replaced instance has left by itself or is on standby
	}
	a := *running
	switch v := disruption.Confirm(tx, replaced, causeOfReplacement(tx, g, replaced, &a)); {
	case assess.Suspends(g, autoscaling.ProcessTerminate):
		AddNote(&a, note.ReplacedStays(replaced.ID))
	case v.ByProtection():
		AddNote(&a, note.ReplacedProtected(replaced.ID))
	case !v.MayGo():
		AddNote(&a, note.ReplacedMayWork(replaced.ID))
	default:
		BeginRemoval(tx, g, v, &a, reasonForVictim(&a, replaced.ID))
	}
	PutActivity(tx, &a)
}

// causeOfReplacement returns why the instance is to leave now that its replacement serves. Of several causes it takes one
// that would choose the instance again although it is held, or the replacements would never end.
func causeOfReplacement(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance, a *autoscaling.Activity) disruption.Cause {
	isExpired := func(at autoscaling.Time) bool { return disruption.NewDecider(tx.Reader, g, at, nil).IsExpired(i) }
	isRepair := a.Trigger.Kind == autoscaling.TriggerHealthCheck
	switch h := tx.Host(i.Provider, i.Host); {
	case a.Kind == autoscaling.Remove:
		return disruption.Request
	case h != nil && h.Drain != nil && h.Drain.Forces(tx.Now()):
		return disruption.Drain
	case g.SilentReplacement.Is(i, a):
		return disruption.Silence
	case a.Kind == autoscaling.Rebalance:
		return disruption.Rebalance
	case isRepair && (i.Health == autoscaling.HealthUnhealthy || g.KeepProtectedUnhealthy):
		return disruption.Health
	case isRepair:
		return disruption.OptionalRepair
	case isExpired(tx.Now()), isExpired(a.StartTime): // the maintenance window may have closed since
		return disruption.Age
	case a.Kind == autoscaling.Refresh:
		return disruption.Deploy
	}
	return disruption.Drain
}

// NoteLeaveFirst notes why instances do not wait for their replacements although min_healthy_percent is 100. a is the
// caller's own copy.
func NoteLeaveFirst(g *autoscaling.Group, a *autoscaling.Activity, why note.Note) {
	if least, _ := g.Maintenance.Percents(); least >= 100 && why != "" && why != replace.HasNoTraffic.Why {
		AddNote(a, note.LeaveFirst(why))
	}
}
