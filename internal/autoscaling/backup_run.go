package autoscaling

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
