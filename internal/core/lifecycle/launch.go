package lifecycle

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/fsm"
)

// Launch records INITIAL instances that add up to n of capacity as part of activity
// a, and counts them in a.Launches. Their configuration, zone, type and attachments
// are fixed here. Instances whose placement is in back-off are recorded as well and
// wait. What exceeds a Portion, or waits at a Barrier, is left to LaunchNext, in a.ToLaunch.
//
// Instances that other activities were to remove, and whose removal has not begun,
// stay instead. Instances of the warm pool are resumed before any is created.
//
// Launch records fewer, and notes why on a, when the runaway bound, the quota of the namespace or
// the hosts have less room, when LAUNCH is suspended, or when the group has no configuration. It returns how much of n
// there will be. g and a are the caller's own copies, as they were put; both are put
// again.
func Launch(tx *fsm.Tx, g *autoscaling.Group, a *autoscaling.Activity, n int32) int32 {
	if n <= 0 {
		return 0
	}
	kept := cancelRemovals(tx, g.UID, n)
	if kept > 0 {
		AddNote(a, note.InstancesKept(kept))
		*g = *tx.Group(g.UID) // activities may have ended
	}
	a.ToLaunch = n - kept
	return kept + launchPortion(tx, g, a, nil) + a.ToLaunch
}

// cancelRemovals cancels removals of running activities that have not begun, up to n of
// capacity, and returns how much.
func cancelRemovals(tx *fsm.Tx, group autoscaling.UID, n int32) int32 {
	g := tx.Group(group)
	return reduce(tx, group, n, func(a *autoscaling.Activity, left int32) int32 {
		some := min(left, a.ToRemove)
		count := assess.InstancesFor(tx.Reader, g, some)
		a.ToRemove -= some
		a.ToLower = min(a.ToLower, a.ToRemove)
		a.Removals += count
		a.RemovalsCancelled += count
		return some
	})
}

// LaunchNext launches the next portion of a running activity. Instances that admit accepts
// begin at once.
func LaunchNext(tx *fsm.Tx, id autoscaling.ActivityID, admit func(*autoscaling.Instance) bool) {
	running := tx.Activity(id)
	if running == nil || running.ToLaunch == 0 {
		return
	}
	g, a := *tx.Group(running.Group), *running
	launchPortion(tx, &g, &a, admit)
	SettleActivity(tx, id)
}

// launchPortion launches at most a Portion of a.ToLaunch, and returns how much. When no
// more can be launched, it gives up the rest: convergence makes up for it.
func launchPortion(tx *fsm.Tx, g *autoscaling.Group, a *autoscaling.Activity, admit func(*autoscaling.Instance) bool) (launched int32) {
	if a.ToLaunch > 0 && !stopsAtBarrier(tx.Reader, g, a) {
		l := prepareLaunch(tx, g, a)
		if l != nil {
			l.admit = admit
			launched = l.resumeWarmed(min(a.ToLaunch, assess.Portion))
		}
		for l != nil && launched < min(a.ToLaunch, assess.Portion) {
			if why := l.whyExhausted(); why != "" {
				AddNote(a, why)
				l = nil
				break
			}
			if !l.admitsNext() {
				break // the rest stays in ToLaunch
			}
			zone, t, ok := l.placements.Find(l.placements.Zones, l.room)
			if !ok && awaitsRoom(tx, g, a) {
				break // the rest stays in ToLaunch
			}
			if !ok { // each type counts for more than the room that is left, or no host has room
				noteLackOfHosts(tx, l.start, a, a.ToLaunch-launched)
				l = nil
				break
			}
			owed := versions.OwesCapacity(g)
			if launched += l.launch(zone, t, ""); owed && !versions.OwesCapacity(g) && launched < a.ToLaunch {
				if l = prepareLaunch(tx, g, a); l != nil { // the rest is not part of the wave
					l.admit = admit
				}
			}
		}
		if a.ToLaunch = max(0, a.ToLaunch-launched); l == nil {
			a.ToLaunch = 0
		}
	}
	PutGroup(tx, g)
	PutActivity(tx, a)
	return launched
}

// awaitsRoom reports whether the activity waits for room that is on its way. A wave does not wait for instances that are
// leaving: the refresh records what it owes.
func awaitsRoom(tx *fsm.Tx, g *autoscaling.Group, a *autoscaling.Activity) bool {
	o := admission.LackOfHosts(tx.Reader, admission.LaunchingFor(g, a), tx.Now())
	return o.Is(assess.ByComingHost) || o.Is(assess.ByFreedRoom) && a.Kind != autoscaling.Refresh
}

// noteLackOfHosts notes on the activity why no host takes the missing capacity, if that is so. It has failed if it has
// waited for a host in vain.
func noteLackOfHosts(tx *fsm.Tx, s admission.Start, a *autoscaling.Activity, missing int32) {
	full := s.Obstacle().Note()
	if full == "" {
		return
	}
	AddNote(a, full)
	if hasWaited := a.StartTime < tx.Now(); hasWaited && full.SameCode(note.NoHostBought("", "", "")) {
		n := assess.InstancesFor(tx.Reader, s.Group(), missing)
		a.Launches, a.LaunchesFailed, a.Message = a.Launches+n, a.LaunchesFailed+n, full
	}
}

// stopsAtBarrier reports whether a barrier holds or fails what the activity has to launch. a is the caller's own copy.
func stopsAtBarrier(r fsm.Reader, g *autoscaling.Group, a *autoscaling.Activity) bool {
	b := admission.BarrierOf(r, admission.LaunchingFor(g, a))
	if b.Is(assess.ByFailedPreDeploy) {
		n := assess.InstancesFor(r, g, a.ToLaunch)
		a.Launches, a.LaunchesFailed, a.ToLaunch, a.Message = a.Launches+n, a.LaunchesFailed+n, 0, b.Why
	}
	return b != nil
}

// logLaunch counts a launch that begins, and reports whether that has changed g, the caller's own copy.
func logLaunch(g *autoscaling.Group, i *autoscaling.Instance, now autoscaling.Time) bool {
	if g.MaxLaunchesPerHour == 0 || i.Origin == autoscaling.OriginAttached {
		return false
	}
	g.LaunchLog = g.LaunchLog.With(now)
	return true
}
