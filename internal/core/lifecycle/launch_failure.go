package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// FailLaunch gives up an instance on its way into service. What was done for it is
// undone, further launches in its placement are held for a while, and its activity
// goes on with the other instances. The failure of an instance that has served
// before, that was attached, or whose host is at fault, holds back no launches.
func FailLaunch(tx *fsm.Tx, i *autoscaling.Instance, reason note.Note) {
	failLaunch(tx, i, reason, true)
}

// FailBlockedLaunch is FailLaunch for a cause in the cluster itself, which a refresh does not hold against its version.
func FailBlockedLaunch(tx *fsm.Tx, i *autoscaling.Instance, reason note.Note) {
	failLaunch(tx, i, reason, false)
}

func failLaunch(tx *fsm.Tx, i *autoscaling.Instance, reason note.Note, blameVersion bool) {
	if i.ID.IsJob() {
		EndJob(tx, i, autoscaling.JobFailed, reason)
		return
	}
	c := *i
	activity := launchedBy(&c)
	c.Moving = 0
	if !c.Served {
		c.ChangeTrouble(func(t *autoscaling.Trouble) { t.Failure = reason })
		switch {
		case assess.IsInterruption(reason), mayRunElsewhere(tx.Reader, &c):
		case c.Warm:
			countWarmFailure(tx, &c, reason)
		case c.Origin != autoscaling.OriginAttached && !tx.Host(c.Provider, c.Host).IsBroken():
			countLaunchFailure(tx, &c, reason)
			if blameVersion {
				CountRefreshFailure(tx, &c, reason)
			}
		}
		tx.Emit(InstanceEvent(tx, &c, autoscaling.EventLaunchFailed, reason))
	}
	EnterState(tx, &c, firstStateOfFailure(c.State), reason)
	lowerAfterFailedAttach(tx, &c, activity)
	changeRunningActivity(tx, activity, func(a *autoscaling.Activity) {
		a.LaunchesFailed++
		if i.Served {
			addMoveOutcome(tx, a, &c, autoscaling.OutcomeFailed, reason)
		}
	})
	SettleActivity(tx, activity)
}

// firstStateOfFailure returns the state that an instance in state s enters when its
// launch fails.
func firstStateOfFailure(s autoscaling.InstanceState) autoscaling.InstanceState {
	switch s {
	case autoscaling.Initial:
		return autoscaling.Terminated
	case autoscaling.PendingProceed, autoscaling.Parking:
		return autoscaling.Terminating
	}
	return autoscaling.TerminatingProceed
}

// countLaunchFailure records the failure on the group: the count in a row, the
// back-off of the placement unless only the host is at fault, and LAUNCH_SUSPENDED from
// launch_failure_limit on. An INITIAL instance was never tried and counts as no failure.
func countLaunchFailure(tx *fsm.Tx, i *autoscaling.Instance, reason note.Note) {
	if i.State == autoscaling.Initial {
		return
	}
	if assess.HasFinished(reason) && assess.IsWorker(tx.Group(i.Group), i) {
		pauseAfterFinish(tx, i, reason)
		return
	}
	mayBeHost := !reason.SameCode(note.LaunchRefused("")) && !isMismatched(tx.Reader, i)
	onlyHost := mayBeHost && blameHost(tx, i, reason)
	tx.ChangeGroup(i.Group, func(g *autoscaling.Group) bool {
		g.LaunchFailures++
		g.LastLaunchError = reason
		if !onlyHost {
			backOff(tx, g, i, reason)
		}
		if g.LaunchFailures >= failureLimit(g) {
			RaiseCondition(tx, g, autoscaling.ConditionLaunchSuspended, "LAUNCHES_FAIL", note.LaunchesFailed(g.LaunchFailures, reason))
		}
		return true
	})
}

// pauseAfterFinish holds the placement of a worker that found nothing to do and exited before its min_uptime. The pause
// is always the shortest one, and neither the group nor the host counts a failure.
func pauseAfterFinish(tx *fsm.Tx, i *autoscaling.Instance, reason note.Note) {
	tx.ChangeGroup(i.Group, func(g *autoscaling.Group) bool {
		g.LastLaunchError = reason
		g.Backoffs = placement.ClearBackoff(g.Backoffs, i.Provider, i.Zone, i.InstanceType)
		backOff(tx, g, i, reason)
		return true
	})
}

// failureLimit returns the group's launch_failure_limit or its default.
func failureLimit(g *autoscaling.Group) int32 {
	if g.LaunchFailureLimit > 0 {
		return g.LaunchFailureLimit
	}
	return autoscaling.DefaultGroupSpec().LaunchFailureLimit
}

// forgetLaunchFailures ends what launch failures hold back after the instance's
// launch has worked.
func forgetLaunchFailures(tx *fsm.Tx, i *autoscaling.Instance) {
	if i.Origin == autoscaling.OriginAttached {
		return
	}
	forgiveHost(tx, i)
	if g := tx.Group(i.Group); g == nil || g.LaunchFailures == 0 && len(g.Backoffs) == 0 {
		return // as nearly always: the group is not copied
	}
	tx.ChangeGroup(i.Group, func(g *autoscaling.Group) bool {
		g.LaunchFailures, g.LastLaunchError = 0, ""
		g.Backoffs = placement.ClearBackoff(g.Backoffs, i.Provider, i.Zone, i.InstanceType)
		ClearCondition(tx, g, autoscaling.ConditionLaunchSuspended)
		return true
	})
}

// ResetLaunchFailures forgets the failed launches of the caller's own copy of a group,
// because what the group launches from has changed.
func ResetLaunchFailures(tx *fsm.Tx, g *autoscaling.Group) {
	g.LaunchFailures, g.LastLaunchError, g.Backoffs = 0, "", nil
	if assess.CountsWaste(tx.Reader, g) {
		g.WasteResetTime = tx.Now()
	}
	g.Mismatches = nil
	g.Reclaims = nil
	g.WarmRemovals = autoscaling.Waves{}
	g.ChangeUses(func(u *autoscaling.SingleUseStatus) { u.FutileWaves = 0 })
	g.RebalanceTime = 0
	g.WarmFailures, g.WarmError, g.WarmRetryTime = 0, "", 0
	ClearCondition(tx, g, autoscaling.ConditionLaunchSuspended)
}

// backOff counts one more failure in the instance's placement. Failures during a
// back-off are of the same wave and do not lengthen it.
func backOff(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance, reason note.Note) {
	if !placement.BackoffHolds(g.Backoffs, i.Provider, i.Zone, i.InstanceType, tx.Now()) {
		g.Backoffs = placement.FailBackoff(g.Backoffs, i.Group, i.Provider, i.Zone, i.InstanceType, reason, tx.Now())
		b := placement.FindBackoff(g.Backoffs, i.Provider, i.Zone, i.InstanceType)
		b.Until = b.Until.Add(assess.PauseAfterWaste(tx.Reader, g, i))
	}
}
