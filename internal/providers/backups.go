package providers

import (
	"context"
	"io"
	"time"
)

// RepositorySettings say how restic reaches a repository.
type RepositorySettings struct {
	Location    string
	Password    string
	Credentials []string // NAME=VALUE
	Image       string   // has restic and a shell
	Options     []string // restic's extended options, as NAME=VALUE
	// OutageTimeout is how long a call waits for a repository that has responded before, or says that it is busy. It does
	// not apply to a cold Save.
	OutageTimeout time.Duration
}

// BackupRunner is implemented by compute providers whose hosts can run restic.
type BackupRunner interface {
	// Repository returns the repository as one host reaches it. It makes no call. Only the leader writes, with its fence
	// and one call at a time. A fence for reading needs only Cluster.
	Repository(settings RepositorySettings, fence Fence, host string) Repository
	// KeepLog stores the output of a job for CommandRunner.ReadCommandLog. A failure is ignored.
	KeepLog(ctx context.Context, host, job, output string)
	// RestoreVolumes gives the host durable volumes with the content of backups, marked VolumeIncomplete. It is
	// VolumeMover.CopyVolumes with another source, and has the same guarantees.
	RestoreVolumes(ctx context.Context, fence Fence, settings RepositorySettings, restore VolumeRestore) error
	// UndoRestore gives each volume the content, the mark and the mount records that it had before RestoreVolumes, however
	// far that came. It removes one that did not exist, and the copies with BackupSuffix. It can be repeated.
	UndoRestore(ctx context.Context, fence Fence, restore VolumeRestore) error
}

// Repository is a restic repository. Its errors say in one line what is wrong, and have no credential. A call fails
// within 30 s of the moment from which the repository refuses the host, or, unless OutageTimeout applies, does not
// respond. restic stops when ctx ends or the node is gone, and the lock that a killed run of this cluster has left holds
// no later call.
type Repository interface {
	// Create creates the repository.
	Create(ctx context.Context) error
	// List returns all snapshots, the oldest first, or NotFound if the repository does not exist. It takes no lock.
	List(ctx context.Context) ([]Snapshot, error)
	// CheckWritable writes a lock, and removes it. It may run beside any other call, on any node.
	CheckWritable(ctx context.Context) error
	// Save returns a new snapshot that has all of its source. After an error there may be one that does not.
	Save(ctx context.Context, request SaveRequest) (Snapshot, error)
	// Tag adds tags to a snapshot, which gets another id.
	Tag(ctx context.Context, id string, tags []string) error
	// Forget removes snapshots.
	Forget(ctx context.Context, ids []string) error
	// Maintain frees the data that no snapshot has, and then checks the repository and a sample of its data.
	Maintain(ctx context.Context) error
	// Read copies the one file of a snapshot that was saved from a stream. It takes no lock.
	Read(ctx context.Context, id string, to io.Writer) error
}

// Snapshot is one of restic's.
type Snapshot struct {
	ID        string
	Time      time.Time
	Tags      []string
	SizeBytes int64 // of its files
}

// SaveRequest asks for a snapshot of Volume, Dump or Stream. It has a volume's files in /volume, and a stream in /dump.
type SaveRequest struct {
	Time time.Time
	Tags []string

	// Volume must exist on the host, without a mark.
	Volume string
	// Parent is the snapshot from which files with unchanged metadata are taken. Without one, all are read.
	Parent string
	// Cold fails if a container writes the volume. Otherwise, files that vanish meanwhile are no error.
	Cold bool

	// Dump is a command in the machine of Instance. It must print something, and exit with 0.
	Dump     []string
	Instance string

	Stream func(io.Writer) error

	// Log gets the messages of restic and of the dump, without credentials. It may be nil.
	Log io.Writer
	// Progress is called with the number of bytes that are read so far. It may be nil, and must not block.
	Progress func(bytes int64)
}
