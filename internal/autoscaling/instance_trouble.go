package autoscaling

import (
	"reflect"

	"github.com/asctl/as/internal/autoscaling/note"
)

// Trouble is what has gone wrong with an instance. Most instances have none, and need no memory for it.
type Trouble struct {
	Failure         note.Note    `cbor:"33,keyasint,omitempty"`
	UnhealthyReason note.Note    `cbor:"34,keyasint,omitempty"`
	UnhealthySince  Time         `cbor:"35,keyasint,omitempty" time:"since"`
	UnhealthySource HealthSource `cbor:"36,keyasint,omitempty"`
	MissingSince    Time         `cbor:"37,keyasint,omitempty" time:"since"`
	Tried           []Placement  `cbor:"45,keyasint,omitempty"`
	HealthMessage   note.Note    `cbor:"47,keyasint,omitempty"`
	FailingSince    Time         `cbor:"63,keyasint,omitempty" time:"since"`

	LastWords note.Note `cbor:"126,keyasint,omitempty"`

	MemoryKills *MemoryKills `cbor:"88,keyasint,omitempty"`

	WithdrawTime Time `cbor:"112,keyasint,omitempty" time:"since"`

	Finish    *Finish `cbor:"113,keyasint,omitempty"`
	ForcedOut bool    `cbor:"114,keyasint,omitempty"`

	Unseen  bool `cbor:"115,keyasint,omitempty"`
	Revived bool `cbor:"116,keyasint,omitempty"`

	JobsUntil Time `cbor:"117,keyasint,omitempty" time:"deadline"`

	LateTaskTime Time `cbor:"118,keyasint,omitempty" time:"since"`

	RemovalDeadline *RemovalDeadline `cbor:"119,keyasint,omitempty"`

	MachineRemains bool `cbor:"125,keyasint,omitempty"`

	MachineUnlisted bool `cbor:"127,keyasint,omitempty"`
}

// noTrouble is never written.
var noTrouble Trouble

func (i *Instance) trouble() *Trouble {
	if i.Trouble == nil {
		return &noTrouble
	}
	return i.Trouble
}

// ChangeTrouble gives the instance a changed copy of its trouble, or none if nothing is left of it.
func (i *Instance) ChangeTrouble(change func(*Trouble)) {
	own := *i.trouble()
	change(&own)
	if i.Trouble = &own; reflect.ValueOf(own).IsZero() {
		i.Trouble = nil
	}
}

// SetUnhealthy records why the instance is unhealthy. It does not change Health.
func (i *Instance) SetUnhealthy(source HealthSource, reason note.Note, since Time) {
	i.ChangeTrouble(func(t *Trouble) { t.UnhealthySource, t.UnhealthyReason, t.UnhealthySince = source, reason, since })
}

// ClearUnhealthy removes what SetUnhealthy has recorded.
func (i *Instance) ClearUnhealthy() {
	if i.Trouble != nil {
		i.SetUnhealthy("", "", 0)
	}
}

// Failure returns why the launch failed.
func (i *Instance) Failure() note.Note { return i.trouble().Failure }

// UnhealthyReason returns why Health is UNHEALTHY.
func (i *Instance) UnhealthyReason() note.Note { return i.trouble().UnhealthyReason }

// UnhealthySince returns when Health became UNHEALTHY.
func (i *Instance) UnhealthySince() Time { return i.trouble().UnhealthySince }

// UnhealthySource returns the check that failed.
func (i *Instance) UnhealthySource() HealthSource { return i.trouble().UnhealthySource }

// MissingSince returns when the provider first omitted the machine from its listing.
func (i *Instance) MissingSince() Time { return i.trouble().MissingSince }

// LastWords returns what the console of a cloud machine said about its failed launch, or "".
func (i *Instance) LastWords() note.Note { return i.trouble().LastWords }

// Tried returns the zones and types that had no room for the instance, in order.
func (i *Instance) Tried() []Placement { return i.trouble().Tried }

// HealthMessage returns the latest failure of a balancer's check or the probe.
func (i *Instance) HealthMessage() note.Note { return i.trouble().HealthMessage }

// WithdrawTime returns since when the instance stays only for its task, because a refresh has taken it back; 0: it has not.
func (i *Instance) WithdrawTime() Time { return i.trouble().WithdrawTime }

// Unseen reports whether the launch may end only once the machine is seen running again, or has ended before that.
func (i *Instance) Unseen() bool { return i.trouble().Unseen }

// Revived reports whether others have started the machine again. It is cleared when each check has had a result since.
func (i *Instance) Revived() bool { return i.trouble().Revived }

// MachineRemains reports whether the machine of a Stopped instance still exists, and people may look at it or start it.
func (i *Instance) MachineRemains() bool { return i.trouble().MachineRemains }

// AwaitsListing reports whether the instance's removal waits for a machine that was created, and that the provider has never
// shown. Until then it counts against the group's bound, since the machine may run.
func (i *Instance) AwaitsListing() bool {
	return i.trouble().MachineUnlisted && i.MachineID == "" && !i.IsForcedOut()
}

// JobsUntil returns until when jobs that run in the instance protect it, or Never.
func (i *Instance) JobsUntil() Time { return i.trouble().JobsUntil }

// LateTaskTime returns when the instance last began a protected task after the end of its lifetime, or Never.
func (i *Instance) LateTaskTime() Time { return i.trouble().LateTaskTime }

// FailingSince returns since when FailsCheck holds, if it does; 0: that is not known.
func (i *Instance) FailingSince() Time { return i.trouble().FailingSince }
