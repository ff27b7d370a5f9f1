package autoscaling

import (
	"time"

	"github.com/asctl/as/internal/autoscaling/note"
)

// Instance is a member of a group, from the recorded intent to launch it until the
// record expires. The scheduler derives its effects from State and Step; a new
// leader needs nothing but the record to continue.
type Instance struct {
	// InstanceSpec is never nil, and other instances share it. Its fields are changed only by ChangeSpec.
	*InstanceSpec `cbor:",inline"`
	// Trouble is nil while nothing is wrong. The instance has a method for each of its fields.
	Trouble *Trouble `cbor:",inline"`

	ID InstanceID `cbor:"1,keyasint,omitempty"`
	// Host is where the machine runs. It is empty if the provider has no hosts.
	Host string `cbor:"56,keyasint,omitempty"`
	// Activity brought the instance in; Leaving takes it out.
	Activity ActivityID `cbor:"12,keyasint,omitempty"`
	Leaving  ActivityID `cbor:"13,keyasint,omitempty"`

	MachineID         string   `cbor:"14,keyasint,omitempty" text:"unique"`
	MachineCreateTime Time     `cbor:"15,keyasint,omitempty" time:"since"`
	Addresses         []string `cbor:"16,keyasint,omitempty" text:"unique"`
	// Published is nil if all ports are reached at the main address.
	Published *Published `cbor:"61,keyasint,omitempty"`

	Balancers   []BalancerAttachment   `cbor:"20,keyasint,omitempty"`
	AccessLists []AccessListAttachment `cbor:"21,keyasint,omitempty"`

	CreateTime Time `cbor:"22,keyasint,omitempty" time:"since"` // of the intent
	StateTime  Time `cbor:"23,keyasint,omitempty" time:"since"` // when State was entered
	// Deadline is when the current step, or the wait in this state, is abandoned.
	// Every state has one that is neither final nor resting.
	Deadline Time `cbor:"24,keyasint,omitempty" time:"deadline"`
	// LaunchDeadline is when the launch as a whole has failed.
	LaunchDeadline Time `cbor:"25,keyasint,omitempty" time:"deadline"`
	// RetryTime is the earliest time for the next attempt of the current step.
	RetryTime Time `cbor:"26,keyasint,omitempty" time:"deadline"`
	// GraceUntil ends the grace period for the health checks of balancers and the
	// probe.
	GraceUntil Time `cbor:"30,keyasint,omitempty" time:"deadline"`
	WarmUntil  Time `cbor:"31,keyasint,omitempty" time:"deadline"`
	// StatusReason explains the current state in a sentence.
	StatusReason note.Note `cbor:"32,keyasint,omitempty"`
	Timeline     Timeline  `cbor:"39,keyasint,omitempty"`
	EndTime      Time      `cbor:"40,keyasint,omitempty" time:"since"` // when it became final
	Revision     uint64    `cbor:"42,keyasint,omitempty"`
	// Waits are the hooks that hold the instance in this *_WAIT state, or held it
	// in the latest one. All were opened together.
	Waits []HookWait `cbor:"48,keyasint,omitempty"`
	// Moving is the activity that moves an instance into or out of standby.
	Moving ActivityID `cbor:"49,keyasint,omitempty"`
	// LifetimeUntil is when the instance is replaced because of the group's
	// max_instance_lifetime.
	LifetimeUntil Time `cbor:"52,keyasint,omitempty" time:"deadline"`
	// Replaces is the instance that is terminated once this one serves.
	Replaces InstanceID `cbor:"53,keyasint,omitempty"`
	// RunningSince is when the machine was first reported as running, while the
	// instance waits for its min_uptime.
	RunningSince Time `cbor:"55,keyasint,omitempty" time:"since"`
	// ProtectedUntil ends the protection that others set, and SelfProtectedUntil the instance's own.
	ProtectedUntil     Time `cbor:"65,keyasint,omitempty" time:"deadline"`
	SelfProtectedUntil Time `cbor:"66,keyasint,omitempty" time:"deadline"`
	// ProtectionEventsSince is the state of AllowProtectionEvent.
	ProtectionEventsSince Time `cbor:"68,keyasint,omitempty" time:"since"`

	// The fields of less than eight bytes are together: between larger ones, each would take eight.

	State  InstanceState `cbor:"3,keyasint"`
	Step   Step          `cbor:"4,keyasint,omitempty"` // the current sub-step of State
	Health Health        `cbor:"5,keyasint,omitempty"`
	// Check is the result of the platform's own check.
	Check MachineCheck `cbor:"62,keyasint,omitempty"`
	// Attempts counts the attempts of the current step.
	Attempts  int32 `cbor:"27,keyasint,omitempty"`
	Protected bool  `cbor:"17,keyasint,omitempty"`
	Entrusted bool  `cbor:"19,keyasint,omitempty"`
	// OnlySelfProtected is set if only the instance's own protection, or that of its jobs, makes it Protected.
	OnlySelfProtected bool `cbor:"67,keyasint,omitempty"`
	// Served is set once the instance has reached IN_SERVICE.
	Served bool `cbor:"28,keyasint,omitempty"`
	// MachineRunning is the latest report of the provider.
	MachineRunning bool `cbor:"29,keyasint,omitempty"`
	// LoweredDesired is set if the removal of the instance lowered desired.
	LoweredDesired bool `cbor:"38,keyasint,omitempty"`
	// Stopped is set when the provider has confirmed the stop of the machine, or
	// has reported its end.
	Stopped bool `cbor:"43,keyasint,omitempty"`
	// ProbeHealthy is the latest result of the service's own probe. It is valid if
	// ProbeChecked is set.
	ProbeHealthy bool `cbor:"44,keyasint,omitempty"`
	ProbeChecked bool `cbor:"46,keyasint,omitempty"`
	// ProbeRedirected is set if that result was a redirect.
	ProbeRedirected bool `cbor:"75,keyasint,omitempty"`
	// RunHooks makes hooks hold an attached or detached instance too.
	RunHooks bool `cbor:"50,keyasint,omitempty"`
	// Released is set when the machine has lost the cluster's tag and lives on.
	Released bool `cbor:"51,keyasint,omitempty"`
	// HostLost is set while nothing can be found out about the machine and the instance is given
	// up: its host is lost, or has not responded since before the instance served.
	HostLost bool `cbor:"59,keyasint,omitempty"`
	// Adopted is set when an attached machine has the cluster's tag. The MachineID
	// of an attached machine is known from the start.
	Adopted bool `cbor:"54,keyasint,omitempty"`
	// Canary is set until the wait for the canaries of a refresh has ended.
	Canary bool `cbor:"69,keyasint,omitempty"`
	// Warm is set while the instance belongs to the warm pool.
	Warm bool `cbor:"70,keyasint,omitempty"`
}

// HasMachine reports whether the provider has a machine that belongs to the
// instance.
func (i *Instance) HasMachine() bool {
	return i.MachineID != "" && (i.Origin != OriginAttached || i.Adopted)
}

// OnlyReleased reports whether the machine must never be deleted: it was attached
// and not entrusted to the service.
func (i *Instance) OnlyReleased() bool { return i.Origin == OriginAttached && !i.Entrusted }

// Placement is a zone, a machine type and, if the provider has hosts, a host.
type Placement struct {
	Zone         string `cbor:"1,keyasint,omitempty"`
	InstanceType string `cbor:"2,keyasint,omitempty"`
	Host         string `cbor:"3,keyasint,omitempty"`
}

// Origin is the source of an instance's machine.
type Origin string

const (
	OriginCreated  Origin = "CREATED"
	OriginAttached Origin = "ATTACHED"
)

// Health of an instance.
type Health uint8

const (
	HealthInitializing Health = iota // in its grace period, or not yet in service
	HealthHealthy
	HealthUnhealthy
)

// HealthSource is the check that found an instance unhealthy. It determines what
// can delay the replacement.
type HealthSource string

const (
	SourceProvider HealthSource = "PROVIDER" // the machine does not run: replaced at once
	SourceHost     HealthSource = "HOST"     // the host is lost: replaced at once
	SourceBalancer HealthSource = "BALANCER"
	SourceProbe    HealthSource = "PROBE"
	SourceReport   HealthSource = "REPORT" // SetInstanceHealth: replaced at once
	// SourceMachineCheck is the platform's own check.
	SourceMachineCheck HealthSource = "MACHINE_CHECK"
)

// IsFallible reports whether the source can be wrong about many instances at once.
func (s HealthSource) IsFallible() bool {
	return s == SourceBalancer || s == SourceProbe || s == SourceMachineCheck
}

// AttachmentState is the progress of an instance into or out of a balancer's pool
// or an access list.
type AttachmentState uint8

const (
	AttachmentPending  AttachmentState = iota // not to be added yet
	AttachmentAdding                          // requested, not confirmed by the provider
	AttachmentActive                          // confirmed
	AttachmentDraining                        // balancers: no new traffic, open requests finish
	AttachmentRemoving                        // removal requested, not confirmed by the provider
	AttachmentRemoved                         // removal confirmed, or never added
)

// BalancerAttachment is an instance's membership of a pool, with the settings at
// its launch.
type BalancerAttachment struct {
	Provider     string          `cbor:"1,keyasint,omitempty"`
	Pool         string          `cbor:"2,keyasint,omitempty"`
	Port         int32           `cbor:"3,keyasint,omitempty"`
	Weight       int32           `cbor:"4,keyasint,omitempty"`
	DrainTimeout time.Duration   `cbor:"5,keyasint,omitempty"`
	State        AttachmentState `cbor:"6,keyasint,omitempty"`
	Healthy      bool            `cbor:"7,keyasint,omitempty"` // the balancer's latest result
	Checked      bool            `cbor:"8,keyasint,omitempty"` // the balancer has returned a result
	// Redirected is set if that result was a redirect.
	Redirected bool `cbor:"9,keyasint,omitempty"`
}

// AccessListAttachment is an instance's entry in an access list, with the settings
// at its launch.
type AccessListAttachment struct {
	Provider string          `cbor:"1,keyasint,omitempty"`
	List     string          `cbor:"2,keyasint,omitempty"`
	State    AttachmentState `cbor:"3,keyasint,omitempty"`
}
