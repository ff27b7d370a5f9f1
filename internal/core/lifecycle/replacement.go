package lifecycle

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/fsm"
)

// Some instances leave only when another one serves in their place: those that move
// to another zone, that are older than max_instance_lifetime, or that are unhealthy
// in a group that launches first. The new instance names the one that it replaces.
// While it starts, the group deliberately runs above desired: convergence does not
// take that back, and capacity that is asked for meanwhile is added to it.

// Replacement is an instance that leaves when the one that is launched in its place
// serves.
type Replacement struct {
	Victim       *autoscaling.Instance
	Why          note.Note
	cause        disruption.Cause
	tied         bool   // to the zone
	zone         string // of the new instance
	instanceType autoscaling.InstanceType
}

// MaxReplacementsPerActivity bounds the replacements that one activity launches.
const MaxReplacementsPerActivity = 20

// LaunchReplacements launches the replacements in one activity, which begins as
// given, and returns the activity. The victims are fixed here; each leaves when its
// replacement enters service.
func LaunchReplacements(tx *fsm.Tx, g *autoscaling.Group, a autoscaling.Activity, all []Replacement) *autoscaling.Activity {
	group := *g
	a.From = tx.Counts(g.UID).Capacity
	a.To = a.From
	opened := OpenActivity(tx, &group, a)
	if l := prepareLaunch(tx, &group, opened); l != nil {
		l.use(ReplacementStart(tx.Reader, launchingFor(&group, opened), tx.Now(), all[0].cause))
		if slices.ContainsFunc(all, func(r Replacement) bool { return r.Victim.HostLost }) {
			l.placements.hosts.Limit(RecoveryOf(tx.Reader, g, tx.Now()).room)
		}
		for _, r := range all {
			l.placements.discount(g, r.Victim)
			if l.launch(r.zone, r.instanceType, r.Victim.ID) > 0 {
				addVictim(opened, r.Victim.ID, r.Why)
			}
		}
	}
	PutGroup(tx, &group)
	PutActivity(tx, opened)
	SettleActivity(tx, opened.ID)
	return tx.Activity(opened.ID)
}

// EndsPredecessor reports whether another instance is to leave when this one enters service.
func EndsPredecessor(i *autoscaling.Instance) bool {
	return i.Replaces != "" && !i.Canary && i.WithdrawTime() == 0
}

// removeReplaced begins the removal of the instance that i replaces. Call it in the
// function in which i enters service, before the activity that launched i may end.
func removeReplaced(tx *fsm.Tx, i *autoscaling.Instance) {
	if !EndsPredecessor(i) {
		return
	}
	g, replaced, running := tx.Group(i.Group), tx.Instance(i.Group, i.Replaces), tx.Activity(i.Activity)
	if g == nil || replaced == nil || running == nil || running.Status != autoscaling.ActivityInProgress ||
		!replaced.State.Counted() {
		return // the replaced instance has left by itself or is on standby
	}
	a := *running
	switch v := disruption.Confirm(tx, replaced, causeOfReplacement(tx, g, replaced, &a)); {
	case Suspends(g, autoscaling.ProcessTerminate):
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
