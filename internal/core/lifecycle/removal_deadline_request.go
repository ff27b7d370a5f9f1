package lifecycle

import (
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/autoscaling/placement"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/fsm"
)

// `asctl instance remove --within 2m` says that a machine ends soon, as after a spot notice. This file records that deadline,
// and launches a successor at once: the instance no longer counts as capacity that stays (standing capacity). It serves on until
// the successor does, but at most until its drain time, which is early enough to end its requests and to stop.
//
// An instance may ask for its own removal. If its successors soon do so too, launches pause, or they would follow each other
// forever.

// drainMargin is the time that a drain may need to start: for a change of leader, and to reach the balancers.
const drainMargin = 5 * time.Second

// SetDeadlines gives the live instances their deadline, removes those that need not wait, and launches the successors.
// An earlier deadline stays. Instances that had none are counted in the running activity.
func SetDeadlines(tx *fsm.Tx, activity autoscaling.ActivityID, instances []*autoscaling.Instance, req assess.DeadlineRequest) {
	group := instances[0].Group
	standing := assess.StandingCapacity(tx.Reader, group)
	for _, i := range instances {
		if i.RemovalDeadline() == nil {
			addDeadline(tx, activity, *i, req)
		}
	}
	leaving := standing - assess.StandingCapacity(tx.Reader, group)
	for _, i := range instances {
		advanceDeadline(tx, *tx.Instance(group, i.ID), tx.Now().Add(req.Within))
	}
	// instances has the records from before this request, so a repeated request does not back off again.
	if i := instances[0]; req.BySelf && i.RemovalDeadline() == nil {
		backOffAfterSelfRequest(tx, tx.Instance(group, i.ID))
	}
	if g := *tx.Group(group); leaving > 0 {
		a := *tx.Activity(activity)
		Launch(tx, &g, &a, min(leaving, g.Desired-assess.StandingCapacity(tx.Reader, group)))
	}
	MeetDeadlines(tx, group)
	for _, i := range instances {
		forceHostInTime(tx, tx.Instance(group, i.ID))
	}
}

// addDeadline records the request. advanceDeadline finds the drain time later, since that depends on which peers have a
// deadline.
func addDeadline(tx *fsm.Tx, activity autoscaling.ActivityID, c autoscaling.Instance, req assess.DeadlineRequest) {
	CountWarmRemoval(tx, &c)
	end := tx.Now().Add(req.Within)
	d := autoscaling.RemovalDeadline{Time: end, DrainTime: end, RequestTime: tx.Now(), Activity: activity, Why: req.Why}
	if req.BySelf {
		d.SelfRequests = 1 + selfRequestsBefore(tx.Reader, &c, tx.Now())
	}
	c.ChangeTrouble(func(t *autoscaling.Trouble) { t.RemovalDeadline = &d })
	changeRunningActivity(tx, activity, func(a *autoscaling.Activity) {
		a.Removals++
		addVictim(a, c.ID, req.Why)
		c.LoweredDesired = c.LoweredDesired || a.To < a.From && c.Counted()
	})
	PutInstance(tx, &c)
}

// advanceDeadline brings the deadline forward to end, and the drain and kill times with it. An earlier deadline stays.
func advanceDeadline(tx *fsm.Tx, c autoscaling.Instance, end autoscaling.Time) {
	d := *c.RemovalDeadline()
	if d.Time < end {
		return
	}
	if assess.IsStaying(&c) && !c.Warm { // a program may ask whenever it is stopped
		countReclaim(tx, &c, end)
	}
	d.Time = end
	d.DrainTime = min(d.DrainTime, drainTime(tx.Reader, &c, tx.Now(), end))
	c.ChangeTrouble(func(t *autoscaling.Trouble) { t.RemovalDeadline = &d })
	if assess.IsStaying(&c) {
		c.StatusReason = note.AwaitsSuccessor(d.Time, d.DrainTime)
	}
	if f := c.Finish(); f != nil && f.KillTime() > end {
		shorter := autoscaling.Finish{SignalTime: f.SignalTime, Limit: end.Sub(f.SignalTime)}
		c.ChangeTrouble(func(t *autoscaling.Trouble) { t.Finish = &shorter })
		c.StatusReason = note.Signalled(end)
	}
	PutInstance(tx, &c)
}

// drainTime returns when the instance has to leave service to be gone by end. For a rented host, that is the earliest
// such time of the instances on it.
func drainTime(r fsm.Reader, i *autoscaling.Instance, now, end autoscaling.Time) autoscaling.Time {
	lead := leadTime(r, i, "", end.Sub(now))
	if h := assess.HostOf(r, i); h != nil {
		for guest := range r.InstancesOnHost(h.Provider, h.ID) {
			lead = max(lead, leadTime(r, guest, h.ID, end.Sub(now)))
		}
	}
	return max(now, end.Add(-lead))
}

// leadTime returns how long before the deadline the instance's drain starts. within is the time left until the deadline. At
// least half of it is kept for the successor's launch, unless open requests need longer and a serving peer can take the new
// ones. Peers that have a deadline themselves, or are on the given host, do not count.
func leadTime(r fsm.Reader, i *autoscaling.Instance, host string, within time.Duration) time.Duration {
	drain := drainMargin
	for _, b := range i.Balancers {
		drain = max(drain, assess.DrainTimeout(b)+drainMargin)
	}
	lead := min(drain+assess.StopTimeout(i), within/2)
	for peer := range r.Instances(i.Group) {
		goesToo := peer.RemovalDeadline() != nil || host != "" && peer.Host == host
		if assess.IsServing(peer) && !goesToo {
			return max(lead, drain)
		}
	}
	return lead
}

// forceHostInTime forces the drain of a rented host at its drain time, unless that happens earlier anyway.
func forceHostInTime(tx *fsm.Tx, i *autoscaling.Instance) {
	if !assess.DrainsHost(i) {
		return
	}
	h := *assess.HostOf(tx.Reader, i)
	if at := i.RemovalDeadline().DrainTime; !h.Drain.Forces(at) {
		h.ForceDrain(at)
		h.UpdateTime = tx.Now()
		tx.PutHost(&h)
	}
}

// selfRequestMemory is how long after an instance's request for its own removal a new instance counts as its successor.
// It exceeds the longest backoff and a slow launch.
const selfRequestMemory = 30 * time.Minute

// selfRequestsBefore returns how many instances in a row asked for their own removal before this one entered service. It is 0
// once this one has served for UsefulService. Instances that served side by side and ask together do not count for each other.
func selfRequestsBefore(r fsm.Reader, i *autoscaling.Instance, now autoscaling.Time) (row int32) {
	served, ok := assess.FirstServed(i.Timeline)
	if !ok || now.Sub(served) >= assess.UsefulService {
		return 0
	}
	oldest := served.Add(-selfRequestMemory)
	count := func(other *autoscaling.Instance) {
		if admission.IsAvoided(r, r.Group(i.Group), other.Zone, other.InstanceType, now) {
			return
		}
		if d := other.RemovalDeadline(); d != nil && oldest < d.RequestTime && d.RequestTime < served {
			row = max(row, d.SelfRequests)
		}
	}
	for other := range r.InstancesWithDeadline(i.Group) {
		count(other)
	}
	for other := range r.FinalInstances(i.Group) { // the newest first
		if other.EndTime < oldest {
			break
		}
		count(other)
	}
	return row
}

// backOffAfterSelfRequest keeps instances that ask for their own removal from replacing each other without a pause. One
// that has not served yet is a failed launch.
func backOffAfterSelfRequest(tx *fsm.Tx, i *autoscaling.Instance) {
	d := i.RemovalDeadline()
	switch {
	case i.State.Launching() && !i.Served:
		FailLaunch(tx, i, d.Why)
	case d.SelfRequests > 1 && !admission.IsAvoided(tx.Reader, tx.Group(i.Group), i.Zone, i.InstanceType, tx.Now()):
		tx.ChangeGroup(i.Group, func(g *autoscaling.Group) bool {
			holdAllPlacements(tx, g, d.SelfRequests-1, note.RemoveThemselves(d.SelfRequests))
			return true
		})
	}
}

// holdAllPlacements holds the launches of all zones and types until the same time, so that their order stays.
// g is the caller's own copy.
func holdAllPlacements(tx *fsm.Tx, g *autoscaling.Group, failures int32, why note.Note) {
	v := assess.ConfigurationOf(tx.Reader, g)
	if v == nil {
		return
	}
	provider := v.Template.Provider
	until := tx.Now().Add(placement.BackoffDelay(string(g.UID), failures))
	for _, z := range admission.ZonesFor(tx.Reader, g, v) {
		for _, t := range assess.TypesOf(v) {
			if placement.BackoffHolds(g.Backoffs, provider, z.Name, t.Type, until) {
				continue
			}
			g.Backoffs = placement.FailBackoff(g.Backoffs, g.UID, provider, z.Name, t.Type, why, tx.Now())
			b := placement.FindBackoff(g.Backoffs, provider, z.Name, t.Type)
			b.Failures = failures
			b.Until = until
		}
	}
	g.LastLaunchError = why
	g.WarmRetryTime = max(g.WarmRetryTime, until) // or the warm pool would keep the loop going
}
