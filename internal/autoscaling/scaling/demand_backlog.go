package scaling

import (
	"cmp"
	"math"
	"time"
)

const (
	// A backlog is long if a request has waited for backlogWait, and the rest would take as long. If it shrinks by
	// itself, the rest must take over backlogLength and backlogLaunches launch times. It is to be cleared in backlogGoal.
	backlogWait     = 10 * time.Second
	backlogLength   = 30 * time.Second
	backlogLaunches = 2
	backlogGoal     = 15 * time.Second
)

// backlogGrowth returns by how much a long backlog multiplies the capacity, or 0. Instances that are on their way may
// clear it, so it does not count during a trial.
func (d *demand) backlogGrowth(m measurement, f *Fleet) float64 {
	queued := d.last.Queued
	bearable := backlogWait
	if m.isDraining() || m.completed == 0 {
		bearable = max(backlogLength, backlogLaunches*f.LaunchTime)
	}
	pace := cmp.Or(m.completed, 1/d.stoodFor.Seconds()) // without a response, one takes at least that long
	isLong := d.last.Oldest >= backlogWait && queued > pace*bearable.Seconds()
	if !isLong || d.record.IsOnTrial {
		return 0
	}
	if m.completed == 0 {
		return boundFactor
	}
	oneForEach := 1 + queued/m.serving // more would idle, however long a request takes
	growth := m.arrivals/m.completed + min(queued/backlogGoal.Seconds()/m.completed, oneForEach)
	mayHaveBeenUsual := d.known < leastUsual && m.isShort
	isFromMoreRequests := d.unusual >= queued/2 && d.granted == 0 && !mayHaveBeenUsual
	if isFromMoreRequests && !d.isSlower(m) {
		return growth
	}
	return min(growth, boundFactor)
}

// endBacklog keeps the capacity from before the backlog, and what the arrivals need that would bring it back: those that
// the capacity did not complete, or those that have come since. Clients that wait for each response send more as the
// group grows.
func (d *demand) endBacklog() {
	r := &d.record
	r.Backlog = 0
	if d.rate > 0 {
		uncompleted := r.Arrivals - r.Rate*r.Serving
		added := max(uncompleted, d.recent-d.usualAtGrant, 0)
		r.Size = min(r.Size, r.Serving+math.Round(added/d.rate/demandUtilization))
	}
}
