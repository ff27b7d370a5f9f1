package autoscaling

import (
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling/note"
)

// Activity is an accepted or refused request to change a group's capacity. While
// it runs, the result of each instance is kept on the instance. When it ends, the
// results are copied to Outcomes, at most MaxOutcomes, so that no change rewrites
// a growing record.
type Activity struct {
	ID        ActivityID     `cbor:"1,keyasint,omitempty"`
	Namespace string         `cbor:"2,keyasint,omitempty"`
	GroupID   string         `cbor:"3,keyasint,omitempty"`
	Group     UID            `cbor:"4,keyasint,omitempty"`
	Kind      ActivityKind   `cbor:"5,keyasint,omitempty"`
	Status    ActivityStatus `cbor:"6,keyasint,omitempty"`
	Trigger   Trigger        `cbor:"7,keyasint,omitempty"`
	Cause     note.Note      `cbor:"8,keyasint,omitempty"` // what was decided, and why
	From      int32          `cbor:"9,keyasint"`           // capacity before and after
	To        int32          `cbor:"10,keyasint"`

	Configuration UID             `cbor:"11,keyasint,omitempty"`
	Version       int32           `cbor:"12,keyasint,omitempty"`
	Balancers     []BalancerRef   `cbor:"13,keyasint,omitempty"`
	AccessLists   []AccessListRef `cbor:"14,keyasint,omitempty"`
	Notes         []note.Note     `cbor:"15,keyasint,omitempty"` // e.g. dependencies that were skipped

	// Launches and Removals count the instances that the activity brings in and
	// takes out. The counts below tell how many of them have finished, and how.
	// The activity ends when all have.
	Launches          int32 `cbor:"16,keyasint,omitempty"`
	Removals          int32 `cbor:"17,keyasint,omitempty"`
	LaunchesDone      int32 `cbor:"18,keyasint,omitempty"`
	LaunchesFailed    int32 `cbor:"19,keyasint,omitempty"`
	LaunchesCancelled int32 `cbor:"20,keyasint,omitempty"`
	RemovalsDone      int32 `cbor:"21,keyasint,omitempty"`
	// LastServed is when the last of its instances reached IN_SERVICE or, if
	// leaving, was drained. The cooldown begins then.
	LastServed Time `cbor:"22,keyasint,omitempty" time:"since"`

	Outcomes  []Outcome `cbor:"23,keyasint,omitempty"`
	Reason    Reason    `cbor:"24,keyasint,omitempty"` // of a refusal
	Message   note.Note `cbor:"25,keyasint,omitempty"` // of a refusal or failure
	Repeats   int32     `cbor:"26,keyasint,omitempty"` // equal refusals folded into this one
	LastTime  Time      `cbor:"27,keyasint,omitempty" time:"since"`
	StartTime Time      `cbor:"28,keyasint,omitempty" time:"since"`
	EndTime   Time      `cbor:"29,keyasint,omitempty" time:"since"`
	// CooldownMicros is Cooldown as it is stored, in microseconds.
	CooldownMicros int64  `cbor:"30,keyasint,omitempty"`
	Revision       uint64 `cbor:"32,keyasint,omitempty"`
	// RetryTime is when a repeated request may succeed, if the reason for the
	// refusal is temporary.
	RetryTime Time `cbor:"33,keyasint,omitempty" time:"history"`
	// RemovalsCancelled counts the removals that a hook's ROLLBACK cancelled.
	RemovalsCancelled int32 `cbor:"34,keyasint,omitempty"`
	// Victims lists the instances that the activity removes and why each was
	// chosen; at most MaxVictims.
	Victims []Victim `cbor:"35,keyasint,omitempty"`
	// Violations lists the items of a batch that caused its refusal.
	Violations []Violation `cbor:"36,keyasint,omitempty"`
	// ToLaunch and ToRemove are the capacity that the activity has still to launch and to
	// remove: large changes are written in portions. By ToLower of it, desired was lowered.
	ToLaunch int32 `cbor:"37,keyasint,omitempty"`
	ToRemove int32 `cbor:"38,keyasint,omitempty"`
	ToLower  int32 `cbor:"39,keyasint,omitempty"`
	// Decision is set if continuous rules started the activity.
	Decision *Decision `cbor:"40,keyasint,omitempty"`
	// Resumed lists the instances that the activity took out of the warm pool; at most MaxVictims.
	Resumed []InstanceID `cbor:"50,keyasint,omitempty"`
	// Move is of the kind MoveVolume, whose Message says how far it is.
	Move MoveProgress `cbor:"51,keyasint,omitempty"`
	// Draining counts the instances of Removals that have not left service yet.
	Draining int32 `cbor:"52,keyasint,omitempty"`
}

// Launching returns how many of the activity's instances are on their way into service.
func (a *Activity) Launching() int32 {
	return a.Launches - a.LaunchesDone - a.LaunchesFailed - a.LaunchesCancelled
}

// HasOutcome reports whether the running activity has recorded the result for an instance already.
func (a *Activity) HasOutcome(id InstanceID) bool {
	return slices.ContainsFunc(a.Outcomes, func(o Outcome) bool { return o.Instance == id })
}

// Cooldown returns the length of the cooldown that begins when the activity has
// changed something. 0: none begins.
func (a *Activity) Cooldown() time.Duration {
	return time.Duration(a.CooldownMicros) * time.Microsecond
}

// MaxVictims bounds Activity.Victims.
const MaxVictims = 100

// Victim is an instance that was chosen to leave, with the reason for the choice.
type Victim struct {
	Instance InstanceID `cbor:"1,keyasint,omitempty"`
	Why      note.Note  `cbor:"2,keyasint,omitempty"`
}

// MaxOutcomes bounds Activity.Outcomes; the counts cover the rest.
const MaxOutcomes = 1000

// ActivityKind is what an activity does.
type ActivityKind string

const (
	ScaleOut       ActivityKind = "SCALE_OUT"
	ScaleIn        ActivityKind = "SCALE_IN"
	Replace        ActivityKind = "REPLACE"
	Attach         ActivityKind = "ATTACH"
	Detach         ActivityKind = "DETACH"
	Remove         ActivityKind = "REMOVE"
	EnterStandby   ActivityKind = "ENTER_STANDBY"
	ExitStandby    ActivityKind = "EXIT_STANDBY"
	Rebalance      ActivityKind = "REBALANCE"
	Refresh        ActivityKind = "REFRESH"
	DeleteGroup    ActivityKind = "DELETE_GROUP"
	ChangeWarmPool ActivityKind = "WARM_POOL"
	MoveVolume     ActivityKind = "MOVE_VOLUME"
)

// ActivityStatus is the progress or result of an activity.
type ActivityStatus string

const (
	ActivityInProgress ActivityStatus = "IN_PROGRESS"
	ActivitySuccessful ActivityStatus = "SUCCESSFUL"
	ActivityPartial    ActivityStatus = "PARTIAL"   // some instances failed
	ActivityFailed     ActivityStatus = "FAILED"    // none succeeded
	ActivityRejected   ActivityStatus = "REJECTED"  // refused for Reason
	ActivityCancelled  ActivityStatus = "CANCELLED" // group deleted, or desired lowered meanwhile
)

// Trigger identifies the source of a request.
type Trigger struct {
	Kind      TriggerKind `cbor:"1,keyasint,omitempty"`
	Source    string      `cbor:"2,keyasint,omitempty"` // ARI of the task, alarm or group
	Rule      string      `cbor:"3,keyasint,omitempty"` // ARI of the rule
	Principal string      `cbor:"4,keyasint,omitempty"`
	RequestID string      `cbor:"5,keyasint,omitempty"`
}

// TriggerKind is the kind of source that requested an activity.
type TriggerKind string

const (
	TriggerManual      TriggerKind = "MANUAL"
	TriggerScheduled   TriggerKind = "SCHEDULED"
	TriggerAlarm       TriggerKind = "ALARM"
	TriggerCustom      TriggerKind = "CUSTOM"
	TriggerHealthCheck TriggerKind = "HEALTH_CHECK"
	TriggerSystem      TriggerKind = "SYSTEM"
	TriggerRule        TriggerKind = "RULE"    // a continuous rule
	TriggerTraffic     TriggerKind = "TRAFFIC" // a group sleeps or wakes
)

// Outcome is the result of an activity for one instance.
type Outcome struct {
	Instance  InstanceID    `cbor:"1,keyasint,omitempty"`
	Direction Direction     `cbor:"2,keyasint,omitempty"`
	Status    OutcomeStatus `cbor:"3,keyasint,omitempty"`
	StartTime Time          `cbor:"4,keyasint,omitempty" time:"history"`
	EndTime   Time          `cbor:"5,keyasint,omitempty" time:"history"`
	Error     note.Note     `cbor:"6,keyasint,omitempty"`
	State     InstanceState `cbor:"7,keyasint,omitempty"`
	Cause     note.Note     `cbor:"8,keyasint,omitempty"`
}

// Direction is what an activity does with one instance.
type Direction string

const (
	DirectionLaunch    Direction = "LAUNCH"
	DirectionTerminate Direction = "TERMINATE"
	DirectionAttach    Direction = "ATTACH"
	DirectionDetach    Direction = "DETACH"
)

// OutcomeStatus is the progress of one instance in an activity.
type OutcomeStatus string

const (
	OutcomeInProgress OutcomeStatus = "IN_PROGRESS"
	OutcomeSuccessful OutcomeStatus = "SUCCESSFUL"
	OutcomeFailed     OutcomeStatus = "FAILED"
	OutcomeCancelled  OutcomeStatus = "CANCELLED"
)
