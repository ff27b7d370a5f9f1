package explain

import (
	"fmt"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/fsm"
)

// KindTaskCannotRun is the finding of a scheduled task whose runs the group refuses.
const KindTaskCannotRun = "TASK_CANNOT_RUN"

// TaskObstacle says why the group refuses every run of the task until someone changes one of them, and what to do.
// Both are empty if a run may succeed, or none is planned.
func TaskObstacle(r fsm.Reader, g *autoscaling.Group, t *autoscaling.ScheduledTask) (why, advice string) {
	if t.NextRun == 0 {
		return "", ""
	}
	reach := reachOf(r, g)
	switch {
	case t.Capacity != nil:
		return sizesObstacle(g, t.Capacity, reach), "change the sizes of the task, or those of the group"
	case t.Job == nil:
	case t.Job.InInstance && reach.most == 0:
		return "its job runs in an instance, and the group has size 0", "remove `inInstance`, or raise the group's size"
	case !t.Job.InInstance && reach.least > 0 && excludesScheduledJobs(r, g):
		return "the group is exclusive, so it starts no second machine beside its instance",
			"set `allowJobs: true` in the group, or move the task to a group of size 0"
	}
	return "", ""
}

// excludesScheduledJobs reports whether a job can run neither beside the group's instance nor in it, as in a container.
func excludesScheduledJobs(r fsm.Reader, g *autoscaling.Group) bool {
	v, _ := assess.NamedVersion(r, g)
	runsInContainer := v != nil && v.Template.Image != ""
	return g.Exclusive && !runsInContainer && !storage.RunsJobsBeside(r, g)
}

// reach is how far a group's rules and tasks can move its sizes.
type reach struct {
	lowestMin, highestMax int32
	least, most           int32 // of desired
}

func reachOf(r fsm.Reader, g *autoscaling.Group) reach {
	settings := g.Settings()
	to := reach{lowestMin: settings.Min, highestMax: settings.Max, least: g.Desired, most: g.Desired}
	scales := g.ScaleToZero != nil || len(slices.Collect(r.Rules(g.UID))) > 0
	for t := range r.ScheduledTasks(g.UID) {
		if t.Capacity == nil || t.NextRun == 0 {
			continue
		}
		scales = true
		to.lowestMin = min(to.lowestMin, sizeOr(t.Capacity.Min, settings.Min))
		to.highestMax = max(to.highestMax, sizeOr(t.Capacity.Max, settings.Max))
	}
	if scales {
		to.least = to.lowestMin
		to.most = to.highestMax
	}
	return to
}

func sizeOr(size *int32, otherwise int32) int32 {
	if size == nil {
		return otherwise
	}
	return *size
}

// sizesObstacle compares the sizes that a task sets with the widest bounds that the group can have at its run.
func sizesObstacle(g *autoscaling.Group, c *autoscaling.Capacity, to reach) string {
	low := sizeOr(c.Min, to.lowestMin)
	high := sizeOr(c.Max, to.highestMax)
	desired := sizeOr(c.Desired, low)
	switch {
	case g.Exclusive && sizeOr(c.Max, 1) != 1:
		return fmt.Sprintf("it sets max size %d, and an exclusive group must have 1", high)
	case low > high:
		return fmt.Sprintf("min size %d would be above max size %d", low, high)
	case desired < low || desired > high:
		return fmt.Sprintf("desired capacity %d would be outside min size %d and max size %d", desired, low, high)
	}
	return ""
}

// task adds a task whose last job has failed, or else one that cannot run.
func (f *finder) task(g *autoscaling.Group, t *autoscaling.ScheduledTask) {
	found := Finding{
		Severity: Warning, Resource: autoscaling.ScheduledTaskResource(g.Namespace, g.ID, t.ID),
		Group:   autoscaling.GroupResource(g.Namespace, g.ID),
		Command: asctl(g.Namespace, "scheduled-task get", g.ID+"/"+t.ID),
	}
	why, advice := TaskObstacle(f.Reader, g, t)
	switch {
	case t.JobFailure != "" && !t.Disabled:
		found.Kind = "JOB_FAILED"
		found.Problem = "the last job of scheduled task " + t.ID + " has failed"
		found.Cause = t.JobFailure.String()
		found.Next = "it is not repeated before the task's next run"
		if t.LastRun != nil && t.LastRun.Outcome == autoscaling.RunRun { // a run that was refused has no job
			found.Command = asctl(g.Namespace, "job list", g.ID)
		}
	case why != "":
		found.Kind = KindTaskCannotRun
		found.Problem = "scheduled task " + t.ID + " cannot run"
		found.Cause = why
	default:
		return
	}
	if why != "" {
		found.Next = advice
	}
	f.add(found)
}
