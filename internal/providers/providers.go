// Package providers defines the contracts between the scheduler and the outside world: machines, load balancers, access
// lists and receivers of notices. It also defines the classes of errors that providers return.
//
// Every call is absolute, keyed by the instance id (or by a pool or list), and safe to repeat. Every call that changes
// something carries a Fence. A provider returns StaleEpoch for a call whose epoch is lower than the highest it has seen
// for that key, so that a deposed leader cannot undo the work of its successor. It does the same for an earlier
// incarnation, whatever the epoch.
//
// Implementations decide nothing: the call says which machine, zone or target. They import no other package of the
// project that decides or stores anything.
package providers

import (
	"context"
	"net/netip"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// MachineState is the state that the platform reports.
type MachineState string

const (
	// MachineBuilding is listed for a machine in transition, or one whose creation has failed. Nothing follows from it.
	MachineBuilding MachineState = "BUILDING"
	MachineCreated  MachineState = "CREATED" // exists and was never started
	MachineRunning  MachineState = "RUNNING"
	MachineParked   MachineState = "PARKED"  // by Parker, to run again
	MachineStopped  MachineState = "STOPPED" // exited, crashed or was stopped
)

// Machine is a machine as the provider reports it.
type Machine struct {
	ID          string // the platform's id
	Instance    string // the instance id in the machine's tag
	Cluster     string
	Incarnation string
	Group       string // as in the specification of Ensure; empty for an adopted machine
	Zone        string
	Type        string `json:",omitempty"` // the instance type, if the provider is a Vendor
	Host        string // where it runs; empty if the provider has no hosts
	State       MachineState
	Addresses   []string // IP addresses, from Ensure on if the provider can
	CreateTime  time.Time
	Message     string // why it is STOPPED or PARKED, e.g. "exit status 1", or why it fails its check
	// Endpoints are where the ports of a running machine are reached. A port without one is reached at the first address,
	// unless that is shared.
	Endpoints []PortEndpoint
	// SharedAddress is set if Addresses are those of the host, which its other machines have too.
	SharedAddress bool
	// Restricted is set by Inspect if the provider's settings do not allow attaching the machine; see Attachable. The
	// service then attaches it only if it knows the machine as its own. Adopt does not check it.
	Restricted bool
	// Attached is set by an ExtraRemover for a machine that it has adopted, and Kept for one that it never ends.
	Attached bool `json:",omitempty"`
	Kept     bool `json:",omitempty"`
	// Check is the result of the platform's own health check of a running machine.
	Check MachineCheck
	// MinUptime is how long the machine has to run before it may serve, unless its group
	// says otherwise.
	MinUptime time.Duration
	// Exit is set if the machine is STOPPED and the provider knows how its command ended.
	Exit Exit `json:",omitzero"`
	// Interrupted is set if it is STOPPED because its platform or its host has restarted, which Message says.
	Interrupted bool `json:",omitempty"`
	// PoweredOff is set if a machine without an exit status is off, and the platform knows of no crash. A platform that
	// does not remember starts lists such a machine as CREATED.
	PoweredOff bool `json:",omitempty"`
	// Restartable is set if the machine outlasts its end, and people may start it again.
	Restartable bool `json:",omitempty"`
	// InDoubt is set if it is RUNNING only because the platform shows no end. That takes back no end that is on record.
	InDoubt bool `json:",omitempty"`
	// WrongArchitecture is set if it is STOPPED because its host cannot execute the programs of its image.
	WrongArchitecture bool `json:",omitempty"`
	// MemoryKills is nil unless processes of the machine were killed for memory. It may still run.
	MemoryKills *MemoryKills `json:",omitempty"`
	// ImageID identifies the machine's image on its host, also if that was built there; "": unknown.
	ImageID string `json:"-"`
	// ImageDigest identifies the image from which the machine was created, alike on all hosts; "": unknown. ImageGone is
	// set if that of its specification could not be had.
	ImageDigest string `json:",omitempty"`
	ImageGone   bool   `json:",omitempty"`
	// Killed is set by StopMachine if the machine did not stop within the timeout.
	Killed bool `json:",omitempty"`
}

// MachineCheck is the result of a health check that the platform runs, such as the HEALTHCHECK of an image.
type MachineCheck string

const (
	CheckNone     MachineCheck = ""         // the machine has no check
	CheckStarting MachineCheck = "STARTING" // it has neither passed nor failed yet
	CheckPassing  MachineCheck = "PASSING"
	CheckFailing  MachineCheck = "FAILING" // also a machine that others have frozen
	// CheckNeverRuns counts as CheckNone: the machine has a check, but the platform does not run it.
	CheckNeverRuns MachineCheck = "NEVER_RUNS"
)

// Listing is all machines that a host has for one cluster, or that a provider without hosts has. Store identifies the
// place where the machines live. When it differs from the one recorded at first use, the host or provider counts as
// unreachable: the listing is about other machines.
type Listing struct {
	Store    string
	Capacity Capacity // of the host
	// Unlimited is why machines may use more CPU and memory than their specifications say; empty: they may not.
	Unlimited string
	Machines  []Machine
	// Networks are the ranges from which the host alone assigns addresses to machines.
	Networks []netip.Prefix
	// SharedAddress is set if new machines are reached at the host's address, and not in its networks.
	SharedAddress bool
	// Address is the IP address on which the host publishes the ports of machines; "": it has none.
	Address string `json:",omitempty"`
	// Architecture is that of the host's CPU, as images name it, such as amd64; "": unknown.
	Architecture string `json:",omitempty"`
}

// Capacity is what a host has for machines. 0 is no limit.
type Capacity struct {
	CPUMillis int64 // thousandths of a core
	MemoryMiB int64
	Instances int64
}

// Compute makes and destroys machines.
//
// Each call names the host that the machine is on, which is empty if the provider has no hosts; see HostLister. A host
// that does not respond is Unavailable, and changes nothing for calls about others.
//
// Ensure creates the machine, or returns the existing one of the same instance; it does not start it. Ensure after
// Remove of the same instance returns StaleEpoch.
//
// Start starts a machine that Ensure made. Starting a running machine returns it. A machine that ran before and ended is
// not started again, but returned as STOPPED.
//
// Stop asks the machine to end, kills it after timeout, and returns when it no longer runs. Stopping a stopped or
// missing machine succeeds.
//
// Remove frees everything that the machine held, and kills it if it runs. Removing a missing machine succeeds and still
// prevents a later Ensure.
//
// List returns every machine on the host that is tagged with the cluster, or an error: a machine that is missing in a
// listing counts as lost. The hosts are listed at the same time. Callers never change a listing, so that a provider may
// return it again.
type Compute interface {
	ValidateSpec(spec MachineSpec) error // InvalidConfiguration with a message for the user
	Ensure(ctx context.Context, fence Fence, spec MachineSpec) (Machine, error)
	Start(ctx context.Context, fence Fence, host, instance string) (Machine, error)
	Stop(ctx context.Context, fence Fence, host, instance string, timeout time.Duration) error
	Remove(ctx context.Context, fence Fence, host, instance string) error
	List(ctx context.Context, host, cluster string) (Listing, error)
}

// SpecChecker is implemented by compute providers that ask another program about specifications. CheckSpec asks, and for
// a while ValidateSpec returns the same without asking. ValidateSpec accepts what was not checked lately.
type SpecChecker interface {
	CheckSpec(ctx context.Context, spec MachineSpec) error
}

// Host is a host that belongs to the provider's user. The service places machines on it.
type Host struct {
	ID   string
	Zone string
	// LostAfter is how long the host may be silent before its instances are replaced on others. 0:
	// DefaultHostLostAfter.
	LostAfter time.Duration
	// Added is zero unless the host comes from AddedHosts.
	Added autoscaling.AddedHost
}

// DefaultHostLostAfter is the default of Host.LostAfter.
const DefaultHostLostAfter = 5 * time.Minute

// HostLister is implemented by compute providers whose machines run on hosts that the service is to choose. Ensure makes
// each machine on the host that its specification names, and returns OutOfCapacity if the host cannot take it.
//
// Hosts returns all hosts, also those that do not respond, and waits for none of them: List shows what a host has. A
// provider that returns none chooses the places itself.
type HostLister interface {
	Hosts(ctx context.Context) ([]Host, error)
}

// HostProber is implemented by compute providers that use AddedHosts. They never choose places themselves, so they have
// no capacity while Hosts returns none.
//
// ProbeHost returns the store and capacity of a host that is about to be added, or an error with cause and remedy.
// With dryRun it changes nothing there, and may invent the store.
type HostProber interface {
	HostLister
	ProbeHost(ctx context.Context, h Host, dryRun bool) (Listing, error)
}

// HostJoiner is implemented by compute providers whose hosts can be the machines of a host group.
type HostJoiner interface {
	// HostUserData returns the configuration's own user data together with what makes the machine a host.
	HostUserData(ctx context.Context, instance, own string) (string, error)
	// JoinHost completes h.Added, which has the address, and lists the host. It fails, and changes nothing there,
	// unless the machine proves to be that of the instance h.ID.
	JoinHost(ctx context.Context, h *Host, cluster string) (Listing, error)
}

// HostFencer is implemented by compute providers that can make sure that nothing runs on a host, for example by switching
// its power off. The service fences hosts that are lost.
//
// FencesHosts reports whether the provider can do so now.
//
// FenceHost returns when no machine runs on the host, and none can start before the host responds again. It does not
// depend on the host's response. Repeating the call succeeds.
type HostFencer interface {
	FencesHosts() bool
	FenceHost(ctx context.Context, fence Fence, host string) error
}

// HostsOf returns the provider's hosts, or a single one without an id if it chooses the places itself.
func HostsOf(ctx context.Context, c Compute) ([]Host, error) {
	if prober, ok := c.(HostProber); ok {
		return prober.Hosts(ctx)
	}
	if lister, ok := c.(HostLister); ok {
		if hosts, err := lister.Hosts(ctx); err != nil || len(hosts) > 0 {
			return hosts, err
		}
	}
	return []Host{{}}, nil
}

// Result is what a call about several machines returns for one of them.
type Result struct {
	Machine Machine
	Err     error
}

// Launcher is implemented by compute providers that make and start many machines in one call for less than one by one.
//
// EnsureAll and StartAll do for each machine of one host what Ensure and Start do, and return a result for each, in the
// same order.
// They return when all are done, so they suit providers whose machines start quickly or at the same time.
type Launcher interface {
	EnsureAll(ctx context.Context, fence Fence, specs []MachineSpec) []Result
	StartAll(ctx context.Context, fence Fence, host string, instances []string) []Result
}

// Preparer is implemented by compute providers whose hosts can fetch beforehand what machines need, such as an image.
//
// Prepare returns when the host has what the specification needs, however long that takes. Repeating the call is cheap.
type Preparer interface {
	Prepare(ctx context.Context, host string, spec MachineSpec) error
}

// HostKeeper is implemented by compute providers that look after the disks and networks of their hosts.
type HostKeeper interface {
	// CheckHost returns nil if the host can create machines again after ErrHostBroken.
	CheckHost(ctx context.Context, host string) error
	// CheckPublishing returns ErrCannotPublish if a machine with published ports would not start on the host now. Any
	// other error means that the host has not answered.
	CheckPublishing(ctx context.Context, host string) error
	// PruneImages is called regularly with the images that are needed now. It may remove others that it has fetched.
	PruneImages(ctx context.Context, host string, needed []string, now time.Time) error
}

// ParkMode is how a machine is parked.
type ParkMode string

const (
	ParkStopped ParkMode = "STOPPED" // shut down; its disks stay
	// ParkEnded is ParkStopped that also parks a machine whose program has ended. Only a CommandRunner gets it.
	ParkEnded  ParkMode = "ENDED"
	ParkPaused ParkMode = "PAUSED" // frozen; its memory stays in use
	ParkSaved  ParkMode = "SAVED"  // its memory is on a disk
)

// Parker is implemented by compute providers that can park machines. A parked machine uses no CPU and runs again sooner
// than a new machine would.
//
// ParkModes returns the modes that the provider has. Without any, it does not park machines.
//
// Park parks a running machine and returns it as PARKED. With ParkStopped, it is killed after timeout if it does not end.
// It keeps its address if the platform can. A machine that does not run is returned as it is, and so is one that is
// parked in any mode. A machine that ends by itself during Park may count as parked.
//
// Resume lets a parked machine run again and returns it as RUNNING. Any other machine is returned as it is: one that
// ended by itself never runs again.
//
// Ensure and Start return a parked machine as PARKED. Stop ends it, so that it is STOPPED for good. Remove removes it.
// Park and Resume return NotFound and StaleEpoch as Start does.
type Parker interface {
	ParkModes() []ParkMode
	Park(ctx context.Context, fence Fence, host, instance string, mode ParkMode, timeout time.Duration) (Machine, error)
	Resume(ctx context.Context, fence Fence, host, instance string) (Machine, error)
}

// ReadinessNeeder is implemented by Parkers whose new machines must not be parked before a probe, a load balancer's port or
// a launch hook has shown that they are ready.
type ReadinessNeeder interface {
	NeedsReadiness()
}

// Watcher is implemented by compute providers that notice at once when machines end by themselves.
//
// Watch calls changed when it has begun to watch the host, and then after each change there. The call carries no data:
// the caller lists the host again. Watch returns when it can no longer notice changes, or when ctx ends. Calls of the
// provider may count as changes, too. Changes may be missed, so hosts are also listed without one.
type Watcher interface {
	Watch(ctx context.Context, host string, changed func()) error
}

// AdoptSpec says which machine an instance takes over.
type AdoptSpec struct {
	Instance  string
	Host      string // where the machine runs
	Group     string // full resource name of the group
	MachineID string
	// CreateTime is the time that Inspect returned, or zero if it is unknown. If the machine has another time, its name
	// was reused, and Adopt returns NotFound.
	CreateTime  time.Time
	StopTimeout time.Duration // from the stop signal to the kill
	Entrusted   bool          // the service may end the machine
}

// Adopter is implemented by compute providers that can take over existing machines, and release machines without ending
// them.
//
// Inspect returns a machine by the platform's name, which no other machine of the provider has. Instance and Cluster are
// those of its tag, or empty without one. It returns NotFound if no machine has the name. An empty host stands for all.
//
// Adopt tags a running machine. From then on the machine belongs to the instance: List returns it, and Stop and Remove
// end it, as if Ensure and Start had made it. Repeating the call for the same instance and machine returns the same
// machine. Adopt returns Conflict if the machine has the tag of another instance, if another machine has its address, or
// if the instance has another machine; and Failed if the machine does not run.
//
// Release removes the tag and leaves the machine running. Its address is given to no other machine while it runs. It
// keeps its platform name and may be adopted for another instance. Afterwards Ensure, Start and Adopt of the instance
// return StaleEpoch, and Stop and Remove succeed and do nothing. Releasing a missing, removed or released machine
// succeeds and still prevents a later Ensure or Adopt.
type Adopter interface {
	Inspect(ctx context.Context, host, machineID string) (Machine, error)
	Adopt(ctx context.Context, fence Fence, spec AdoptSpec) (Machine, error)
	Release(ctx context.Context, fence Fence, host, instance string) error
}

// Entry is one line of an access list.
type Entry struct {
	Address  string
	Instance string
}

// AccessList lets addresses into something, such as a database or a firewall.
//
// SetEntries replaces all entries of the list atomically. If it rejects some, it writes the rest and returns a Partial.
// CheckList returns an error if the list cannot be written now or has no room.
type AccessList interface {
	CheckList(ctx context.Context, list string) error
	SetEntries(ctx context.Context, fence Fence, list string, entries []Entry) error
}
