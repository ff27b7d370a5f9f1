package upkeep

import (
	"fmt"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// A machine that is frozen, or whose platform has lost contact with it, stays in service. It proves nothing about its
// version, so a refresh ends a wait only when its machines have been seen to outlast it. One that has entered service
// or was restarted during the wait, or after it, is watched for as long.

// sightingDelay is how far behind the present a platform's listings may be without a fault.
const sightingDelay = time.Minute

// maxLateWatch bounds the watch of a machine that has entered service late, since a long wait may outlast every machine.
const maxLateWatch = 10 * time.Minute

// Contact is what the present leader sees of machines. With its zero value, all count as seen.
type Contact struct {
	// Since is the start of its term.
	Since autoscaling.Time
	// Sighting returns what the last listing shows of the instance's machine.
	Sighting func(*autoscaling.Instance) Sighting
	// PassesCheck reports whether the probe, or a pool whose status can be read, finds the instance healthy.
	PassesCheck func(*autoscaling.Instance) bool
}

// Sighting is what a listing shows of a machine.
type Sighting struct {
	Until autoscaling.Time // the last time at which it is known to have run, or Never
	Since autoscaling.Time // from when it has run without a break; Never: unknown
}

// PassesCheck reports whether a pool or the probe finds the instance healthy. That shows its machine running, whatever
// its provider can see. A machine that has ended is no longer checked, so its last result says nothing.
func PassesCheck(r fsm.Reader, platform assess.Platform, i *autoscaling.Instance) bool {
	g := r.Group(i.Group)
	if g == nil || !i.MachineRunning {
		return false
	}
	isHealthy, _ := checkedHealth(platform, g, i)
	return isHealthy
}

// addContact counts a new instance in service. A check still passes for a while after a machine's end, and nothing
// tells for how long. So it stands in for a listing only when the refresh can wait no longer.
func (t *RefreshTally) addContact(i *autoscaling.Instance) {
	if t.Contact.Sighting == nil {
		return
	}
	if assess.RunsAgainUnchecked(t.g, i) {
		t.unreachable = append(t.unreachable, i.ID)
		return
	}
	seen := t.Contact.Sighting(i)
	if seen.Until >= t.sightingTime(i) {
		return
	}
	runsUnbroken := seen.Until >= t.contactWaitStart() && seen.Since <= i.StateTime
	if runsUnbroken && t.now < t.sightingTime(i) {
		t.underWatch++
		return
	}
	if t.isUnseenFor(i, outageTimeout) && t.Contact.PassesCheck(i) {
		return
	}
	t.unreachable = append(t.unreachable, i.ID)
	t.needSighting(i)
}

// needSighting adds the instance to Unseen if the wait is over. An earlier listing would prove nothing.
func (t *RefreshTally) needSighting(i *autoscaling.Instance) {
	if end := t.g.RefreshWaitEnd(); end != autoscaling.Never && t.now >= end {
		t.Unseen = append(t.Unseen, i)
	}
}

// contactWaitStart returns from when the refresh waits only to see its machines. Nobody has looked for them while there
// was no leader.
func (t *RefreshTally) contactWaitStart() autoscaling.Time {
	return max(t.g.RefreshWaitEnd(), t.Contact.Since)
}

// sightingTime returns until when a listing has to show that the instance's machine has run.
// One that enters service during the wait is watched for as long as the wait, but at most for maxLateWatch and for half
// of max_instance_lifetime.
func (t *RefreshTally) sightingTime(i *autoscaling.Instance) autoscaling.Time {
	if t.f.Finished > 0 { // the version has done its work, and no worker may last a whole wait
		return t.contactWaitStart()
	}
	watch := min(t.g.RefreshWaitEnd().Sub(t.f.WaitTime), maxLateWatch)
	if t.g.MaxInstanceLifetime > 0 {
		watch = min(watch, t.g.MaxInstanceLifetime/2)
	}
	start := max(i.StateTime, t.Contact.Sighting(i).Since)
	return max(t.contactWaitStart(), start.Add(watch))
}

// isUnseenFor reports whether the sighting of the instance has been due for that long.
func (t *RefreshTally) isUnseenFor(i *autoscaling.Instance, d time.Duration) bool {
	return t.now >= t.sightingTime(i).Add(d)
}

// lacksContact reports whether no more of the new instances have outlasted their watch than are unseen, or all have left.
// Those that have entered service late count for neither side until then.
func (t *RefreshTally) lacksContact() bool {
	switch unseen := len(t.unreachable); {
	case unseen > 0:
		return 2*unseen >= t.newInService()-t.underWatch
	case t.underWatch > 0 && t.underWatch == t.newInService():
		return !t.isOutOfTime() || !t.hasOnlyScaledIn()
	}
	return t.awaitsSuccessor()
}

func (t *RefreshTally) newInService() int { return len(t.canaries) + int(t.replaced) }

func (t *RefreshTally) isHalfOfNew(ids []autoscaling.InstanceID) bool {
	return len(ids) > 0 && 2*len(ids) >= t.newInService()
}

func (t *RefreshTally) isOutOfTime() bool { return t.now >= t.contactWaitStart().Add(stallTimeout) }

// hasOnlyScaledIn reports whether instances have ended since the end of the wait, and all by a scale-in. That none has
// lasted then says nothing against their version.
func (t *RefreshTally) hasOnlyScaledIn() (has bool) {
	for i := range t.r.FinalInstances(t.g.UID) {
		if i.EndTime < t.contactWaitStart() {
			break
		}
		if a := t.r.Activity(i.Leaving); a == nil || a.Kind != autoscaling.ScaleIn {
			return false
		}
		has = true
	}
	return has
}

// awaitsSuccessor reports whether no new instance is left to be seen, and the group is about to get one.
func (t *RefreshTally) awaitsSuccessor() bool {
	needsSighting := t.Contact.Sighting != nil && t.f.Finished == 0
	if !needsSighting || t.firstEntry != 0 {
		return false
	}
	fillsGap := t.launching != nil || !t.steady
	if t.isAtTimedCheckpoint() && t.remaining > 0 {
		return fillsGap || len(t.victims) > 0
	}
	return fillsGap && t.r.Counts(t.g.UID).Serving < t.g.Desired
}

func (t *RefreshTally) isAtTimedCheckpoint() bool {
	return t.f.Is(autoscaling.RefreshCheckpoint) && !t.g.NeedsApproval()
}

// launchSuccessor returns the wave that gives a checkpoint a new instance again, or nil. The group itself replaces a lost
// one by the source there.
func (d *refreshDecision) launchSuccessor() *RefreshStep {
	if !d.isAtTimedCheckpoint() || d.launching != nil || !d.awaitsSuccessor() {
		return nil
	}
	return d.wave(d.victims, 1)
}

// unseenFor returns the new instances whose sightings have been due for that long.
func (t *RefreshTally) unseenFor(d time.Duration) (ids []autoscaling.InstanceID) {
	for i := range named(t.r, t.g.UID, t.unreachable) {
		if t.isUnseenFor(i, d) {
			ids = append(ids, i.ID)
		}
	}
	return ids
}

// awaitContact continues a wait beyond its end. It fails the refresh if the machines stay unreachable, or none lasts.
func (d *refreshDecision) awaitContact() *RefreshStep {
	if overdue := d.unseenFor(outageTimeout); d.isHalfOfNew(overdue) {
		return d.fail(note.Text(describeUnseen(overdue[0])))
	}
	if d.isOutOfTime() {
		return d.fail(note.Text("too few new instances have stayed in service until the end of their watch"))
	}
	if step := d.launchSuccessor(); step != nil {
		return step
	}
	message := d.describeWait(d.f.State, d.f.Checkpoint)
	switch late := d.unseenFor(sightingDelay); {
	case len(late) > 0:
		message = note.Text("waiting, because " + describeUnseen(late[0]))
	case d.awaitsSuccessor():
		message = d.describeBlock()
	}
	d.wakeAt(d.now.Add(autoscaling.RefreshInterval))
	return d.update(&RefreshStep{kind: stepWait, message: message})
}

func describeUnseen(id autoscaling.InstanceID) string {
	return fmt.Sprintf("the machine of %s is frozen, unreachable or unchecked", id)
}
