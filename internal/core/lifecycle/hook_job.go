package lifecycle

import (
	"cmp"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/fsm"
)

// newWaitJob returns what the hook runs for the instance, or nil.
func newWaitJob(r fsm.Reader, g *autoscaling.Group, h *autoscaling.LifecycleHook, i *autoscaling.Instance) *autoscaling.WaitJob {
	spec, group := h.JobFor(i.Configuration, i.Version)
	if group != "" && r.GroupByID(g.Namespace, group) == nil { // a former job ends with its group, as after a rename
		spec, group = h.Job, h.JobGroup
	}
	if spec == nil {
		return nil
	}
	needsSecondMachine := !spec.InInstance && cmp.Or(group, g.ID) == g.ID
	if needsSecondMachine && g.Exclusive && !g.AllowJobs { // a former job, from before the group became exclusive
		spec = new(*spec)
		spec.InInstance = true
	}
	return &autoscaling.WaitJob{
		Spec: spec, Group: cmp.Or(group, g.ID), InInstance: spec.InInstance, Cause: hookCause(r, g, i), Limited: h.Limited,
	}
}

// StartHookJob records the job of the instance's next wait, which must not have one yet. If the job cannot start, the wait
// ends.
func StartHookJob(tx *fsm.Tx, platform assess.Platform, i *autoscaling.Instance) {
	n := assess.NextJobWait(i)
	w := &i.Waits[n]
	runner, v, why := hookJobVersion(tx.Reader, platform, i, w.Job)
	if why != "" {
		EndJobWait(tx, i, versions.JobVerdict{Result: w.DefaultResult, Why: note.HookJobNotStarted(why)})
		return
	}
	job := autoscaling.Job{Spec: *w.Job.Spec, Hook: &autoscaling.HookRun{
		Group: i.Group, Hook: w.Hook, Instance: i.ID, Address: cmp.Or(i.Addresses...),
		Transition: assess.ActionOf(i, n).Transition, Cause: w.Job.Cause, PlaceBy: placeBy(tx, runner, w), HasEnded: i.Stopped && !i.HostLost,
	}}
	start := StartJob
	if w.Job.InInstance {
		start = StartJobInInstance
	}
	id := start(tx, runner, v, job)
	c := *tx.Instance(i.Group, i.ID)
	cloneWaits(&c)
	dequeueJob(&c.Waits[n], id)
	PutInstance(tx, &c)
}

// dequeueJob keeps the wait from starting another job than the one with the id, which may be empty.
func dequeueJob(w *autoscaling.HookWait, id autoscaling.InstanceID) {
	own := *w.Job
	own.Spec = nil
	own.ID = id
	w.Job = &own
}

// hookJobVersion returns the group and the version in which the job runs, or why it cannot.
func hookJobVersion(r fsm.Reader, platform assess.Platform, i *autoscaling.Instance, job *autoscaling.WaitJob,
) (*autoscaling.Group, *autoscaling.ConfigurationVersion, note.Note) {
	g := r.Group(i.Group)
	v := r.ConfigurationVersion(i.Configuration, i.Version)
	if job.Group != g.ID {
		g = r.GroupByID(g.Namespace, job.Group)
		if g == nil || g.State == autoscaling.GroupDeleting {
			return nil, nil, note.JobGroupMissing(job.Group)
		}
		v = nil
	}
	v = cmp.Or(v, assess.ConfigurationOf(r, g))
	switch {
	case v == nil:
		return nil, nil, note.NoConfiguration(g.ID)
	case job.InInstance && job.Limited && i.Origin == autoscaling.OriginAttached: // it may have another group's secrets
		return nil, nil, note.HookJobNotAllowed()
	case job.InInstance && !platform.RunsJobsInInstances(i.Provider):
		return nil, nil, note.InInstanceUnsupported(i.Provider)
	case !platform.RunsJobs(v.Template.Provider):
		return nil, nil, note.JobsUnsupported(v.Template.Provider)
	}
	return g, v, ""
}

// cancelWaitJob ends the job of a wait that has ended. w is the caller's own copy.
func cancelWaitJob(tx *fsm.Tx, w *autoscaling.HookWait) {
	if w.Job == nil {
		return
	}
	dequeueJob(w, w.Job.ID)
	if j := assess.JobOfWait(tx.Reader, w); j != nil && j.Job.Result == "" {
		EndJob(tx, j, autoscaling.JobCancelled, note.HookEnded(w.Hook, assess.DescribeEndedWait(w), ""))
	}
}

// doubtHookJobs keeps the queued jobs of a restored group from starting. They may have run since the state was saved.
func doubtHookJobs(tx *fsm.Tx, group autoscaling.UID) {
	for i := range tx.Instances(group) {
		if assess.NextJobWait(i) < 0 {
			continue
		}
		c := *i
		cloneWaits(&c)
		for n, w := range c.Waits {
			if w.Job != nil {
				dequeueJob(&c.Waits[n], w.Job.ID)
			}
		}
		PutInstance(tx, &c)
	}
}
