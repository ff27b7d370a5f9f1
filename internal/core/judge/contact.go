package judge

import (
	"fmt"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
)

// A machine that is frozen, or whose platform has lost contact with it, stays in service. It proves nothing about its
// version, so a refresh ends a wait only when its machines have been seen to outlast it. One that has entered service
// or was restarted during the wait, or after it, is watched for as long.

// sightingDelay is how far behind the present a platform's listings may be without a fault.
const sightingDelay = time.Minute

// maxLateWatch bounds the watch of a machine that has entered service late, since a long wait may outlast every machine.
const maxLateWatch = 10 * time.Minute

// contactTimeout bounds the wait for new instances that last.
const contactTimeout = time.Hour

// Sighting is what a listing shows of a machine.
type Sighting struct {
	Until autoscaling.Time // the last time at which it is known to have run, or Never
	Since autoscaling.Time // from when it has run without a break; Never: unknown
	// PassesCheck is set if the probe, or a pool whose status can be read, finds the instance healthy.
	PassesCheck bool
}

// contact is what the sightings show once a wait is over.
type contact struct {
	unreachable []*autoscaling.Instance
	underWatch  int // new instances that run, and have yet to outlast a late watch
}

func (j *judgment) countContact() {
	if j.Sightings == nil || !j.isOver() {
		return
	}
	for _, i := range j.serving {
		j.addContact(i)
	}
	j.addCarried()
}

// addCarried lets the instances that had the version before the refresh hold its last wait like new ones, if half of all
// instances of the version are unseen. They never count in its favor, or they would outvote the few that the refresh has watched.
func (j *judgment) addCarried() {
	if j.f.Source.Digest == j.f.Target.Digest {
		return
	}
	target := versions.MatchVersion(j.r, j.f.Target.Digest)
	all := len(j.serving)
	unseen := slices.Clone(j.unreachable)
	for _, i := range j.Carried {
		if i.State != autoscaling.InService || !target.Matches(i) {
			continue
		}
		all++
		if j.Sightings[i.ID].Until < j.contactWaitStart() && !j.isVouchedFor(i) {
			unseen = append(unseen, i)
			j.ask.Listing = append(j.ask.Listing, i)
		}
	}
	if j.isAtLastWait() && 2*len(unseen) >= all {
		j.unreachable = unseen
	}
}

// isVouchedFor reports whether a check stands in for the listing. A check still passes for a while after a machine's end, and
// nothing tells for how long. So it counts only when the refresh can wait no longer.
func (j *judgment) isVouchedFor(i *autoscaling.Instance) bool {
	return j.isUnseenFor(i, outageTimeout) && j.Sightings[i.ID].PassesCheck
}

// addContact counts a new instance in service.
func (j *judgment) addContact(i *autoscaling.Instance) {
	if assess.RunsAgainUnchecked(j.g, i) {
		j.unreachable = append(j.unreachable, i)
		return
	}
	seen := j.Sightings[i.ID]
	if seen.Until >= j.sightingTime(i) {
		return
	}
	runsUnbroken := seen.Until >= j.contactWaitStart() && seen.Since <= i.StateTime
	if runsUnbroken && j.now < j.sightingTime(i) {
		j.underWatch++
		return
	}
	if j.isVouchedFor(i) {
		return
	}
	j.unreachable = append(j.unreachable, i)
	j.ask.Listing = append(j.ask.Listing, i)
}

// contactWaitStart returns from when the refresh waits only to see its machines. Nobody has looked for them while there
// was no leader.
func (j *judgment) contactWaitStart() autoscaling.Time {
	return max(j.end, j.LeaderSince)
}

// sightingTime returns until when a listing has to show that the instance's machine has run.
// One that enters service during the wait is watched for as long as the wait, but at most for maxLateWatch and for half
// of max_instance_lifetime.
func (j *judgment) sightingTime(i *autoscaling.Instance) autoscaling.Time {
	if j.f.Finished > 0 { // the version has done its work, and no worker may last a whole wait
		return j.contactWaitStart()
	}
	watch := min(j.end.Sub(j.f.WaitTime), maxLateWatch)
	if j.g.MaxInstanceLifetime > 0 {
		watch = min(watch, j.g.MaxInstanceLifetime/2)
	}
	start := max(i.StateTime, j.Sightings[i.ID].Since)
	return max(j.contactWaitStart(), start.Add(watch))
}

// isUnseenFor reports whether the sighting of the instance has been due for that long.
func (j *judgment) isUnseenFor(i *autoscaling.Instance, d time.Duration) bool {
	return j.now >= j.sightingTime(i).Add(d)
}

// lacksContact reports whether no more of the new instances have outlasted their watch than are unseen, or all have left.
// Those that have entered service late count for neither side until then.
func (j *judgment) lacksContact() bool {
	switch unseen := len(j.unreachable); {
	case unseen > 0:
		return 2*unseen >= len(j.serving)-j.underWatch
	case j.underWatch > 0 && j.underWatch == len(j.serving):
		return !j.isOutOfTime() || !j.hasOnlyScaledIn()
	}
	return j.awaitsSuccessor()
}

func (j *judgment) isOutOfTime() bool { return j.now >= j.contactWaitStart().Add(contactTimeout) }

// hasOnlyScaledIn reports whether instances have ended since the end of the wait, and all by a scale-in. That none has
// lasted then says nothing against their version.
func (j *judgment) hasOnlyScaledIn() (has bool) {
	for i := range j.r.FinalInstances(j.g.UID) {
		if i.EndTime < j.contactWaitStart() {
			break
		}
		if a := j.r.Activity(i.Leaving); a == nil || a.Kind != autoscaling.ScaleIn {
			return false
		}
		has = true
	}
	return has
}

// awaitsSuccessor reports whether no new instance is left to be seen, and the group is about to get one.
func (j *judgment) awaitsSuccessor() bool {
	needsSighting := j.Sightings != nil && j.f.Finished == 0
	if !needsSighting || j.firstEntry != 0 {
		return false
	}
	if j.g.IsAtTimedCheckpoint() && len(j.Old) > 0 {
		return j.fillsGap() || j.CanReplace
	}
	return j.fillsGap() && j.r.Counts(j.g.UID).Serving < j.g.Desired
}

// unseenFor returns the new instances whose sightings have been due for that long.
func (j *judgment) unseenFor(d time.Duration) (ids []autoscaling.InstanceID) {
	for _, i := range j.unreachable {
		if j.isUnseenFor(i, d) {
			ids = append(ids, i.ID)
		}
	}
	return ids
}

// judgeContact continues a wait beyond its end. It fails the refresh if the machines stay unreachable, or none lasts.
func (j *judgment) judgeContact() *Verdict {
	if !j.isOver() || !j.lacksContact() {
		return nil
	}
	if overdue := j.unseenFor(outageTimeout); len(overdue) > 0 && 2*len(overdue) >= len(j.serving) {
		return failWait(note.Text(describeUnseen(overdue[0])))
	}
	if j.isOutOfTime() {
		return failWait(note.Text("too few new instances have stayed in service until the end of their watch"))
	}
	j.poll()
	v := &Verdict{Scope: StopsWait, LacksInstance: j.awaitsSuccessor()}
	if late := j.unseenFor(sightingDelay); len(late) > 0 {
		v.Why = note.Text("waiting, because " + describeUnseen(late[0]))
	}
	return v
}

func describeUnseen(id autoscaling.InstanceID) string {
	return fmt.Sprintf("the machine of %s is frozen, unreachable or unchecked", id)
}
