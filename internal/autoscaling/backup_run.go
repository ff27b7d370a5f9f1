package autoscaling

// BackupRun makes a job that of a backup. Like a job in an instance, it has no machine.
type BackupRun struct {
	// Keys are of the volumes that are not saved yet.
	Keys   []BackupKey `cbor:"1,keyasint,omitempty"`
	Accept bool        `cbor:"2,keyasint,omitempty"` // their sizes
	// Attempts counts the leaders that have begun the run.
	Attempts int32 `cbor:"3,keyasint,omitempty"`
	// StopDeadline is set while the group must have no running machine.
	StopDeadline Time `cbor:"4,keyasint,omitempty" time:"deadline"`
	// HasStopped is set once the run has taken an instance out of service.
	HasStopped bool `cbor:"5,keyasint,omitempty"`
}

// IsBackup reports whether the record is that of a backup's job.
func (i *Instance) IsBackup() bool { return i.Job != nil && i.Job.Backup != nil }

// Restarts reports whether a backup has taken the instance out of service, and its machine has not been started again.
func (i *Instance) Restarts() bool { return i.State == Pending && i.Served }

// Returns reports whether the instance has served, and is on its way back into service.
func (i *Instance) Returns() bool { return i.State.Launching() && i.Served }
