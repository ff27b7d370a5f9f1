package days

import (
	"path"
	"slices"
	"time"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// stormSize is the number of failing instances from which none is replaced.
const stormSize = 3

// trouble is a time in which a dependency fails the checks of all instances.
type trouble struct {
	end      time.Time
	length   time.Duration
	sharers  []*worker // in service since its start
	replaced int
}

func (t *trouble) isRecent() bool { return isAhead(t.end.Add(time.Minute)) }

// coversStartOf reports whether the worker may have failed its launch. A hook can put its end long after the trouble's.
func (t *trouble) coversStartOf(w *worker) bool {
	return w.started.After(t.end.Add(-t.length)) && w.started.Before(t.end)
}

// checkHealth judges G6, until an instance leaves for another reason or the group grows, or shrinks to one.
func (d *days) checkHealth() {
	t := &d.trouble
	size := len(t.sharers) + t.replaced
	if !t.isRecent() || min(size, d.desired) < 2 || size < d.desired {
		t.sharers = nil
		return
	}
	var staying []*worker
	for _, w := range t.sharers {
		switch {
		case slices.Contains(d.serving, w):
			staying = append(staying, w)
		case d.isReplacedForChecks(w):
			t.replaced++
		default:
			t.sharers = nil
			return
		}
	}
	allowed := 0
	if size < stormSize && t.length > time.Minute {
		allowed = 1
	}
	if len(staying) < len(t.sharers) && t.replaced > allowed && !d.hasShrunkToOne(t) {
		d.breakf(health, "%d of %d instances are replaced for a shared trouble of %s", t.replaced, size, t.length)
	}
	t.sharers = staying
}

// hasShrunkToOne reports whether the group has done that during the trouble, even if only between two looks of the test.
func (d *days) hasShrunkToOne(t *trouble) bool {
	listed := call(d, pb.NewActivityServiceClient(d).ListActivities, &pb.ListActivitiesRequest{Parent: groupName, PageSize: 20})
	return slices.ContainsFunc(listed.GetActivities(), func(a *pb.Activity) bool {
		isDuring := a.GetStartTime().AsTime().After(t.end.Add(-t.length))
		return isDuring && a.GetKind() == pb.Activity_SCALE_IN && a.GetFromCapacity() > 1 && a.GetToCapacity() <= 1
	})
}

func (d *days) isReplacedForChecks(w *worker) bool {
	hasExitedByItself := !w.runs() && !w.isSignaled
	return !hasExitedByItself && d.removalTrigger(w) == pb.Activity_Trigger_HEALTH_CHECK
}

// removalTrigger returns what has caused a recent removal of the worker, if there is one.
func (d *days) removalTrigger(w *worker) pb.Activity_Trigger_Kind {
	listed := call(d, pb.NewActivityServiceClient(d).ListActivities, &pb.ListActivitiesRequest{Parent: groupName, PageSize: 20})
	for _, activity := range listed.GetActivities() {
		for _, entry := range activity.GetInstances() {
			if path.Base(entry.GetInstance()) == w.id && entry.GetDirection() == pb.Activity_InstanceEntry_TERMINATE {
				return activity.GetTrigger().GetKind()
			}
		}
	}
	return pb.Activity_Trigger_KIND_UNSPECIFIED
}
