package providers

import "context"

// VolumeTransfer is a copy of volumes between two hosts of a provider.
type VolumeTransfer struct {
	Source, Target string
	Names          []string
	// BackupSuffix follows a name in that of the volume which gets what Target has under it, unless that is incomplete.
	BackupSuffix string
	// Progress is called with the size of each chunk that was read. It must not block.
	Progress func(bytes int)
}

// VolumeMover is implemented by compute providers that copy and delete volumes. All calls can be repeated. Once a call
// has changed a host's volume, no earlier call changes it, nor one with an older fence. Errors of the classes
// InvalidConfiguration and Failed would recur.
type VolumeMover interface {
	// CheckTransfer returns an error if the hosts or the volumes are of a kind that cannot be copied.
	CheckTransfer(ctx context.Context, transfer VolumeTransfer) error
	// CopyVolumes gives the target durable copies, marked VolumeIncomplete, and what the provider has recorded about
	// them. It fails if a volume of the source is missing, marked or being written, and if no data flows for long.
	CopyVolumes(ctx context.Context, fence Fence, transfer VolumeTransfer) error
	// MarkVolume sets a volume's mark; "" removes it. It returns NotFound if the volume is missing, and Conflict instead
	// of marking one that is being written.
	MarkVolume(ctx context.Context, fence Fence, host, name string, mark VolumeMark) error
	// DiscardCopy removes the volume if it is marked VolumeIncomplete.
	DiscardCopy(ctx context.Context, fence Fence, host, name string) error
	// DeleteVolume removes a volume and its records. It returns Conflict if a machine mounts it or it has another mark.
	DeleteVolume(ctx context.Context, host, name string, mark VolumeMark) error
}
