package autoscaling

import (
	"time"

	"github.com/asctl/as/internal/autoscaling/note"
)

// EndKind says what has ended work or data of a group against the will of its program.
type EndKind string

const (
	EndMemoryLimit   EndKind = "MEMORY_LIMIT"   // the kernel killed a process at the instance's limit
	EndHostMemory    EndKind = "HOST_MEMORY"    // the kernel killed a process because the host had no memory left
	EndStopTimeout   EndKind = "STOP_TIMEOUT"   // the machine was killed because it did not stop
	EndDrainTimeout  EndKind = "DRAIN_TIMEOUT"  // the instance left a pool that still needed it
	EndVolumeRemoved EndKind = "VOLUME_REMOVED" // others removed a volume that the group had written
)

// ForcedEnd counts a group's recent ends of one kind under one limit. No decision reads it: it is for findings.
type ForcedEnd struct {
	Kind  EndKind `cbor:"1,keyasint,omitempty"`
	Count int32   `cbor:"2,keyasint,omitempty"`
	// FirstTime and LastTime are when the first and the last of them were recorded.
	FirstTime Time `cbor:"3,keyasint,omitempty" time:"since"`
	LastTime  Time `cbor:"4,keyasint,omitempty" time:"since"`
	// MemoryMiB or Timeout is the limit, if the kind has one.
	MemoryMiB int32         `cbor:"5,keyasint,omitempty"`
	Timeout   time.Duration `cbor:"6,keyasint,omitempty"`
	// Instance and Message describe the last of them. Place is its host, or PROVIDER/POOL for a drain.
	Instance InstanceID `cbor:"7,keyasint,omitempty"`
	Place    string     `cbor:"8,keyasint,omitempty"`
	Message  note.Note  `cbor:"9,keyasint,omitempty"`
}

// ExpireTime returns when the ends no longer count as recent, unless another one follows.
func (e ForcedEnd) ExpireTime() Time {
	if e.Kind == EndVolumeRemoved {
		return e.LastTime.Add(24 * time.Hour) // it does not repeat, and the data stays lost
	}
	return e.LastTime.Add(time.Hour)
}

// MemoryKills counts the processes of an instance that were killed for memory.
type MemoryKills struct {
	Count int32 `cbor:"1,keyasint,omitempty"`
	// Mark is the provider's mark of the last kill that is counted, so that no leader counts one again.
	Mark int64 `cbor:"2,keyasint,omitempty"`
	// FirstTime and LastTime are when kills were first and last recorded.
	FirstTime Time `cbor:"3,keyasint,omitempty" time:"since"`
	LastTime  Time `cbor:"4,keyasint,omitempty" time:"since"`
}

// MemoryKills returns the recorded kills. They are zero if there is none.
func (i *Instance) MemoryKills() MemoryKills {
	if kills := i.trouble().MemoryKills; kills != nil {
		return *kills
	}
	return MemoryKills{}
}
