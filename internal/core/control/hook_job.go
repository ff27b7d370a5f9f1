package control

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"reflect"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// checkHookJob checks the job of a hook if it, or when it runs, changes. h is the caller's own copy. was may be nil.
func (o Operations) checkHookJob(tx *fsm.Tx, g *autoscaling.Group, h, was *autoscaling.LifecycleHook) error {
	was = cmp.Or(was, retiredHook(tx.Reader, g.UID, h.ID), &autoscaling.LifecycleHook{})
	h.NextVersion = h.NextVersion && hasLaunchJob(h)
	isSameJob := reflect.DeepEqual(h.Job, was.Job) && h.JobGroup == was.JobGroup && h.Transition == was.Transition
	if isSameJob && h.NextVersion == was.NextVersion && slices.Equal(h.Causes, was.Causes) {
		return nil
	}
	h.Failure = nil
	if !isSameJob {
		h.Limited = h.Job != nil && tx.LimitedToGroups
	}
	h.Former = formerJobs(tx.Reader, g, h, was)
	if h.Job == nil {
		forgetFailuresOf(tx, g, was)
		return nil
	}
	runner, err := o.jobGroupOf(tx, g, h)
	if err != nil {
		return err
	}
	if err := cmp.Or(o.checkHookRights(tx, runner), o.checkRunsHookJob(tx.Reader, runner, h)); err != nil {
		return err
	}
	before := &autoscaling.ConfigurationVersion{}
	if was.Job != nil {
		before.Template.SecretEnv = was.Job.SecretEnv
	}
	if err := checkSecrets(tx, g.Namespace, &autoscaling.Template{SecretEnv: h.Job.SecretEnv}, before); err != nil {
		return autoscaling.Within("job", err)
	}
	forgetFailuresOf(tx, g, was)
	return nil
}

// forgetFailuresOf lets a group launch at once when a job changes or goes that may have failed its launches.
func forgetFailuresOf(tx *fsm.Tx, g *autoscaling.Group, was *autoscaling.LifecycleHook) {
	ranForLaunches := hasLaunchJob(was) || was.Retired
	if ranForLaunches && assess.HasFailures(tx.Reader, g) {
		mended := *g
		lifecycle.ResetLaunchFailures(tx, &mended)
		lifecycle.PutGroup(tx, &mended)
	}
}

// jobGroupOf returns the group in which the hook's jobs run. A caller does not learn of groups outside its grant.
func (o Operations) jobGroupOf(tx *fsm.Tx, g *autoscaling.Group, h *autoscaling.LifecycleHook) (*autoscaling.Group, error) {
	id := cmp.Or(h.JobGroup, g.ID)
	if runner := tx.GroupByID(g.Namespace, id); runner != nil && runner.State != autoscaling.GroupDeleting {
		return runner, nil
	}
	if err := o.Ownership.CheckJob(tx, &autoscaling.Group{Meta: autoscaling.Meta{Namespace: g.Namespace, ID: id}}, ""); err != nil {
		return nil, err
	}
	return nil, assess.MissingDependency("job_group", note.JobGroupMissing(id))
}

// checkHookRights refuses a caller that may not change each configuration with which the group may run a job.
func (o Operations) checkHookRights(tx *fsm.Tx, runner *autoscaling.Group) error {
	named, _ := assess.NamedVersion(tx.Reader, runner)
	if named == nil {
		return o.Ownership.CheckJob(tx, runner, "")
	}
	for _, v := range versionsInUse(tx.Reader, runner, named) {
		user := *runner
		user.Configuration.ID = tx.Configuration(v.Configuration).ID
		user.BorrowsConfiguration = user.BorrowsConfiguration || v.Configuration != named.Configuration
		if err := o.Ownership.CheckJob(tx, &user, v.Template.Provider); err != nil {
			return err
		}
	}
	return nil
}

// checkRunsHookJob returns an error unless the group, with the version that it names, can run the hook's job.
func (o Operations) checkRunsHookJob(r fsm.Reader, runner *autoscaling.Group, h *autoscaling.LifecycleHook) error {
	isOwn := h.Group == runner.UID
	why := ""
	switch v, _ := assess.NamedVersion(r, runner); {
	case v == nil && !isOwn:
		why = note.NoConfiguration(runner.ID).String()
	case v == nil:
	case h.Job.InInstance && !o.Platform.RunsJobsInInstances(v.Template.Provider):
		why = note.InInstanceUnsupported(v.Template.Provider).String()
	case !o.Platform.RunsJobs(v.Template.Provider):
		why = note.JobsUnsupported(v.Template.Provider).String()
	case runner.HostGroup != nil:
		why = "group " + runner.ID + " is a host group"
	case h.Job.InInstance, !runner.Exclusive:
	case isOwn:
		why = "group " + runner.ID + " is exclusive, and runs only a job with `inInstance: true` beside its instance"
	case instanceExcludesJobs(r, runner):
		why = "group " + runner.ID + " is exclusive, and has an instance"
	}
	if why == "" {
		return nil
	}
	err := autoscaling.Errorf(autoscaling.WrongState,
		"the job of hook %s cannot run: %s; `jobGroup` can name a group of containers or processes, also of size 0", h.ID, why)
	err.Metadata = map[string]string{"hook": h.ID}
	return err
}

// checkKeepsHookJobs checks the jobs that hooks run in a group which gets another configuration or becomes exclusive.
func (o Operations) checkKeepsHookJobs(tx *fsm.Tx, g *autoscaling.Group, old *autoscaling.GroupSpec) error {
	moves := g.Configuration.ID != old.Configuration.ID
	isUnaffected := !moves && g.Exclusive == old.Exclusive
	if isNew := g.UID == ""; isNew || isUnaffected {
		return nil
	}
	for h := range hooksRunningIn(tx.Reader, g) {
		if err := o.checkHookRights(tx, g); moves && err != nil {
			return err
		}
		if err := o.checkRunsHookJob(tx.Reader, g, h); err != nil {
			return err
		}
	}
	return nil
}

// checkHookJobsOfUsers checks the jobs that hooks run in the groups of a configuration whose latest or default version has got
// another provider.
func (o Operations) checkHookJobsOfUsers(r fsm.Reader, c, was *autoscaling.Configuration) error {
	providerOf := func(version int32) string {
		return cmp.Or(r.ConfigurationVersion(c.UID, version), &autoscaling.ConfigurationVersion{}).Template.Provider
	}
	if providerOf(c.Latest) == providerOf(was.Latest) && providerOf(c.Default) == providerOf(was.Default) {
		return nil
	}
	for g := range r.GroupsUsing(c.UID) {
		for h := range hooksRunningIn(r, g) {
			if err := o.checkRunsHookJob(r, g, h); err != nil {
				return err
			}
		}
	}
	return nil
}

// hooksRunningIn returns the hooks of all groups whose jobs run in the given one.
func hooksRunningIn(r fsm.Reader, runner *autoscaling.Group) iter.Seq[*autoscaling.LifecycleHook] {
	return func(yield func(*autoscaling.LifecycleHook) bool) {
		for g := range r.Groups(runner.Namespace) {
			for h := range r.LifecycleHooks(g.UID) {
				if h.Job != nil && cmp.Or(h.JobGroup, g.ID) == runner.ID && !yield(h) {
					return
				}
			}
		}
	}
}

// refuseJobGroupDeletion keeps a group in which another group, even one that is being deleted, has to run jobs.
func refuseJobGroupDeletion(r fsm.Reader, g *autoscaling.Group) *refusal {
	for h := range hooksRunningIn(r, g) {
		if h.Group != g.UID {
			return refuse(autoscaling.InUse, note.JobGroupInUse(r.Group(h.Group).ID, h.ID, g.ID))
		}
	}
	for user := range r.Groups(g.Namespace) {
		for a := range assess.PendingActions(r, user.UID) { // a wait outlasts its hook
			if user.UID != g.UID && a.Job != nil && a.Job.Group == g.ID {
				why := fmt.Sprintf("instance %s/%s still waits for the job of hook %s, which runs in group %s", user.ID, a.Instance, a.Hook, g.ID)
				return refuse(autoscaling.InUse, note.Text(why))
			}
		}
	}
	return nil
}

// secretsOfHooks returns the ids of the secrets that the group's hooks give to their jobs for the version.
func secretsOfHooks(r fsm.Reader, g *autoscaling.Group, configuration autoscaling.UID, version int32) (ids []string) {
	for h := range r.HooksWithRetired(g.UID) {
		if job, _ := h.JobFor(configuration, version); job != nil {
			ids = slices.AppendSeq(ids, maps.Values(job.SecretEnv))
		}
	}
	return ids
}

// secretsOfWaits returns the ids of the secrets of the jobs that have yet to start for the group's waiting instances. Their
// hooks may have changed since.
func secretsOfWaits(r fsm.Reader, g *autoscaling.Group) (ids []string) {
	for a := range assess.PendingActions(r, g.UID) {
		if j := assess.JobOfWait(r, &a.HookWait); j != nil && j.JobState() == autoscaling.JobPending {
			ids = slices.AppendSeq(ids, maps.Values(j.Job.Spec.SecretEnv))
		} else if a.Job != nil && a.Job.Spec != nil {
			ids = slices.AppendSeq(ids, maps.Values(a.Job.Spec.SecretEnv))
		}
	}
	return ids
}
