package providers

import "context"

// VolumeRestore fills volumes of one host from backups.
type VolumeRestore struct {
	Host    string
	Volumes []RestoredVolume
	// BackupSuffix and Progress are as in VolumeTransfer.
	BackupSuffix string
	Progress     func(bytes int)
}

// RestoredVolume is a volume with its backup.
type RestoredVolume struct {
	Name     string
	Snapshot string
	// Writer is the specification of the next machine of the volume's exclusive writer, with its secrets and files; nil if
	// there is none. That machine gets the volume at Path, also if it does not name it. The volume may be a new kept one.
	// For UndoRestore, the specification has no secrets.
	Writer *MachineSpec
	Path   string
	// Load is set if the backup is a dump. This command reads it, in a machine of Writer that no network leads to, once
	// that accepts TCP connections. The machine writes no other volume, and is stopped cleanly and removed afterwards.
	Load []string
	// LoadPath is where that machine keeps its data, if that is known. The load fails if it lies in another volume.
	LoadPath string
	// Skipped gets each error that a Load prints which succeeds nevertheless, without secrets. It may be nil.
	Skipped func(line string)
}

// RestoreTrier is implemented by a BackupRunner that can restore a backup for a test.
type RestoreTrier interface {
	// TryRestore restores the backup into a scratch volume, as RestoreVolumes would, and removes that again. It changes no
	// other volume. It also removes what an earlier trial of the cluster has left on the host. The error is a
	// NotRestorable if a real restore would fail too. Any other one says nothing about the backup, such as a lack of space.
	TryRestore(ctx context.Context, fence Fence, settings RepositorySettings, trial RestoreTrial) error
}

// RestoreTrial asks for a restore into a scratch volume.
type RestoreTrial struct {
	Host string
	// Volume has the name of the live volume, which may be on another host.
	Volume RestoredVolume
	// NeededBytes must be free at the start. The trial also ends when the disk runs low later.
	NeededBytes int64
}

// NotRestorable says why a backup does not restore, with the database's own line if it has one.
type NotRestorable struct{ Err error }

func (e NotRestorable) Error() string { return e.Err.Error() }

func (e NotRestorable) Unwrap() error { return e.Err }
