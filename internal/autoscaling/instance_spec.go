package autoscaling

import "time"

// InstanceSpec is what an instance is launched as. The instances of a group have few different
// ones, and share them.
type InstanceSpec struct {
	Group         UID           `cbor:"2,keyasint,omitempty"`
	Zone          string        `cbor:"6,keyasint,omitempty"`
	Configuration UID           `cbor:"7,keyasint,omitempty"`
	Provider      string        `cbor:"9,keyasint,omitempty"`
	InstanceType  string        `cbor:"10,keyasint,omitempty"`
	Origin        Origin        `cbor:"18,keyasint,omitempty"`
	StopTimeout   time.Duration `cbor:"41,keyasint,omitempty"`
	Version       int32         `cbor:"8,keyasint,omitempty"`
	Weight        int32         `cbor:"11,keyasint,omitempty"` // 0 is 1
	// CPUMillis and MemoryMiB are what the instance takes of its host.
	CPUMillis int32 `cbor:"57,keyasint,omitempty"`
	MemoryMiB int32 `cbor:"58,keyasint,omitempty"`
	// TokenKey is the number of the key that signs the instance's token. 0: it has no token.
	TokenKey uint32 `cbor:"60,keyasint,omitempty"`
	// HeedsCheck makes the platform's own check count for the instance's health.
	HeedsCheck bool `cbor:"64,keyasint,omitempty"`
	// Joined is set while an instance of a host group has a host's record. After a restore, a launch may have the
	// record without it, until it joins again or its drain begins.
	Joined bool `cbor:"85,keyasint,omitempty"`
	// ParkMode is how the machine is, or was last, parked. It is empty unless the instance has belonged to the warm
	// pool.
	ParkMode ParkMode `cbor:"80,keyasint,omitempty"`
	// Job is set if the id is that of a job.
	Job *Job `cbor:"81,keyasint,omitempty"`
	// ImageDigest identifies the image of the machine, if its provider tells. ImageGone is set if the machine has it
	// because the one that the group has pinned could not be had.
	ImageDigest string `cbor:"86,keyasint,omitempty"`
	ImageGone   bool   `cbor:"87,keyasint,omitempty"`
	// NameUse is what the machine knows of service names.
	NameUse NameUse `cbor:"101,keyasint,omitempty"`
	// Naming is nil unless the instance is behind the service names of its group, or joins them.
	Naming *Naming `cbor:"100,keyasint,omitempty"`
	// SurveyedIn is the incarnation of the cluster in which the machine of an exclusive group writes no volume without a
	// record. A restored state may lack records, and has another incarnation.
	SurveyedIn UID `cbor:"105,keyasint,omitempty"`
	// StoppedFor is the job of the last backup for which the machine was stopped, to be started again.
	StoppedFor InstanceID `cbor:"110,keyasint,omitempty"`
	// FormerPorts is nil unless the machine has lost ports of its host, as by a stop.
	FormerPorts *FormerPorts `cbor:"111,keyasint,omitempty"`
}

// ChangeSpec gives the instance a changed copy of its spec.
func (i *Instance) ChangeSpec(change func(*InstanceSpec)) {
	own := *i.InstanceSpec
	change(&own)
	i.InstanceSpec = &own
}
