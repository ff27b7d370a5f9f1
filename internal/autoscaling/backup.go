package autoscaling

import "github.com/asctl/as/internal/autoscaling/note"

// BackupKey says whose data a backup has, in any cluster. Volume is the volume's id. Without one it is its name, or the
// key has the group and the path of a volume that the group gets without naming it. The zero key is that of the state.
type BackupKey struct {
	Namespace string `cbor:"1,keyasint,omitempty"`
	Volume    string `cbor:"2,keyasint,omitempty"`
	Group     string `cbor:"3,keyasint,omitempty"`
	Path      string `cbor:"4,keyasint,omitempty"`
}

// String names the data for people.
func (k BackupKey) String() string {
	switch {
	case k.Volume != "":
		return "volume " + k.Volume
	case k.Group != "":
		return "the volume of group " + k.Group + " at " + k.Path
	}
	return "the state"
}

// BackupSummary describes a backup in the repository.
type BackupSummary struct {
	Time      Time         `cbor:"1,keyasint,omitempty" time:"history"`
	SizeBytes int64        `cbor:"2,keyasint,omitempty"`
	Method    BackupMethod `cbor:"3,keyasint,omitempty"`
	Volume    string       `cbor:"4,keyasint,omitempty"` // the name that it had
	Group     string       `cbor:"5,keyasint,omitempty"` // the id of the one that saved it
	// Path is where Group got the volume without naming it. Below and Within are as in VolumeHome.
	Path   string `cbor:"6,keyasint,omitempty"`
	Below  string `cbor:"7,keyasint,omitempty"`
	Within string `cbor:"8,keyasint,omitempty"`
	// Left is set if Below has a later backup without this volume in it.
	Left bool `cbor:"9,keyasint,omitempty"`
	// Former is set if the namespace has been deleted since. A stored one tells only of another cluster's deletion.
	Former bool `cbor:"10,keyasint,omitempty"`
}

// BackupTrial is what the trial restores of a volume's backups have shown. Backups are named by their times.
type BackupTrial struct {
	// These are of the last trial with a result. Setup is a digest of the image and the commands.
	Time    Time      `cbor:"1,keyasint,omitempty" time:"since"`
	Backup  Time      `cbor:"2,keyasint,omitempty" time:"history"`
	Setup   string    `cbor:"3,keyasint,omitempty"`
	Failure note.Note `cbor:"4,keyasint,omitempty"`
	// These are of the last one that has succeeded.
	PassTime Time `cbor:"5,keyasint,omitempty" time:"history"`
	Passed   Time `cbor:"6,keyasint,omitempty" time:"history"`
	// Obstacle is why the attempt at AttemptTime has had no result.
	AttemptTime Time      `cbor:"7,keyasint,omitempty" time:"since"`
	Obstacle    note.Note `cbor:"8,keyasint,omitempty"`
	// Requested is set from a person's request until its trial begins. Reads has the id of the snapshot while one runs.
	Requested bool   `cbor:"9,keyasint,omitempty"`
	Reads     string `cbor:"10,keyasint,omitempty"`
}

// BackupRecord is what the state knows about the backups of one key. It outlasts groups and a restore.
type BackupRecord struct {
	Key BackupKey `cbor:"1,keyasint,omitempty"`

	// These are from the last listing. Newest is of any cluster, and SaveTime is that of this cluster's newest backup.
	// Shrunk is the backup that stops the removal of old ones.
	Newest   BackupSummary `cbor:"2,keyasint,omitempty"`
	SaveTime Time          `cbor:"3,keyasint,omitempty" time:"history"`
	Shrunk   BackupSummary `cbor:"4,keyasint,omitempty"`

	// ScheduledSince is set while the data has a schedule.
	ScheduledSince Time `cbor:"5,keyasint,omitempty" time:"since"`
	// These are of the last run. Failure stays until a run succeeds.
	RunTime Time       `cbor:"6,keyasint,omitempty" time:"since"`
	Job     InstanceID `cbor:"7,keyasint,omitempty"`
	Failure note.Note  `cbor:"8,keyasint,omitempty"`

	// Released allows an empty start beside the backups, until a group serves with the volume. With a key of a group
	// without a path, it allows that group any volume until the repository is listed.
	Released bool `cbor:"9,keyasint,omitempty"`

	// Retries counts the scheduled runs that have failed in a row and may be repeated before the next time.
	Retries int32 `cbor:"10,keyasint,omitempty"`
	// Warning is what the newest dump has said that it lacks.
	Warning note.Note   `cbor:"11,keyasint,omitempty"`
	Trial   BackupTrial `cbor:"12,keyasint,omitempty"`
	// DeleteTime is when a namespace was deleted, in the records that backups/deletion.go describes.
	DeleteTime Time `cbor:"13,keyasint,omitempty" time:"history"`
	// RestoreObstacle is why the volume's host would have refused a restore into it, at the newest backup.
	RestoreObstacle note.Note `cbor:"14,keyasint,omitempty"`
}

// BackupRepository exists while the leader's configuration has a repository.
type BackupRepository struct {
	// ID is a digest of the location, which may have a password.
	ID string `cbor:"1,keyasint,omitempty"`
	// Listed is set once the records have the repository's backups.
	Listed bool `cbor:"2,keyasint,omitempty"`
	// Problem is why the last listing has failed.
	Problem note.Note `cbor:"3,keyasint,omitempty"`
	// CheckTime is when the repository was checked last, or else first listed.
	CheckTime    Time      `cbor:"4,keyasint,omitempty" time:"since"`
	CheckProblem note.Note `cbor:"5,keyasint,omitempty"`
}

// VolumeSource is the backup from which a restore fills a volume.
type VolumeSource struct {
	Volume   string    `cbor:"1,keyasint,omitempty"`
	Key      BackupKey `cbor:"2,keyasint,omitempty"` // of the volume; the backup may have another
	Snapshot string    `cbor:"3,keyasint,omitempty"`
	IsDump   bool      `cbor:"4,keyasint,omitempty"`
	// Writer is the exclusive group that has the volume at Path, if there is one.
	Writer UID    `cbor:"5,keyasint,omitempty"`
	Path   string `cbor:"6,keyasint,omitempty"`
	// The volume's record gets these when the restore has succeeded, unless they are empty.
	ID        string          `cbor:"7,keyasint,omitempty"`
	Hostnames WriterHostnames `cbor:"8,keyasint,omitempty" text:"verbatim"`
	// Load reads the dump into LoadPath. Without it, the writer's policy says how.
	Load     []string `cbor:"9,keyasint,omitempty" text:"verbatim"`
	LoadPath string   `cbor:"10,keyasint,omitempty"`
	// KeepsGoing is set if Load skips what fails.
	KeepsGoing bool `cbor:"11,keyasint,omitempty"`
}
