package autoscaling

import "github.com/asctl/as/internal/autoscaling/note"

// VolumeMove is a copy of volumes to another host, which then becomes their home. Their records have equal values.
type VolumeMove struct {
	Target      string    `cbor:"1,keyasint,omitempty"` // the id of a host
	TargetStore string    `cbor:"2,keyasint,omitempty"`
	Phase       MovePhase `cbor:"3,keyasint,omitempty"`
	// Activities has one for each group that follows the volumes. The first one identifies the move.
	Activities []ActivityID `cbor:"4,keyasint,omitempty"`
	// Volumes are the names of those to copy, from the end of the check on. Some may have no record.
	Volumes   []string `cbor:"5,keyasint,omitempty"`
	SizeBytes int64    `cbor:"6,keyasint,omitempty"` // of all that is copied, as far as it is known
	StartTime Time     `cbor:"7,keyasint,omitempty" time:"history"`
	// Failures counts the attempts at this phase that have failed.
	Failures int32 `cbor:"8,keyasint,omitempty"`
	// Problem is why the move reverts.
	Problem note.Note `cbor:"9,keyasint,omitempty"`
	// Sources make the move a restore, whose data comes from backups. Its target may be the volumes' own host.
	Sources []VolumeSource `cbor:"10,keyasint,omitempty"`
}

// IsRestore reports whether the data comes from backups.
func (m *VolumeMove) IsRestore() bool { return len(m.Sources) > 0 }

// MovePhase is what the leader does next for a move.
//
//	CHECKING → STOPPING → COPYING → SWITCHING → the volumes are on the target
//	    ↓          ↓         ↓         ↓ ↑
//	    the volumes stay on the source ← REVERTING
//
// A restore never leaves SWITCHING for REVERTING. It goes there from COPYING, to put back the data that it has replaced.
type MovePhase string

// The phases of a move.
const (
	MoveChecking  MovePhase = "CHECKING"  // the groups still run
	MoveStopping  MovePhase = "STOPPING"  // their instances leave
	MoveCopying   MovePhase = "COPYING"   // the target's copies are marked as incomplete
	MoveSwitching MovePhase = "SWITCHING" // the source's copies get their mark, and the target's lose theirs
	MoveReverting MovePhase = "REVERTING" // the source's copies lose their mark
)

// IsCopied reports whether both hosts have all the data. Either may have a mark then.
func (m *VolumeMove) IsCopied() bool { return m.Phase == MoveSwitching || m.Phase == MoveReverting }

// BackupSuffix follows a volume's name in that of the volume which gets what the target had under it.
func (m *VolumeMove) BackupSuffix() string {
	return m.StartTime.Std().UTC().Format("-before-20060102-150405")
}

// MoveProgress is the part of an activity that follows a VolumeMove.
type MoveProgress struct {
	Percent int32 `cbor:"1,keyasint,omitempty"`
	// Result is set when the move has ended. The activity ends with it, once its instances have left.
	Result ActivityStatus `cbor:"2,keyasint,omitempty"`
	// IsRestore is set if the data comes from backups.
	IsRestore bool `cbor:"3,keyasint,omitempty"`
}

// AwaitsMove reports whether the activity is of a move that has not ended.
func (a *Activity) AwaitsMove() bool { return a.Kind == MoveVolume && a.Move.Result == "" }

// VolumeCleanup is what an ended move has left to do with the copy that is not the volume's home. No group waits for it.
type VolumeCleanup string

// The cleanups of a move.
const (
	CleanupDiscard VolumeCleanup = "DISCARD" // remove it if it is incomplete
	CleanupMark    VolumeCleanup = "MARK"    // mark it as replaced
)
