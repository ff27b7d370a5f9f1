package autoscaling

import "time"

// Transition is the point at which a lifecycle hook holds an instance.
type Transition string

const (
	TransitionLaunching   Transition = "LAUNCHING"   // after PENDING, before the load balancers
	TransitionTerminating Transition = "TERMINATING" // after the load balancers, before the machine stops
)

// HookResult is the decision about an instance that a hook holds: from the hook's
// program or, if none arrives in time, the hook's default.
type HookResult string

const (
	ResultContinue HookResult = "CONTINUE"
	ResultAbandon  HookResult = "ABANDON"
	ResultRollback HookResult = "ROLLBACK" // terminating only: return to service
)

// LifecycleHook holds instances of its group that are launching or terminating,
// until a program completes the hook or a deadline passes.
type LifecycleHook struct {
	Meta
	Group            UID           `cbor:"10,keyasint,omitempty"`
	Transition       Transition    `cbor:"11,keyasint,omitempty"`
	HeartbeatTimeout time.Duration `cbor:"12,keyasint,omitempty"`
	DefaultResult    HookResult    `cbor:"13,keyasint,omitempty"` // CONTINUE or ABANDON
	// NotificationTarget is the id of a target that receives the notices. If it is
	// empty, only the notifications of the group receive them.
	NotificationTarget string `cbor:"14,keyasint,omitempty"`
	Metadata           string `cbor:"15,keyasint,omitempty" text:"verbatim"` // copied into the notice
	// Job decides the result, in place of a program. JobGroup is the id of the group that runs it; empty: the hook's own.
	Job      *JobSpec `cbor:"16,keyasint,omitempty"`
	JobGroup string   `cbor:"17,keyasint,omitempty"`
	// Causes limits a terminating hook to some removals; empty: all.
	Causes []HookCause `cbor:"18,keyasint,omitempty"`
	// NextVersion is set while a launch job waits for its group to name another version.
	NextVersion bool `cbor:"19,keyasint,omitempty"`
	// OptionalInRepair lets an exclusive group launch a version that has served before, although the job fails.
	OptionalInRepair bool `cbor:"20,keyasint,omitempty"`

	// Former has the launch jobs of earlier versions, the oldest first.
	Former []FormerJob `cbor:"30,keyasint,omitempty"`
	// Failure is the last job that did not succeed.
	Failure *HookFailure `cbor:"31,keyasint,omitempty"`
	// Kept is the last instance that the hook has kept for inspection.
	Kept InstanceID `cbor:"32,keyasint,omitempty"`
	// Limited is set if a caller whose grant is limited to groups has set the job.
	Limited bool `cbor:"33,keyasint,omitempty"`
	// Retired is set on what is left of a deleted hook: its former jobs, for a rollback.
	Retired bool `cbor:"34,keyasint,omitempty"`
}

// Bounds of a hook.
const (
	MinHeartbeatTimeout     = 30 * time.Second
	MaxHeartbeatTimeout     = 86400 * time.Second
	DefaultHeartbeatTimeout = 3600 * time.Second
	MaxHookMetadata         = 1024 // bytes
	MaxHooks                = 50   // per group
	maxWait                 = 48 * time.Hour
	maxHeartbeats           = 100
)

// MaxHookWait returns the longest time that a hook can hold an instance, however
// many heartbeats it records.
func MaxHookWait(heartbeatTimeout time.Duration) time.Duration {
	return min(maxWait, maxHeartbeats*heartbeatTimeout)
}

// HookWait is the hold of one hook on one instance. It has a copy of the hook's
// settings, so that changing or deleting the hook does not affect instances that
// it already holds.
type HookWait struct {
	Token            UID           `cbor:"1,keyasint,omitempty"` // see HookToken
	Hook             string        `cbor:"2,keyasint,omitempty"` // the hook's id
	HeartbeatTimeout time.Duration `cbor:"3,keyasint,omitempty"`
	DefaultResult    HookResult    `cbor:"4,keyasint,omitempty"`
	StartTime        Time          `cbor:"5,keyasint,omitempty" time:"since"`
	Deadline         Time          `cbor:"6,keyasint,omitempty" time:"deadline"`
	LastDeadline     Time          `cbor:"7,keyasint,omitempty" time:"deadline"` // no heartbeat goes beyond it
	Result           HookResult    `cbor:"8,keyasint,omitempty"`                 // empty while it waits
	EndTime          Time          `cbor:"9,keyasint,omitempty" time:"since"`
	EndedBy          string        `cbor:"10,keyasint,omitempty"` // "deadline" or another cause, else the principal
	Metadata         string        `cbor:"11,keyasint,omitempty" text:"verbatim"`
	Job              *WaitJob      `cbor:"12,keyasint,omitempty"`
}

// Open reports whether the hook still holds the instance.
func (w *HookWait) Open() bool { return w.Result == "" }
