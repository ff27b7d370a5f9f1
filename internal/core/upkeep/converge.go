package upkeep

import (
	"errors"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/replace"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// gap is what there is to do now about the difference between actual and desired
// capacity.
type gap struct {
	launch, remove int32
	// conditions that should hold. Those of gapConditions that are not here should not.
	conditions []autoscaling.Condition
	wake       autoscaling.Time // when a wait ends by itself; 0: never
	obstacle   *assess.Obstacle // why capacity that is missing is not launched now
	busySince  autoscaling.Time // what BusySurplusSince should be
}

// gapConditions are the conditions that a gap sets and clears.
var gapConditions = []autoscaling.ConditionType{
	autoscaling.ConditionAboveDesired, autoscaling.ConditionBelowDesired,
	autoscaling.ConditionNoCapacity, autoscaling.ConditionNoConfiguration, autoscaling.ConditionWaitingForRemoval,
}

const hostsPause = assess.RoomInterval

func (w *gap) add(t autoscaling.ConditionType, reason string, message note.Note) {
	w.conditions = append(w.conditions, autoscaling.Condition{Type: t, Reason: reason, Message: message})
}

// hold records why the missing capacity is not launched, and adds the condition that shows it.
func (w *gap) hold(o *assess.Obstacle, missing int32) {
	w.obstacle = o
	w.wake = autoscaling.Earliest(w.wake, o.Wake)
	switch reason := o.Kind.Reason(); {
	case o.Is(assess.ByFullHosts | assess.ByVolume):
		w.add(autoscaling.ConditionNoCapacity, reason, note.Missing(missing, o.Why))
	case reason != "":
		w.add(autoscaling.ConditionBelowDesired, reason, note.Missing(missing, o.Why))
	}
}

// wantedCapacity returns the capacity that convergence keeps up: desired. In a group whose
// desired follows the actual capacity it is at most min_size while an activity runs, since
// desired is lowered by what has failed when the last one ends.
func wantedCapacity(r fsm.Reader, g *autoscaling.Group) int32 {
	if g.HostGroup != nil {
		return g.Min // above it, TendHosts chooses zone and type by what needs the host
	}
	if assess.DesiredFollows(r, g) && assess.HasRunningActivity(r, g.UID) {
		return min(g.Min, g.Desired)
	}
	return g.Desired
}

// gapOf compares the standing capacity with the wanted one. It depends on the state, its
// survey and the time only, so that deciding twice changes nothing.
func gapOf(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, s Survey) gap {
	var w gap
	if hasNoConfiguration(r, g) {
		w.add(autoscaling.ConditionNoConfiguration, "NO_CONFIGURATION", note.NothingToLaunch())
	}
	if g.State != autoscaling.GroupActive {
		return w
	}
	w.busySince = busySince(r, g)
	counted := assess.StandingCapacity(r, g.UID)
	toLaunch := r.Counts(g.UID).ToLaunch
	var barrier *assess.Obstacle
	if toLaunch > 0 {
		barrier = admission.ObstacleOf(r, g, now, ^assess.Queueing)
		w.wake = barrier.Until()
	}
	switch {
	case counted < wantedCapacity(r, g):
		w.findShortage(r, g, now, wantedCapacity(r, g)-counted)
	case counted > g.Desired:
		w.findSurplus(r, g, now, counted-g.Desired, s)
	case barrier.Waits():
		w.hold(barrier, toLaunch)
	case s.heldUntil != 0:
		w.obstacle = s.earlyFailures()
		w.wake = s.heldUntil
		w.add(autoscaling.ConditionBelowDesired, w.obstacle.Kind.Reason(), w.obstacle.Why)
	}
	return w
}

// hasNoConfiguration reports whether a group that is not being deleted has no
// configuration.
func hasNoConfiguration(r fsm.Reader, g *autoscaling.Group) bool {
	return (g.State == autoscaling.GroupActive || g.State == autoscaling.GroupPaused) &&
		(g.Configuration.ID == "" || r.ConfigurationByID(g.Namespace, g.Configuration.ID) == nil)
}

// findShortage decides how much to launch, or finds the obstacle.
func (w *gap) findShortage(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, missing int32) {
	if hasNoConfiguration(r, g) {
		w.obstacle = &assess.Obstacle{Kind: assess.ByConfiguration, Why: note.NothingToLaunch()}
		return
	}
	o := obstacleToConvergence(r, g, now)
	const ofNewMachines = assess.Delays | assess.ByTurn | ofCapacity
	resumable := int32(0)
	if !o.Is(^ofNewMachines) {
		resumable = resumableCapacity(r, g, now, missing)
	}
	switch {
	case resumable > 0:
		var rest gap // what holds the rest back is shown once the warm pool is empty
		if o == nil {
			rest.findLaunches(r, g, now, missing)
		}
		w.launch = max(resumable, rest.launch)
	case o != nil:
		w.hold(o, missing)
	default:
		w.findLaunches(r, g, now, missing)
	}
}

// ofCapacity are the obstacles that matter only once a launch is due.
const ofCapacity = assess.ByQuota | assess.LackOfHosts | assess.ByTrialLaunch

// obstacleToConvergence is admission.ObstacleOf, but the group looks for no room while it waits for its last activity.
func obstacleToConvergence(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) *assess.Obstacle {
	waits, until := isConverging(r, g, now)
	if !waits {
		return admission.ObstacleOf(r, g, now, 0)
	}
	if o := admission.ObstacleOf(r, g, now, ofCapacity); o != nil {
		return o
	}
	why := note.AwaitsActivity(g.Converging, g.LastLaunchError)
	return &assess.Obstacle{Kind: assess.ByTurn, Why: why, Wake: until}
}

// findLaunches is findShortage for a group that may launch. The runaway bound decides how much.
func (w *gap) findLaunches(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, missing int32) {
	n := admission.AllowedLaunches(r, g, missing)
	v := assess.ConfigurationOf(r, g)
	room, waiting := r.Counts(g.UID).Usage.Room(&g.GroupSpec)
	if room < n && waiting {
		w.add(autoscaling.ConditionWaitingForRemoval, "BOUND_REACHED", replace.RemovalsInBound(r, g).Why)
	}
	switch {
	case room <= 0:
		w.hold(replace.RemovalsInBound(r, g), missing)
	case room < assess.Lightest(v):
		why := note.TypesTooHeavy(assess.Lightest(v), room)
		w.hold(&assess.Obstacle{Kind: assess.ByWeight, Why: why}, missing)
	case room < admission.LightestOpen(r, g, v, now):
		end := admission.NextBackoffEnd(g, now)
		w.hold(&assess.Obstacle{Kind: assess.ByBackoff, Why: note.LightTypesHeld(room, end), Wake: end}, missing)
	default:
		w.launch = min(n, room)
	}
}

// findSurplus decides how much to remove, and sets a condition for what has to stay.
func (w *gap) findSurplus(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, excess int32, s Survey) {
	if assess.Suspends(g, autoscaling.ProcessTerminate) {
		w.add(autoscaling.ConditionAboveDesired, "TERMINATE_SUSPENDED", note.SurplusHeld(excess))
		return
	}
	if waits, until := isConverging(r, g, now); waits {
		w.wake = until
		return
	}
	if len(versions.WarmingUp(r, g)) > 0 {
		return // they may count for more than those that left, but do not serve yet
	}
	switch hasBusy := s.occupancy.HasBusy() && g.AnyBusyCheck() != nil; {
	case hasBusy && s.occupancy.AwaitsAnswers:
		if w.busySince != 0 { // a new leader keeps the condition
			w.awaitIdle(g, now, s.excess)
		}
		return
	case s.removable >= s.excess:
	case hasBusy:
		w.awaitIdle(g, now, s.excess-s.removable)
	default:
		reason, why := whySurplusStays(g, s.excess-s.removable)
		w.add(autoscaling.ConditionAboveDesired, reason, why)
	}
	w.remove = min(excess, s.removable)
}

// ConvergeDue reports whether Converge has something to write. Otherwise it returns
// when to look again; 0: when something changes.
func ConvergeDue(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, s Survey) (bool, autoscaling.Time) {
	w := gapOf(r, g, now, s)
	return w.launch > 0 || w.remove > 0 || !w.isShown(g), w.wake
}

// isShown reports whether the group has exactly the conditions of the gap.
func (w *gap) isShown(g *autoscaling.Group) bool {
	for _, t := range gapConditions {
		if !sameCondition(g, t, w.condition(t)) {
			return false
		}
	}
	return g.BusySurplusSince == w.busySince
}

func (w *gap) condition(t autoscaling.ConditionType) *autoscaling.Condition {
	for n := range w.conditions {
		if w.conditions[n].Type == t {
			return &w.conditions[n]
		}
	}
	return nil
}

// Converge launches missing capacity or removes surplus, in an activity of the system.
// Conditions say why it cannot.
func Converge(tx *fsm.Tx, platform assess.Platform, group autoscaling.UID, s Survey) error {
	g := tx.Group(group)
	if g == nil {
		return nil
	}
	w := gapOf(tx.Reader, g, tx.Now(), s)
	if !w.isShown(g) {
		g = w.show(tx, group)
	}
	switch {
	case w.launch > 0:
		return converge(tx, platform, *g, autoscaling.ScaleOut, w.launch)
	case w.remove > 0:
		return converge(tx, platform, *g, autoscaling.ScaleIn, w.remove)
	}
	return nil
}

// show sets the group's conditions to those of the gap.
func (w *gap) show(tx *fsm.Tx, group autoscaling.UID) *autoscaling.Group {
	return tx.ChangeGroup(group, func(g *autoscaling.Group) bool {
		for _, t := range gapConditions {
			setCondition(tx, g, t, w.condition(t))
		}
		g.BusySurplusSince = w.busySince
		return true
	})
}

// ErrNothingChanged undoes a convergence that could launch or remove nothing after all.
var ErrNothingChanged = errors.New("nothing could be launched or removed")

func converge(tx *fsm.Tx, platform assess.Platform, g autoscaling.Group, kind autoscaling.ActivityKind, n int32) error {
	counted := assess.StandingCapacity(tx.Reader, g.UID)
	a := autoscaling.Activity{Kind: kind, Trigger: autoscaling.Trigger{Kind: autoscaling.TriggerSystem}, From: counted}
	if kind == autoscaling.ScaleOut {
		a.To = counted + n
		a.Cause = note.CapacityBelow(counted, g.Desired)
	} else {
		a.To = counted - n
		a.Cause = note.CapacityAbove(counted, g.Desired)
	}
	opened := lifecycle.OpenActivity(tx, &g, a)
	g.Converging = opened.ID
	lifecycle.PutGroup(tx, &g)
	changed := int32(0)
	if kind == autoscaling.ScaleOut {
		changed = lifecycle.Launch(tx, &g, opened, n)
	} else {
		changed = lifecycle.RemoveCapacity(tx, platform, &g, opened, n, 0)
	}
	if changed == 0 {
		return ErrNothingChanged
	}
	lifecycle.SettleActivity(tx, opened.ID)
	return nil
}

// convergencePause is the least time between two activities of the system, unless the first one has ended: what fails in
// the meantime is made up for in one go. But the first one may last for days, because of a hook or a host that is down.
const convergencePause = time.Minute

// isConverging reports whether the group waits for its SYSTEM activity, and until when it does so at most; 0: until
// something changes.
func isConverging(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (bool, autoscaling.Time) {
	a := r.Activity(g.Converging)
	if a == nil || a.Status != autoscaling.ActivityInProgress {
		return false, 0
	}
	if until := a.StartTime.Add(convergencePause); now < until {
		return true, until
	}
	return a.ToLaunch+a.ToRemove > 0, 0
}
