package providers

import (
	"context"
	"time"
)

// Volume is a named volume of a host.
type Volume struct {
	Name  string
	Users []VolumeUser // ordered by Name
	// SizeBytes is the space that it takes; nil unless it was asked for and the platform knows it.
	SizeBytes *int64
	// Kept is set if the provider keeps the volume for a path that an image declares; see VolumeKeeper.
	Kept *KeptVolume
	// LastMount is set if an exclusive group gets the volume on this host without naming it, where its image declares the
	// path. That group wrote it last of all exclusive ones, and has had no other volume at the path since.
	LastMount  *VolumeMount
	CreateTime time.Time // zero: unknown
	Mark       VolumeMark
	// EphemeralPath is set for a volume that only VolumeQuery.Ephemeral selects: where its machine mounts it.
	EphemeralPath string
	// Hostnames are those under which exclusive groups of any cluster have written it, the latest first.
	Hostnames []VolumeHostname
}

// VolumeHostname is the host name of a group's last instance with a volume.
type VolumeHostname struct {
	Group string // full resource name
	Name  string
}

// VolumeMount is a path in the machines of a group.
type VolumeMount struct {
	Group string // full resource name
	Path  string
}

// VolumeMark says that a volume does not have the current data. No machine is created or started with such a volume.
type VolumeMark string

// The marks of a move.
const (
	VolumeIncomplete VolumeMark = "incomplete" // its target, until the copy is whole
	VolumeReplaced   VolumeMark = "replaced"   // its source, afterwards
)

// VolumeUser is a machine that mounts a volume, whoever has created it.
type VolumeUser struct {
	MachineID string // as Machine.ID
	Name      string // the platform's name, for people
	// Cluster, Incarnation, Group and Instance are as in Machine. They are empty for a machine that belongs to no
	// instance, and Group also for an adopted one.
	Cluster     string
	Incarnation string
	Group       string
	Instance    string
	Writable    bool
	// Running is set if it has processes, also frozen ones, or if the platform is about to restart it.
	Running bool
}

// VolumeQuery selects what ListVolumes returns.
type VolumeQuery struct {
	Names []string // only these volumes; empty: all
	Sizes bool     // costly: the host reads every directory of every volume
	// MountedIn is the id of a cluster. It selects, besides Names and in place of all, the volumes with a LastMount that
	// holds for the groups of that cluster. Without it, LastMount may be that of any cluster.
	MountedIn string
	// Ephemeral adds the unnamed volumes that go with their machines to a list of all.
	Ephemeral bool
}

// VolumeLister is implemented by compute providers whose machines mount named volumes of their hosts.
//
// ListVolumes returns the volumes that exist on the host, ordered by name, or an error: a volume that is missing counts
// as absent. It omits the provider's own records, and the unnamed volumes that go with their machines.
type VolumeLister interface {
	ListVolumes(ctx context.Context, host string, query VolumeQuery) ([]Volume, error)
}

// Image is what a host knows about the image of a specification.
type Image struct {
	Volumes []string // the paths that it declares as VOLUME, clean and in order
}

// ImageProvider is implemented by compute providers whose hosts need an image before they can create a machine.
//
// ProvideImage does about the image what Ensure would, with the specification's PullSecret and the provider's pull
// policy. It needs no instance in the specification, and repeating it is cheap. If ctx ends during a pull, it returns
// Throttled. If the specification is Exclusive, it also returns the error with which Ensure would refuse to hide data.
type ImageProvider interface {
	ProvideImage(ctx context.Context, host string, spec MachineSpec) (Image, error)
}

// KeptVolume has what an exclusive group wrote to a path that its image declares and its configuration does not name.
type KeptVolume struct {
	Name  string
	Group string // full resource name of the group that wrote it first
	Path  string // in that group's machine
	// Below is the volume in which Path lies. Whoever mounts that one gets this one, too. Without one, the next machines
	// of Group on the host get it.
	Below string
	// Within is Path, relative to that of Below.
	Within string
}

// VolumeKeeper is implemented by compute providers that remove a machine's unnamed volumes with it.
//
// KeepVolumes makes those of the instance's machine outlast it, as if its specification had been Exclusive. group is
// the full resource name. Repeating the call is cheap, and a missing machine has no volumes.
type VolumeKeeper interface {
	KeepVolumes(ctx context.Context, host, instance, group string) error
}
