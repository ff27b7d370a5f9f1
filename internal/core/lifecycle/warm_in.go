package lifecycle

import (
	"math"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/fsm"
)

// FillWarmPool launches at most n instances for the group's warm pool, in an activity of their own, and returns how many.
// They begin immediately: the caller has checked that launches are not held.
func FillWarmPool(tx *fsm.Tx, g autoscaling.Group, n int32) int32 {
	c := tx.Counts(g.UID)
	a := OpenWarmActivity(tx, &g, note.WarmFills(c.Warm, admission.WarmTarget(tx.Reader, &g, g.Desired)))
	if l := prepareLaunch(tx, &g, a); l != nil {
		l.admit = func(*autoscaling.Instance) bool { return true }
		l.use(admission.WarmStart(tx.Reader, &g, tx.Now()))
		for i := range tx.WarmInstances(g.UID) {
			if assess.IsStaying(i) {
				l.placements.Crowd[i.Zone] += i.Capacity()
			}
		}
		for a.Launches < n {
			zone, t, ok := l.placements.Find(l.placements.Zones, math.MaxInt32)
			if !ok || l.launch(zone, t, "") == 0 {
				break
			}
		}
	}
	PutGroup(tx, &g)
	PutActivity(tx, a)
	SettleActivity(tx, a.ID)
	return a.Launches
}

// OpenWarmActivity opens an activity that changes the warm pool and leaves the capacity as it is.
func OpenWarmActivity(tx *fsm.Tx, g *autoscaling.Group, cause note.Note) *autoscaling.Activity {
	capacity := tx.Counts(g.UID).Capacity
	return OpenActivity(tx, g, autoscaling.Activity{
		Kind: autoscaling.ChangeWarmPool, Trigger: autoscaling.Trigger{Kind: autoscaling.TriggerSystem}, Cause: cause,
		From: capacity, To: capacity,
	})
}

// reuse parks the victim of a scale-in if the pool keeps it, and reports whether it does. It counts the instance in
// a.Removals; the removal is done when it is WARMED. c and a are the caller's own copies.
func reuse(tx *fsm.Tx, g *autoscaling.Group, c *autoscaling.Instance, a *autoscaling.Activity, why note.Note) bool {
	if !g.HasWarmPool() || !g.WarmPool.Reuse || a.Kind != autoscaling.ScaleIn || c.State != autoscaling.InService ||
		c.Origin == autoscaling.OriginAttached || c.Canary || !c.MachineRunning || c.Health == autoscaling.HealthUnhealthy ||
		c.FailsCheck() || admission.RoomInWarmPool(tx.Reader, g) == 0 || admission.WarmFitnessOf(tx.Reader, g, tx.Now()).Objection(c) != "" ||
		slices.ContainsFunc(g.Conditions, forbidsParking) {
		return false
	}
	if assess.RunsJobInVictims(tx.Reader, g, autoscaling.CauseScaleIn) {
		return false
	}
	c.Warm, c.Leaving, c.Replaces = true, a.ID, ""
	c.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.ParkMode = g.WarmPool.Mode })
	a.Removals++
	addVictim(a, c.ID, why)
	EnterStateUncounted(tx, g, c, autoscaling.Parking, note.WarmReused(why))
	CountLeaving(tx, a, c)
	return true
}

// wouldFreezeClients reports whether parking the instance now would leave connections open that nothing responds to.
// Only the end of its program closes them with every type of balancer.
func wouldFreezeClients(i *autoscaling.Instance) bool {
	freezes := i.State == autoscaling.Parking && i.ParkMode != autoscaling.ParkStopped
	return freezes && assess.HasBalancerIn(i, autoscaling.AttachmentDraining)
}

func forbidsParking(is autoscaling.Condition) bool {
	return is.Reason == assess.ReasonModeLacking || is.Reason == assess.ReasonReadinessUnknown
}

// arriveInPool puts an instance that has become WARMED, and counts it in the activity that waits for that.
func arriveInPool(tx *fsm.Tx, c *autoscaling.Instance) {
	was := *c
	c.Leaving = 0
	PutInstance(tx, c)
	tx.ChangeGroup(c.Group, func(g *autoscaling.Group) bool {
		failed := g.WarmFailures > 0
		g.WarmFailures, g.WarmError = 0, ""
		return failed
	})
	countParked(tx, &was, c.State)
}

// countParked ends the part that an instance has in the activity that launched it for the pool, or scaled it in. The
// outcome is recorded now, because the instance goes on to other activities.
func countParked(tx *fsm.Tx, was *autoscaling.Instance, state autoscaling.InstanceState) {
	id := assess.ActivityOf(was)
	changeRunningActivity(tx, id, func(a *autoscaling.Activity) {
		o := autoscaling.Outcome{
			Instance: was.ID, Direction: autoscaling.DirectionLaunch, Status: autoscaling.OutcomeSuccessful,
			StartTime: a.StartTime, EndTime: tx.Now(), State: state,
		}
		if was.Leaving != 0 {
			a.RemovalsDone++
			o.Direction = autoscaling.DirectionTerminate
		} else {
			a.LaunchesDone++
		}
		if len(a.Outcomes) < assess.Portion {
			a.Outcomes = append(slices.Clip(a.Outcomes), o)
		}
	})
	SettleActivity(tx, id)
}

// FailWarm terminates an instance that is PARKING or WARMED, because its machine has ended or cannot be parked.
func FailWarm(tx *fsm.Tx, i *autoscaling.Instance, reason note.Note) {
	if i.Arriving() {
		FailLaunch(tx, i, reason)
		return
	}
	c := *i
	countWarmFailure(tx, &c, reason)
	EnterState(tx, &c, autoscaling.Terminating, reason)
}

// countWarmFailure delays the filling of the pool. The group's own backoff stays as it is: a pool that does not work
// must not delay the launches that the group needs. Failures during the delay are of the same wave.
func countWarmFailure(tx *fsm.Tx, i *autoscaling.Instance, reason note.Note) {
	tx.ChangeGroup(i.Group, func(g *autoscaling.Group) bool {
		g.WarmError = reason
		if tx.Now() >= g.WarmRetryTime || g.WarmFailures == 0 {
			g.WarmFailures++
			g.WarmRetryTime = max(g.WarmRetryTime, tx.Now().Add(placement.BackoffDelay(string(g.UID), g.WarmFailures)))
		}
		return true
	})
}

func describeParkingTimeout(i *autoscaling.Instance) note.Note {
	if i.Attempts > 0 {
		return note.ParkingTimedOut(i.Step, i.StatusReason)
	}
	return note.ParkingTimedOut(i.Step, "")
}
