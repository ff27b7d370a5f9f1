package assess

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
)

// Platform provides the last known state of the providers. Its methods read from memory and
// never wait: the scheduler refreshes what they know before an operation that depends
// on it, and with every check of a group.
type Platform interface {
	// ValidateTemplate returns an error if no machine can be made from the template: the
	// provider is unknown, or its own check fails. The message is for the user.
	ValidateTemplate(t *autoscaling.Template) error
	// HasEndpoints reports whether machines of the template may be reachable only at the ports that it lists.
	HasEndpoints(*autoscaling.Template) bool
	// UnusedField returns the first field of the template that is set and that its provider
	// does not use, or "". With ignored, the provider accepts the template nevertheless.
	UnusedField(*autoscaling.Template) (field string, ignored bool)
	// HasCompute reports whether a compute provider of the name is configured.
	HasCompute(provider string) bool
	// RunsJobs reports whether the compute provider runs jobs.
	RunsJobs(provider string) bool
	// RunsJobsInInstances reports whether the compute provider runs jobs in the machines of instances.
	RunsJobsInInstances(provider string) bool
	// KeepsNames reports whether the machines of the compute provider can have service names.
	KeepsNames(provider string) bool
	// IsUnreachable reports whether the platform of the instance has lost contact with its machine.
	IsUnreachable(*autoscaling.Instance) bool
	// ParkModes returns the modes in which the compute provider parks machines.
	ParkModes(provider string) []autoscaling.ParkMode
	// Pool returns the last known state of a balancer's pool.
	Pool(provider, pool string) PoolStatus
	// AccessList returns the last known state of an access list.
	AccessList(provider, list string) ListStatus
	// Machine returns the last known state of a machine that may be attached.
	Machine(provider, machineID string) MachineStatus
	// MetricSource describes a metric source of the configuration.
	MetricSource(name string) MetricSource
	// Load returns how busy the instance was last seen, in percent of its CPU allotment;
	// known is false without recent samples. LEAST_BUSY orders victims by it.
	Load(autoscaling.InstanceID) (percent float64, known bool)
	// Clients returns what the built-in balancers have recently given the instance.
	Clients(autoscaling.InstanceID) autoscaling.Clients
}

// PoolStatus is the last known state of a load balancer's pool.
type PoolStatus struct {
	// Problem is why instances cannot be registered with the pool now, ""
	// if they can.
	Problem        note.Note
	HasHealthCheck bool
	// CannotHold is set if the balancer is not built in, so that no request waits for a sleeping group.
	CannotHold bool
	// TCP is set if the pool is built in and has mode tcp, so that it sees no host names.
	TCP bool
	// Port is where the pool reaches an instance if neither the group nor its configuration names a port; 0: nowhere.
	Port int32
}

// ListStatus is the last known state of an access list.
type ListStatus struct {
	// Problem is why addresses cannot be put into the list now; "": they can.
	Problem note.Note
}

// MachineStatus is the last known state of a machine, named by the platform.
type MachineStatus struct {
	// Reason and Problem are why the machine is unknown or cannot be attached by any
	// caller: NOT_FOUND, IN_USE (another machine has its address), or DEPENDENCY_MISSING
	// (the provider does not respond, or cannot adopt existing machines).
	Reason  autoscaling.Reason
	Problem note.Note

	ID         string // as the provider writes it, so that the same machine always has the same name
	Zone       string // "": the provider has no zones
	Host       string // "": the provider has no hosts
	Addresses  []string
	CreateTime autoscaling.Time
	Running    bool
	Restricted bool // the provider's settings do not allow attaching it
	// Cluster, Incarnation and Instance are from the machine's mark. They are empty if it bears none.
	Cluster     string
	Incarnation autoscaling.UID
	Instance    autoscaling.InstanceID
}

// MetricSource describes a metric source. The zero value does not exist.
type MetricSource struct {
	Exists       bool
	TakesQueries bool // otherwise, its configuration says what it measures
	// CheckQuery checks the syntax of a query. It may be nil.
	CheckQuery func(string) error
}
