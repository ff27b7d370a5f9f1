package autoscaling

import (
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling/note"
)

// Bounds of the jobs of hooks.
const (
	MaxHookJobs = 10 // of a group at a time
	// MaxHookJobBytes bounds a job's command and environment, of which each waiting instance has a copy.
	MaxHookJobBytes = 4 << 10
)

// HookCause is why an instance is launched or removed.
type HookCause string

// The causes. CauseScaleOut is only that of a launch, and CauseBackup that of a stop and the start after it.
const (
	CauseScaleOut  HookCause = "SCALE_OUT"
	CauseScaleIn   HookCause = "SCALE_IN"
	CauseUnhealthy HookCause = "UNHEALTHY"
	CauseDeploy    HookCause = "DEPLOY"
	CauseFinished  HookCause = "FINISHED"
	CauseOther     HookCause = "OTHER"
	CauseBackup    HookCause = "BACKUP"
)

// FormerJob is what a launch hook ran for a configuration up to a version. A rollback launches such a version, which may
// lack the program of the present job.
type FormerJob struct {
	Configuration UID      `cbor:"1,keyasint,omitempty"`
	LastVersion   int32    `cbor:"2,keyasint,omitempty"`
	Job           *JobSpec `cbor:"3,keyasint,omitempty"`
	JobGroup      string   `cbor:"4,keyasint,omitempty"`
	// ByProgram is set if a program completes the hook for these versions. Without that and a job, they pass.
	ByProgram bool `cbor:"5,keyasint,omitempty"`
	// IsSingle limits it to LastVersion, which was in use when the job changed for an earlier version. These come first.
	IsSingle bool `cbor:"6,keyasint,omitempty"`
}

// HookFailure is a job of a hook that did not succeed.
type HookFailure struct {
	Instance InstanceID `cbor:"1,keyasint,omitempty"`
	JobGroup string     `cbor:"2,keyasint,omitempty"`
	Job      InstanceID `cbor:"3,keyasint,omitempty"` // empty if none was recorded
	Reason   note.Note  `cbor:"4,keyasint,omitempty"`
	Time     Time       `cbor:"5,keyasint,omitempty" time:"history"`
}

// WaitJob is the job of a wait. The entry that records the job replaces Spec by ID, so a wait starts at most one.
type WaitJob struct {
	Spec  *JobSpec   `cbor:"1,keyasint,omitempty"`
	ID    InstanceID `cbor:"2,keyasint,omitempty"`
	Group string     `cbor:"3,keyasint,omitempty"` // the id of the group in which it runs
	// InInstance is that of Spec, and stays.
	InInstance bool      `cbor:"4,keyasint,omitempty"`
	Cause      HookCause `cbor:"5,keyasint,omitempty"`
	Limited    bool      `cbor:"6,keyasint,omitempty"` // that of the hook
}

// HookRun binds a job to the instance that waits for it.
type HookRun struct {
	Group      UID        `cbor:"1,keyasint,omitempty"` // of the hook and the instance
	Hook       string     `cbor:"2,keyasint,omitempty"`
	Instance   InstanceID `cbor:"3,keyasint,omitempty"`
	Address    string     `cbor:"4,keyasint,omitempty"`
	Transition Transition `cbor:"5,keyasint,omitempty"`
	Cause      HookCause  `cbor:"6,keyasint,omitempty"`
	// PlaceBy is when the job has waited for its hook's heartbeat_timeout.
	PlaceBy Time `cbor:"7,keyasint,omitempty" time:"deadline"`
	// HasEnded is set if the instance's machine was known to have ended when the job was recorded.
	HasEnded bool `cbor:"8,keyasint,omitempty"`
}

// FormerIndex returns the index of the former job that a version has; -1: it has the present one.
func FormerIndex(former []FormerJob, configuration UID, version int32) int {
	return slices.IndexFunc(former, func(f FormerJob) bool {
		isInRange := version < f.LastVersion && !f.IsSingle
		hasVersion := version == f.LastVersion || isInRange
		return f.Configuration == configuration && hasVersion
	})
}

// JobFor returns what the hook runs for an instance of the version, which may be nil, and its job group.
func (h *LifecycleHook) JobFor(configuration UID, version int32) (*JobSpec, string) {
	if n := FormerIndex(h.Former, configuration, version); n >= 0 {
		return h.Former[n].Job, h.Former[n].JobGroup
	}
	return h.Job, h.JobGroup
}

// KeepsUnhealthy reports whether the hook keeps an unhealthy instance for a person, since no program is told of it.
func (h *LifecycleHook) KeepsUnhealthy() bool {
	return h.Job == nil && h.NotificationTarget == "" && slices.Contains(h.Causes, CauseUnhealthy)
}

// Timeouts returns how long the wait lasts without a heartbeat, and with heartbeats. A job needs none.
func (w *HookWait) Timeouts() (next, last time.Duration) {
	if w.Job != nil {
		return maxWait, maxWait
	}
	return w.HeartbeatTimeout, MaxHookWait(w.HeartbeatTimeout)
}

func checkHookCauses(h *LifecycleHook) error {
	if len(h.Causes) > 0 && h.Transition != TransitionTerminating {
		return FieldErrorf("causes", "is only for the transition TERMINATING")
	}
	for n, cause := range h.Causes {
		if err := checkOneOf(entry("causes", n), cause, CauseScaleIn, CauseUnhealthy, CauseDeploy, CauseFinished, CauseOther); err != nil {
			return err
		}
	}
	return checkUnique("causes", h.Causes, func(cause HookCause) HookCause { return cause })
}

func checkHookJob(h *LifecycleHook) error {
	s := h.Job
	switch {
	case s == nil && h.JobGroup != "":
		return FieldErrorf("job_group", "needs a job with a command")
	case s == nil:
		return nil
	case s.InInstance && h.JobGroup != "":
		return FieldErrorf("job_group", "must not be set together with job.in_instance")
	case s.size() > MaxHookJobBytes:
		return FieldErrorf("job", "must have at most %d bytes of command and environment, not %d: put the script into a file",
			MaxHookJobBytes, s.size())
	case s.WorkingDir != "" && !strings.HasPrefix(s.WorkingDir, "/"):
		return FieldErrorf("job.working_dir", "must be an absolute path")
	}
	if err := first(checkEnv(s.Env), checkSecretEnv(&Template{Env: s.Env, SecretEnv: s.SecretEnv})); err != nil {
		return Within("job", err)
	}
	if !s.InInstance {
		if err := checkNoExecField("job.", s); err != nil {
			return err
		}
	}
	return first(
		checkRange("job.timeout", s.Timeout, 0, maxWait),
		checkNoPreDeployField("job.", s),
		checkJobCommand("job.", s),
		checkLength("job.user", s.User, 0, 255),
		checkLength("job.working_dir", s.WorkingDir, 0, 1024),
	)
}

func (s *JobSpec) size() int {
	size := len(strings.Join(s.Command, " "))
	for _, variables := range []map[string]string{s.Env, s.SecretEnv} {
		for name, value := range variables {
			size += len(name) + len(value)
		}
	}
	return size
}

// checkNoExecField refuses the settings that a machine takes from its configuration.
func checkNoExecField(prefix string, s *JobSpec) error {
	var field string
	switch {
	case s.User != "":
		field = "user"
	case s.WorkingDir != "":
		field = "working_dir"
	case len(s.Env) > 0:
		field = "env"
	case len(s.SecretEnv) > 0:
		field = "secret_env"
	default:
		return nil
	}
	return FieldErrorf(prefix+field, "is only for a lifecycle hook's job with in_instance: set it in the configuration")
}
