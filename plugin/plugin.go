// Package plugin makes a compute provider of asserver out of a few functions that make and end machines.
//
// A program with a Platform calls Serve. asserver connects to it, as the provider type "plugin" in its configuration:
//
//	err := plugin.Serve(ctx, platform, plugin.Options{
//		Address: "unix:///run/as/plugin.sock", Directory: "/var/lib/my-plugin",
//	})
//
// The package keeps the rules of the protocol, which proto/provider/v1 explains: it makes one machine for each instance
// whatever is repeated or interrupted, refuses leaders that were deposed, and starts nothing that ended. For this it
// keeps a ledger in Options.Directory, which must survive restarts and must be backed up with nothing else: a plug-in
// whose ledger is lost counts as another platform, and its machines are left alone.
package plugin

import (
	"context"
	"io"
	"time"

	"github.com/asctl/as/proto/provider/v1"
)

// Platform makes and ends machines. The name of a machine is given to Create, begins with "as-", and is unique.
//
// The host is one of HostLister's, or empty. Calls about one instance are made one after the other, calls about several
// at the same time. They end when ctx does. An Error says what is known about a failure; after any other error, the
// outcome counts as unknown.
type Platform interface {
	// Create makes a machine without starting it. When it returns, List has the machine. It is called again with the
	// same name if List does not have the machine after an unknown outcome. A platform that may still be making it must
	// then refuse the name.
	Create(ctx context.Context, name string, spec *providerv1.MachineSpec) error
	// Start starts a machine that never ran, and returns when it runs.
	Start(ctx context.Context, host, name string) error
	// Stop asks a machine to end, kills it after the time-out, and returns when it no longer runs.
	Stop(ctx context.Context, host, name string, timeout time.Duration) error
	// Delete frees everything that a machine has, and kills it if it runs.
	Delete(ctx context.Context, host, name string) error
	// List returns the machines on the host. If the name is not empty, only that machine is needed. Machines that
	// Create did not make may be among them.
	List(ctx context.Context, host, name string) ([]Machine, error)
}

// Machine is a machine of a Platform.
type Machine struct {
	Name string
	// State is RUNNING from Start on, also while the machine boots. A platform that does not distinguish machines that
	// never ran from those that ended returns STOPPED for both.
	State     State
	Addresses []string // IP addresses, the main one first; best from Create on
	Message   string   // why it is STOPPED
	// CreateTime and Zone are those of machines that Create did not make, if they are known. Instances can take over
	// such machines. The time tells whether a name was used again.
	CreateTime time.Time
	Zone       string
	// Endpoints say where ports of a running machine are reached, if not at its main address: IP:PORT by port of the
	// specification.
	Endpoints map[int32]string
}

// State is the state of a machine.
type State = providerv1.Machine_State

// The states of machines.
const (
	Created = providerv1.Machine_CREATED
	Running = providerv1.Machine_RUNNING
	Parked  = providerv1.Machine_PARKED
	Stopped = providerv1.Machine_STOPPED
)

// Validator is implemented by platforms that cannot make every machine. Validate is called when a configuration is
// written. Its error refuses the configuration and is shown to the user, unless its class is Unavailable.
type Validator interface {
	Validate(ctx context.Context, spec *providerv1.MachineSpec) error
}

// Finder is implemented by platforms that can be asked for one machine, without a listing. FindMachine returns nil
// and no error if it does not exist. No machine is then replaced only because List has omitted it.
type Finder interface {
	FindMachine(ctx context.Context, host, name string) (*Machine, error)
}

// Host is a host on which asserver places machines. A capacity of 0 is no limit.
type Host struct {
	ID, Zone  string
	LostAfter time.Duration // silence after which its instances are replaced on others; 0: 5 minutes
	CPUMillis int64         // thousandths of a core
	MemoryMiB int64
	Instances int64
}

// HostLister is implemented by platforms with hosts that asserver is to choose. Hosts waits for none of them.
type HostLister interface {
	Hosts(ctx context.Context) ([]Host, error)
}

// HostFencer is implemented by platforms that can make sure that no machine runs on a host that does not respond, for
// example by switching its power off. FenceHost returns when that is certain. asserver calls it for hosts that are lost.
type HostFencer interface {
	FenceHost(ctx context.Context, host string) error
}

// Offerer is implemented by platforms with types of machines.
type Offerer interface {
	Offerings(ctx context.Context) ([]*providerv1.OfferingsResponse_Offering, error)
}

// Watcher is implemented by platforms that notice when machines end by themselves. Watch calls changed when it has
// begun and after each change, until ctx ends.
type Watcher interface {
	Watch(ctx context.Context, host string, changed func()) error
}

// Parker is implemented by platforms whose machines can rest and run again. A machine that was parked is listed as
// PARKED or STOPPED.
type Parker interface {
	ParkModes() []providerv1.ParkRequest_Mode
	Park(ctx context.Context, host, name string, mode providerv1.ParkRequest_Mode, timeout time.Duration) error
	Resume(ctx context.Context, host, name string) error
}

// Meter is implemented by platforms that measure machines. Usage returns what those that run use, by name.
type Meter interface {
	Usage(ctx context.Context, host string) (map[string]*providerv1.UsageResponse_Usage, error)
}

// LogReader is implemented by platforms that keep the output of machines. Logs returns the last lines, or all if tail
// is negative, and goes on with new output if follow is set.
type LogReader interface {
	Logs(ctx context.Context, host, name string, tail int, follow bool) (io.ReadCloser, error)
}

// TimedLogReader is a LogReader that knows when lines were written. LogsSince is Logs without the lines from before since.
// Other platforms return those lines, too.
type TimedLogReader interface {
	LogReader
	LogsSince(ctx context.Context, host, name string, since time.Time, tail int, follow bool) (io.ReadCloser, error)
}
