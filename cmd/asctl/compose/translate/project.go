// Package translate turns a loaded Compose project into manifests. It is pure: it reads no file, no environment and no
// network. It never puts the value of a secret into a manifest, a warning or an error.
package translate

import (
	"strconv"

	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// The labels of every configuration, group, source, hook, rule and task. Their values are the project's name and the service's id.
const (
	ProjectLabel = "compose-project"
	ServiceLabel = autoscaling.ServiceLabel
)

// Options are what the translation needs besides the files.
type Options struct {
	// Namespace takes the place of the project's name as the namespace. It may be empty.
	Namespace string
	// Provider is the Docker provider. Balancer and Pool serve the host names.
	Provider, Balancer, Pool string
	// Hostnames, Ports, Images and Volumes are the values of --hostname, --port, --image and --volume, as typed.
	Hostnames, Ports, Images, Volumes []string
	// KeptPorts are values of an earlier --port. A host name leads to one only if the files name no single port.
	KeptPorts []string
	// Build is --build. Built has the references of the images that builds have given, or are assumed to, by service id.
	Build bool
	Built map[string]string
}

// Project is a translated Compose project.
type Project struct {
	// Name is the project's name in Compose, which is the prefix of its volumes.
	Name      string
	Namespace string
	// WrittenName is the key name of the files, or "". Flags do not change it.
	WrittenName string
	// Services are those of the active profiles. Each comes after those that it depends on.
	Services []*Service
	// Inactive are the ids of the services that the files have, but no active profile.
	Inactive []string
	// Buildable are the services that have the key build, also inactive ones.
	Buildable []*Service
	// Volumes are the names of the named volumes that the services mount, in order.
	Volumes []string
	// Warnings begin with their position, if they have one.
	Warnings []string
	// Notes are about what is normal, and may still not suit the project.
	Notes []string
	// Confidential are the values of variables that look like credentials.
	Confidential []Value

	public publicTexts
	// telling has the values of all variables that may be credentials, also of those that the files do not use.
	telling []Value
}

// Service is a translated service.
type Service struct {
	// Name is the name in the file. ID is the id of its configuration and its group.
	Name, ID string
	At       Position
	// Configuration and Group have no name. The configuration names each secret by its Secret.ID.
	Configuration *pb.Configuration
	Group         *pb.Group
	Hooks         []Hook
	Rules         []Rule
	Tasks         []Task
	Sources       []Source
	// InvalidHooks has the ids of the entries of post_start and pre_stop that cannot run.
	InvalidHooks []string
	Secrets      []Secret
	DependsOn    []Dependency
	Build
	// GroupPaths are the fields of the group that the files set themselves.
	GroupPaths []string
	// UmaskBits has the bits of a file's mode that differ between checkouts, by its path in the container.
	UmaskBits map[string]uint32
	// Once reports that the service is a task: its group has size 0, and its command runs once for each version.
	Once bool
	// Overlap says whether its containers may run side by side.
	Overlap Overlap
	// AnonymousPaths are those of mounts without a source that get no volume, because the service scales.
	AnonymousPaths []string
	// Credentials are the variables whose values are in its resources, and must not be printed. Masked replaces them.
	Credentials map[string]Value
	// CommandSecret has them line by line, so that the server can mask them. No configuration names it. It may be empty.
	CommandSecret Secret
	// ConnectionLimit is the default of the group's max_connections; 0: none.
	ConnectionLimit int32
	// MemoryReservationMiB is the default of the group's memory_reservation_mib; 0: none.
	MemoryReservationMiB int32
	// QueueNote says what x-as.queue has found, and what the program must do. It is empty without that key.
	QueueNote string
	// UnusedLibrary is the library of queues that a service without a busy check runs, or "".
	UnusedLibrary string
	// ExternalVolumes are those of its mounts that the files declare as external.
	ExternalVolumes []string
	// IsRedis reports that its image is named like one of Redis or Valkey, or that it has the queue of a worker.
	IsRedis bool
	Database
	// AsRedis takes the place of Database if the image fits. It is nil unless a queue's Redis has an unknown image.
	AsRedis *Database

	// credentials are the uses of Credentials, and maskedFields the names of the fields that have one.
	credentials  []credential
	maskedFields map[string]bool
	// givenBackup is the policy of x-as, or nil.
	givenBackup *pb.BackupPolicy
}

// Overlap is what the files say about two containers of a service at a time.
type Overlap int

const (
	// NoOverlap is that of a group that is exclusive whatever its image declares.
	NoOverlap Overlap = iota
	// OverlapWithoutData is that of a service that is behind a pool, starts first or scales. If its image declares a
	// VOLUME that no mount covers, each deploy loses that data. Only a cluster can tell.
	OverlapWithoutData
	// AnyOverlap is that of a service that says exclusive: false.
	AnyOverlap
	// NoContainer is that of a service whose maximum size is 0.
	NoContainer
)

// SetExclusive changes the group. An exclusive one must have the maximum size 1, so its desired capacity stops it.
func (s *Service) SetExclusive(exclusive bool) {
	s.Group.Exclusive = exclusive
	if exclusive && s.Overlap == NoContainer {
		s.Group.MaxSize = new(int32(1))
		s.Group.DesiredCapacity = new(int32(0))
		s.Group.ScaleToZero = nil // a request would start it
	}
}

// Rule is a rule from x-as.
type Rule struct {
	ID   string
	Spec *pb.Rule
}

// Task is a scheduled task from x-as.
type Task struct {
	ID   string
	Spec *pb.ScheduledTask
}

// Secret is a value that must not be printed. It is the value of a variable or the content of a file.
type Secret struct {
	// ID is a valid id of at most 48 characters. It is unique in the project, and does not depend on the value.
	ID string
	// Variable is the environment variable, or Path the file in the container. The other is empty.
	Variable, Path string
	// Hook is the id of the hook whose job gets the variable, or "" if the container does.
	Hook string
	// File is the file that has the value as its whole content, or "".
	File  string
	Value Value
}

// Use says what has the value.
func (s Secret) Use() string {
	if s.Hook != "" {
		return s.Hook + "/" + s.Variable
	}
	return s.Variable + s.Path
}

// Value is the value of a secret. It prints as a placeholder; convert it to a string to get the value.
type Value string

func (Value) String() string   { return "(secret)" }
func (Value) GoString() string { return "(secret)" }

// Condition is what a service waits for in another.
type Condition string

// The conditions of depends_on.
const (
	Started   Condition = "service_started"
	Healthy   Condition = "service_healthy"
	Completed Condition = "service_completed_successfully"
)

// Dependency is an entry of depends_on, or the Redis of x-as.queue. It names an active service of the project.
type Dependency struct {
	ID        string
	Condition Condition
	// Required is false if a failure of the other service is only worth a warning.
	Required bool
}

// Position is a place in a Compose file. Line is 0 if only the file is known.
type Position struct {
	File string
	Line int
}

func (p Position) String() string {
	if p.Line == 0 {
		return p.File
	}
	return p.File + ":" + strconv.Itoa(p.Line)
}
