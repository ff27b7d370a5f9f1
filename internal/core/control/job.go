package control

import (
	"cmp"
	"reflect"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// maxJobMachines bounds a group's jobs whose machines are not removed yet, in case removals hang.
const maxJobMachines = 5 * autoscaling.MaxUnfinishedJobs

// RunJobRequest asks to run a command in a new machine of the version that a group launches, or in an instance.
type RunJobRequest struct {
	Caller
	Group GroupName
	Spec  autoscaling.JobSpec
}

// JobRequest is a request about a job.
type JobRequest struct {
	Caller
	Name ChildName
}

// FindJob looks a job up, with its group, which may be deleted.
func FindJob(r fsm.Reader, name ChildName) (*autoscaling.Group, *autoscaling.Instance, error) {
	id := autoscaling.InstanceID(name.ID)
	if g, j := findInstanceRecord(r, name, id); j != nil && id.IsJob() {
		return g, j, nil
	}
	return nil, nil, notFound(autoscaling.JobResource(name.Namespace, name.Group, id))
}

// RunJob records a job.
func (o Operations) RunJob(tx *fsm.Tx, req RunJobRequest) (*autoscaling.Instance, error) {
	g, err := changeableGroup(tx, req.Group)
	if err != nil {
		return nil, err
	}
	if err := checkNoHostGroup(g, "jobs", "run them in a group on its hosts"); err != nil {
		return nil, err
	}
	if err := cmp.Or(autoscaling.ValidateJob("", &req.Spec), o.checkJobsAllowed(tx, g)); err != nil {
		return nil, err
	}
	id, err := o.startJob(tx, g, autoscaling.Job{Spec: req.Spec, Caller: req.Principal})
	return tx.Instance(g.UID, id), err
}

// CancelJob ends a job, and has its machine stopped. Repeating it changes nothing.
func (o Operations) CancelJob(tx *fsm.Tx, req JobRequest) (*autoscaling.Instance, error) {
	_, j, err := FindJob(tx.Reader, req.Name)
	switch {
	case err != nil:
		return nil, err
	case assess.IsStaying(j):
		lifecycle.EndJob(tx, j, autoscaling.JobCancelled, note.JobCancelledBy(req.name()))
	case j.Job.Result != autoscaling.JobCancelled:
		return nil, autoscaling.Errorf(autoscaling.WrongState, "job %s has ended: it is %s", j.ID, j.Job.Result)
	}
	return tx.Instance(j.Group, j.ID), nil
}

// checkJobsAllowed returns an error unless the caller may choose a command for the group, and its provider runs it.
func (o Operations) checkJobsAllowed(tx *fsm.Tx, g *autoscaling.Group) error {
	provider := assess.ProviderOf(tx.Reader, g)
	return cmp.Or(o.Ownership.CheckJob(tx, g, provider), o.checkRunsJobs(provider))
}

func (o Operations) checkRunsJobs(provider string) error {
	if provider == "" || o.Platform.RunsJobs(provider) {
		return nil
	}
	return autoscaling.Refusal(autoscaling.WrongState, note.JobsUnsupported(provider))
}

func (o Operations) startJob(tx *fsm.Tx, g *autoscaling.Group, job autoscaling.Job) (autoscaling.InstanceID, error) {
	if job.Spec.InInstance {
		return o.startJobInInstance(tx, g, job)
	}
	v, problem := o.usableVersion(tx.Reader, g, assess.ResolveConfiguration)
	if problem != nil {
		return "", problem
	}
	if err := cmp.Or(o.checkRunsJobs(v.Template.Provider), checkJobCanStart(tx, g, v)); err != nil {
		return "", err
	}
	return lifecycle.StartJob(tx, g, v, job), nil
}

func checkJobCanStart(tx *fsm.Tx, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) error {
	r := tx.Reader
	counts, barrier, hold := r.Counts(g.UID), admission.PreDeployBarrier(r, g), admission.DescribeLaunchHold(g)
	switch {
	case hold != "":
		return autoscaling.Refusal(autoscaling.WrongState, hold)
	case instanceExcludesJobs(r, g):
		return autoscaling.Errorf(autoscaling.WrongState,
			"group %s is exclusive and has an instance: run the command in it, with `inInstance: true` in a task's job, "+
				"`asctl job run --in-instance` or `asctl instance exec`", g.ID)
	case g.Exclusive && !storage.RunsJobsBeside(r, g) && len(unfinishedJobs(r, g)) > 0:
		return autoscaling.Refusal(autoscaling.WrongState, note.JobsUnfinished(g.ID, unfinishedJobs(r, g)[0].ID))
	case barrier != nil:
		return autoscaling.Refusal(autoscaling.WrongState, barrier.Why)
	case counts.Jobs > 0, len(admission.JobStart(r, *g, v, nil, tx.Now()).WarmToPreempt(1)) > 0:
		return checkJobLimit(r, g) // it can wait for their share of the quota
	}
	return checkQuota(r, g.Namespace, autoscaling.QuotaInstances)
}

// instanceExcludesJobs reports whether an exclusive group has an instance, or is about to, beside which no job may run.
func instanceExcludesJobs(r fsm.Reader, g *autoscaling.Group) bool {
	if !g.Exclusive || storage.RunsJobsBeside(r, g) {
		return false
	}
	counts := r.Counts(g.UID)
	return counts.Live+counts.ToLaunch > storage.CountFailedOver(r, g)
}

func checkJobLimit(r fsm.Reader, g *autoscaling.Group) error {
	requested := slices.DeleteFunc(unfinishedJobs(r, g), func(j *autoscaling.Instance) bool { return j.Job.Hook != nil })
	if len(requested) >= autoscaling.MaxUnfinishedJobs || r.Counts(g.UID).Jobs >= maxJobMachines {
		return autoscaling.Errorf(autoscaling.LimitExceeded,
			"limit reached: group %s may have %d unfinished jobs", g.ID, autoscaling.MaxUnfinishedJobs)
	}
	return nil
}

// unfinishedJobs omits a backup, for which no request is refused.
func unfinishedJobs(r fsm.Reader, g *autoscaling.Group) []*autoscaling.Instance {
	return slices.DeleteFunc(slices.Collect(r.Jobs(g.UID)), func(j *autoscaling.Instance) bool {
		return !assess.IsStaying(j) || j.IsBackup()
	})
}

// runTaskJob starts the job of a scheduled task, unless its previous one is under way. t is the caller's own copy.
func (o Operations) runTaskJob(tx *fsm.Tx, g *autoscaling.Group, t *autoscaling.ScheduledTask, run autoscaling.Time) {
	last := autoscaling.LastRun{Time: run, Outcome: autoscaling.RunRefused}
	if previous := tx.Instance(g.UID, t.LastJob); previous != nil && previous.JobIsUnderWay() {
		last.Reason = note.JobStillRuns(previous.ID)
		if previous.Job.Instance != "" && previous.Job.Result != "" { // no timeout ends this wait
			last.Reason = note.JobOutlives(previous.ID, previous.Job.Instance)
			t.JobFailure = last.Reason
		}
	} else if id, err := o.startJob(tx, g, o.jobOfTask(tx.Reader, g, t)); err != nil {
		last.Reason = note.Text(err.Error())
		t.JobFailure = last.Reason
	} else {
		t.LastJob, last.Outcome = id, autoscaling.RunRun
	}
	recordRun(tx, g, t, last)
}

// jobOfTask returns the task's next job. It runs in the instance if that excludes a machine of its own.
func (o Operations) jobOfTask(r fsm.Reader, g *autoscaling.Group, t *autoscaling.ScheduledTask) autoscaling.Job {
	inside := *t.Job
	inside.InInstance = true
	if instanceExcludesJobs(r, g) && o.checkInInstanceAllowed(r, g, &inside) == nil {
		return autoscaling.Job{Spec: inside, Task: t.ID}
	}
	return autoscaling.Job{Spec: *t.Job, Task: t.ID}
}

// checkTaskJob checks the job of a task, and keeps what the task knows of earlier ones. was may be nil.
func (o Operations) checkTaskJob(tx *fsm.Tx, g *autoscaling.Group, t, was *autoscaling.ScheduledTask) error {
	t.LastJob, t.JobFailure = "", ""
	if t.Job == nil {
		return nil
	}
	if was != nil {
		t.LastJob, t.JobFailure = was.LastJob, was.JobFailure
		if reflect.DeepEqual(t.Job, was.Job) && !timesChanged(t, was) {
			return nil
		}
	}
	return cmp.Or(o.checkJobsAllowed(tx, g), o.checkInInstanceAllowed(tx.Reader, g, t.Job))
}
