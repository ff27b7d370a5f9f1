package explain

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/lifecycle"
)

// failedJobs adds the group's preDeploy and its tasks, if their last jobs have failed.
func (f *finder) failedJobs(g *autoscaling.Group) {
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	if p := g.PreDeploys; p.Failure != "" {
		f.add(Finding{
			Kind: "PRE_DEPLOY_FAILED", Severity: Error, Resource: name, Group: name, Problem: p.Failure.String(),
			Next:    "another apply or `" + asctl(g.Namespace, "group refresh", g.ID) + "` runs it again",
			Command: asctl(g.Namespace, "job logs", g.ID+"/"+string(p.Job)),
		})
	}
	for t := range f.ScheduledTasks(g.UID) {
		if t.JobFailure != "" && !t.Disabled {
			f.add(Finding{
				Kind: "JOB_FAILED", Severity: Warning, Resource: autoscaling.ScheduledTaskResource(g.Namespace, g.ID, t.ID),
				Group: name, Problem: "the last job of scheduled task " + t.ID + " has failed", Cause: t.JobFailure.String(),
				Next: "it is not repeated before the task's next run", Command: asctl(g.Namespace, "job list", g.ID),
			})
		}
	}
}

// waitsAsPlanned reports whether launches wait for a job or a predecessor that needs nobody's help.
func (f *finder) waitsAsPlanned(g *autoscaling.Group) bool {
	if !lifecycle.BarrierOf(f.Reader, g).Waits() || lifecycle.DescribeLaunchHold(g) != "" {
		return false
	}
	for i := range f.InstancesAndJobs(g.UID) {
		h := f.Host(i.Provider, i.Host)
		silent := h != nil && h.IsSilent()
		runs := i.ID.IsJob() && i.State != autoscaling.Initial
		if ends := runs || i.State.LeavingForGood(); silent || !ends {
			return false
		}
	}
	return len(g.StandIns) == 0 && g.LaunchFailures == 0
}

// canAttach reports false for the machine of a job, and for one that stands in for an exclusive group.
func (f *finder) canAttach(o *autoscaling.Orphan) bool {
	isIt := func(s autoscaling.StandIn) bool { return s.Instance == o.Instance }
	for g := range f.Groups("") {
		if g.Exclusive && slices.ContainsFunc(g.StandIns, isIt) {
			return false
		}
	}
	return !o.Instance.IsJob()
}
