package autoscaling

import "github.com/asctl/as/internal/autoscaling/note"

// BackupKey says whose data a backup has, in any cluster. That is a volume's name, or the group and the path of a volume
// that the group gets without naming it. The zero key is that of the state.
type BackupKey struct {
	Namespace string `cbor:"1,keyasint,omitempty" level:"5"`
	Volume    string `cbor:"2,keyasint,omitempty" level:"5"`
	Group     string `cbor:"3,keyasint,omitempty" level:"5"`
	Path      string `cbor:"4,keyasint,omitempty" level:"5"`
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
}

// BackupRecord is what the state knows about the backups of one key. It outlasts groups and a restore. State level 5.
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
}

// BackupRepository exists while the leader's configuration has a repository. State level 5.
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

// BackupRun makes a job that of a backup. Like a job in an instance, it has no machine.
type BackupRun struct {
	// Keys are of the volumes that are not saved yet.
	Keys   []BackupKey `cbor:"1,keyasint,omitempty" level:"5"`
	Accept bool        `cbor:"2,keyasint,omitempty" level:"5"` // their sizes
	// Attempts counts the leaders that have begun the run.
	Attempts int32 `cbor:"3,keyasint,omitempty" level:"5"`
	// StopDeadline is set while the group must have no machine.
	StopDeadline Time `cbor:"4,keyasint,omitempty" level:"5" time:"deadline"`
}

// IsBackup reports whether the record is that of a backup's job.
func (i *Instance) IsBackup() bool { return i.Job != nil && i.Job.Backup != nil }

// VolumeSource is the backup from which a restore fills a volume.
type VolumeSource struct {
	Volume   string    `cbor:"1,keyasint,omitempty" level:"5"`
	Key      BackupKey `cbor:"2,keyasint,omitempty" level:"5"` // of the volume; the backup may have another
	Snapshot string    `cbor:"3,keyasint,omitempty" level:"5"`
	IsDump   bool      `cbor:"4,keyasint,omitempty" level:"5"`
	// Writer is the exclusive group that has the volume at Path, if there is one.
	Writer UID    `cbor:"5,keyasint,omitempty" level:"5"`
	Path   string `cbor:"6,keyasint,omitempty" level:"5"`
}
