package control

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// What attaching, detaching, removing, and moving into and out of standby have in common.

// newMove finds the group and the instances that a request names. The request may interrupt
// other activities and a cooldown. done says what the caller did with the instances.
func newMove(tx *fsm.Tx, c Caller, group GroupName, ids []string, kind autoscaling.ActivityKind,
	done func(...any) note.Note) (*autoscaling.Group, []*autoscaling.Instance, capacityRequest, error) {
	g, err := FindGroup(tx.Reader, group)
	if err != nil {
		return nil, nil, capacityRequest{}, err
	}
	instances, err := findNamedInstances(tx, g, ids, MaxBatch)
	if err != nil {
		return nil, nil, capacityRequest{}, err
	}
	a := newManualRequest(c, done(c.name(), describeInstances(instances), g.ID))
	a.kind, a.allowBusy, a.allowInCooldown = kind, true, true
	return g, instances, a, nil
}

// openMove opens the activity of a batch and moves desired. g is the caller's own
// copy; it is put when desired moved.
func openMove(tx *fsm.Tx, g autoscaling.Group, to int32, a *capacityRequest) *autoscaling.Activity {
	a.announce(tx, &g)
	activity := lifecycle.OpenActivity(tx, &g, autoscaling.Activity{
		Kind: a.kind, Trigger: a.trigger, Cause: a.describeMove(g.Desired, to), From: g.Desired, To: to, CooldownMicros: a.cooldown.Microseconds(),
	})
	if to != g.Desired {
		lifecycle.ShiftDesired(tx, &g, to, a.action, activity.ID)
	}
	return activity
}

// replaceRemoved launches instances in the place of counted capacity that leaves as
// part of activity a, up to desired. a is the caller's own copy; it is put and
// settled.
func replaceRemoved(tx *fsm.Tx, group autoscaling.UID, a *autoscaling.Activity, counted int32) *autoscaling.Activity {
	if counted > 0 && a.From == a.To {
		why := note.MovesDoNotWait()
		if a.Kind == autoscaling.Remove {
			why = note.NoSurge()
		}
		lifecycle.NoteLeaveFirst(tx.Group(group), a, why)
	}
	lifecycle.PutActivity(tx, a)
	// Other activities may have ended with the removals and have changed the group.
	g := *tx.Group(group)
	lifecycle.Launch(tx, &g, a, min(counted, g.Desired-assess.StandingCapacity(tx.Reader, group)))
	lifecycle.SettleActivity(tx, a.ID)
	return tx.Activity(a.ID)
}

// refuseIfSuspended refuses an operation whose process is suspended.
func refuseIfSuspended(g *autoscaling.Group, p autoscaling.Process) *refusal {
	if assess.Suspends(g, p) {
		return processSuspended(g, p)
	}
	return nil
}

// refuseUnusable refuses if instances could not serve, because a pool or an access list
// of the group cannot be used now.
func (o Operations) refuseUnusable(tx *fsm.Tx, g *autoscaling.Group) *refusal {
	v, _ := assess.ResolveConfiguration(tx.Reader, g)
	if problem := assess.CheckAttachments(o.Platform, g, v); problem != nil {
		return refuse(problem.Reason, problem.Note)
	}
	return nil
}

// refuseBeyondBound refuses a desired capacity that the runaway bound has no room for.
// Machines that failed, or that are lost, use the bound until they are confirmed gone.
func refuseBeyondBound(tx *fsm.Tx, g *autoscaling.Group, to int32) *refusal {
	raised := g.GroupSpec
	raised.Desired = to
	if room, _ := tx.Counts(g.UID).Usage.Room(&raised); room < to-g.Desired {
		return refuse(autoscaling.OutOfRange, note.NoRoom(g.ID, room))
	}
	return nil
}

// describeInstances returns the instance or how many there are.
func describeInstances(instances []*autoscaling.Instance) note.Note {
	if len(instances) == 1 {
		return note.OneInstance(instances[0].ID)
	}
	return note.Instances(len(instances))
}

// capacityOf returns the capacity of those instances that count towards desired.
func capacityOf(instances []*autoscaling.Instance) (counted int32) {
	for _, i := range instances {
		if i.Counted() {
			counted += i.Capacity()
		}
	}
	return counted
}
