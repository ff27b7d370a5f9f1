package autoscaling

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling/note"
)

// Bounds and defaults of jobs.
const (
	MaxUnfinishedJobs = 20 // of a group
	DefaultJobTimeout = time.Hour
	MaxJobTimeout     = 7 * 24 * time.Hour
	maxCommandBytes   = 32 << 10
)

// JobSpec is a command that runs to its end in a new machine of a group's configuration, or in an instance.
type JobSpec struct {
	Command []string `cbor:"1,keyasint,omitempty" text:"verbatim"`
	// Timeout counts from the start of the command. 0 is DefaultJobTimeout.
	Timeout time.Duration `cbor:"2,keyasint,omitempty"`
	// InInstance runs the command in an instance that is in service.
	InInstance bool `cbor:"3,keyasint,omitempty"`
	// OwnCommand runs what an instance of the version would run. Command is then empty.
	OwnCommand bool `cbor:"4,keyasint,omitempty"`
	// EachChange runs a preDeploy job also for a version that has passed it before.
	EachChange bool `cbor:"5,keyasint,omitempty"`
	// The other fields are for a hook's job in an instance. SecretEnv has the ids of secrets, by variable.
	User       string            `cbor:"6,keyasint,omitempty"`
	WorkingDir string            `cbor:"7,keyasint,omitempty"`
	Env        map[string]string `cbor:"8,keyasint,omitempty" text:"verbatim"`
	SecretEnv  map[string]string `cbor:"9,keyasint,omitempty"`
}

// TimeoutOrDefault returns how long the command may run.
func (s *JobSpec) TimeoutOrDefault() time.Duration { return cmp.Or(s.Timeout, DefaultJobTimeout) }

// ValidateJob checks a job, which may be nil. Its fields have the prefix in errors.
func ValidateJob(prefix string, s *JobSpec) error {
	if s == nil {
		return nil
	}
	return first(checkNoPreDeployField(prefix, s), checkNoExecField(prefix, s), checkJobCommand(prefix, s))
}

func checkNoPreDeployField(prefix string, s *JobSpec) error {
	if s.OwnCommand {
		return FieldErrorf(prefix+"own_command", "is only for rollout.pre_deploy: set command instead")
	}
	if s.EachChange {
		return FieldErrorf(prefix+"each_change", "is only for rollout.pre_deploy")
	}
	return nil
}

func checkJobCommand(prefix string, s *JobSpec) error {
	if len(s.Command) == 0 || s.Command[0] == "" {
		return FieldErrorf(prefix+"command", "is required")
	}
	return first(
		checkArguments(prefix+"command", s.Command),
		checkLength(prefix+"command", strings.Join(s.Command, " "), 1, maxCommandBytes),
		checkRange(prefix+"timeout", s.Timeout, 0, MaxJobTimeout),
	)
}

// Job makes an instance record that of a job. The record passes the states of an instance, and is IN_SERVICE while
// the command runs, since RunningSince. The state keeps it apart from the group's instances.
type Job struct {
	Spec JobSpec `cbor:"1,keyasint,omitempty"`
	// A job was started for a deploy, by the scheduled task with this id, or by this caller.
	PreDeploy bool   `cbor:"2,keyasint,omitempty"`
	Task      string `cbor:"3,keyasint,omitempty"`
	Caller    string `cbor:"4,keyasint,omitempty"`
	// Result is empty while the job is unfinished, and never changes afterwards. The machine is removed later.
	Result   JobState  `cbor:"5,keyasint,omitempty"`
	ExitCode *int32    `cbor:"6,keyasint,omitempty"` // nil unless the command has ended by itself
	Reason   note.Note `cbor:"7,keyasint,omitempty"`
	// EntryPoint is what the provider says about the program that got the command as its arguments.
	EntryPoint note.Note `cbor:"8,keyasint,omitempty"`
	// Instance and Host are where a job with Spec.InInstance runs. Its record has no host, because it takes nothing of
	// one, and its MachineID is the provider's id of the command.
	Instance InstanceID `cbor:"9,keyasint,omitempty"`
	Host     string     `cbor:"10,keyasint,omitempty"`
	// Backup is set if the job saves volumes. Host is then theirs.
	Backup *BackupRun `cbor:"11,keyasint,omitempty"`
	// Hook is set if an instance waits for the job.
	Hook *HookRun `cbor:"12,keyasint,omitempty"`
}

// JobState is the state of a job.
//
//	PENDING ─► RUNNING ─► SUCCEEDED      from both: ─► FAILED, CANCELLED, UNKNOWN
type JobState string

// The states of a job.
const (
	JobPending   JobState = "PENDING"
	JobRunning   JobState = "RUNNING"
	JobSucceeded JobState = "SUCCEEDED"
	JobFailed    JobState = "FAILED"
	JobCancelled JobState = "CANCELLED"
	JobUnknown   JobState = "UNKNOWN" // the command may have run, in part or whole
)

const jobPrefix = "j-"

// JobID turns a new instance id into that of a job, whose machine is thus recognized without a record.
func JobID(id InstanceID) InstanceID {
	return InstanceID(jobPrefix + strings.TrimPrefix(string(id), "i-"))
}

// IsJob reports whether the id is that of a job.
func (id InstanceID) IsJob() bool { return strings.HasPrefix(string(id), jobPrefix) }

// JobResource returns the full name of a job.
func JobResource(namespace, group string, id InstanceID) string {
	return GroupResource(namespace, group) + "/jobs/" + string(id)
}

// RunsInInstance reports whether the record is that of a job without a machine of its own.
func (i *Instance) RunsInInstance() bool { return i.Job != nil && i.Job.Spec.InInstance }

// JobState returns the state of a job.
func (i *Instance) JobState() JobState {
	if i.State == InService {
		return cmp.Or(i.Job.Result, JobRunning)
	}
	return cmp.Or(i.Job.Result, JobPending)
}

// JobIsUnderWay reports whether the job's command is still to start, or its machine is not known to have stopped.
// A job that was given up with its host is not.
func (i *Instance) JobIsUnderWay() bool { return !i.State.Final() && !i.Stopped && !i.HostLost }

// ChangeJob gives the record a changed copy of its job.
func (i *Instance) ChangeJob(change func(*Job)) {
	own := *i.Job
	change(&own)
	i.ChangeSpec(func(s *InstanceSpec) { s.Job = &own })
}

// PreDeployStatus is what a group knows of the jobs that ran before its deploys.
type PreDeployStatus struct {
	// Passed has the digests of the versions that need no job any more, the newest last.
	Passed []string `cbor:"1,keyasint,omitempty"`
	// Job is the newest job.
	Job InstanceID `cbor:"2,keyasint,omitempty"`
	// Failure is why the group's deploy has stopped at that job. No other one starts before the next refresh.
	Failure note.Note `cbor:"3,keyasint,omitempty"`
	// Stale is set for a job with EachChange from a restore of the state or of a volume until the next refresh, which runs
	// the job. Another version may have run since the backup.
	Stale bool `cbor:"4,keyasint,omitempty"`
	// Undone are those of Passed whose job ran before a volume of the namespace was restored or emptied. They may launch,
	// and the next refresh to one of them runs its job again.
	Undone []string `cbor:"5,keyasint,omitempty"`
	// JobIsUndone is set if that has happened while Job ran. Its success does not count.
	JobIsUndone bool `cbor:"6,keyasint,omitempty"`
	// Image is that of the newest job that has got a machine. It outlasts the job's record.
	Image *JobImage `cbor:"7,keyasint,omitempty"`
}

// JobImage is the image with which a job has run.
type JobImage struct {
	Content string `cbor:"1,keyasint,omitempty"` // the Digest of the job's version
	Host    string `cbor:"2,keyasint,omitempty"`
	ID      string `cbor:"3,keyasint,omitempty"` // on that host
	Digest  string `cbor:"4,keyasint,omitempty"` // as InstanceSpec.ImageDigest
}

// PreDeploy returns the job that runs before each deploy, or nil.
func (g *GroupSpec) PreDeploy() *JobSpec {
	if g.Rollout == nil {
		return nil
	}
	return g.Rollout.PreDeploy
}

// IsTask reports whether the group runs only during deploys.
func (g *GroupSpec) IsTask() bool {
	return g.Desired == 0 && g.PreDeploy() != nil && g.PreDeploy().OwnCommand
}

// RepeatsPreDeploy reports whether the group has a preDeploy job with EachChange.
func (g *GroupSpec) RepeatsPreDeploy() bool { return g.PreDeploy() != nil && g.PreDeploy().EachChange }

// NeedsPreDeploy reports whether nothing of the version with this digest may start before a job has succeeded.
func (g *Group) NeedsPreDeploy(digest string) bool {
	return g.PreDeploy() != nil && !slices.Contains(g.PreDeploys.Passed, digest)
}

func checkPreDeploy(g *GroupSpec) error {
	job := g.PreDeploy()
	if job == nil {
		return nil
	}
	if !g.RefreshesOnChange() {
		return FieldErrorf("rollout.pre_deploy", "needs rollout.on_change REFRESH")
	}
	if job.InInstance {
		return FieldErrorf("rollout.pre_deploy.in_instance",
			"must not be set: the job runs before the new version has an instance")
	}
	if err := checkNoExecField("rollout.pre_deploy.", job); err != nil {
		return err
	}
	if job.OwnCommand {
		if len(job.Command) > 0 {
			return FieldErrorf("rollout.pre_deploy.command", "must not be set together with own_command")
		}
		return checkRange("rollout.pre_deploy.timeout", job.Timeout, 0, MaxJobTimeout)
	}
	return checkJobCommand("rollout.pre_deploy.", job)
}
