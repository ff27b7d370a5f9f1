package docker

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/system"
	"github.com/moby/moby/client"
	"golang.org/x/sync/singleflight"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/process/cgroup"
	"github.com/asctl/as/internal/trust/secret"
)

// engine is one container engine. Nothing that it remembers is needed: all can be read again, except old oom events.
type engine struct {
	connection
	node    providers.Dependencies
	host    string
	zone    string
	added   bool       // the host is in the replicated state, not in the settings
	address netip.Addr // where ports are published; zero: nowhere
	network string
	pull    string
	attach  providers.Attachable
	// relayImage and serviceSubnet are the settings of service names.
	relayImage    string
	serviceSubnet netip.Prefix
	verified      verifiedRelays
	private       *PrivatePorts // nil: the ports are open
	ports         privatePorts
	networkTurn   providers.Semaphore // one choice or removal of a namespace's network at a time
	networkUses   sync.Map            // the time of the last choice, by scope
	// registries has the credentials for registries, by domain.
	registries map[string]secret.Source
	cgroups    string // where control groups are mounted
	changes    providers.Semaphore
	pullStall  time.Duration
	podman     atomic.Bool
	clockAhead atomic.Int64 // of the host, in nanoseconds
	diskChecks singleflight.Group
	recordings sync.Map // of running commands: *recording by job
	starting   sync.Map // has the ids of the containers whose start is under way
	sizeChecks singleflight.Group
	probes     singleflight.Group
	loads      singleflight.Group // by namespace
	origins    answers[bool]      // of registryMayHave

	mountChoices    providers.Semaphore // one at a time
	lastMeasurement atomic.Pointer[hostMeasurement]
	others          atomic.Pointer[otherUse]
	hostKill        atomic.Int64 // the time of the last oom event for the host's memory, by the host's clock

	mu        sync.Mutex
	capacity  providers.Capacity
	facts     facts
	measured  time.Time
	probed    probed
	lastStart confirmedStart
	networks  networks
	last      lastListing
	inspected map[string]inspection // by container
	meters    map[string]*meter     // by container
	kills     map[string][]int64    // by container: the times of its oom events
	ledgers   map[string][]entry    // by key, as of the last sweep
	sizes     map[string]*int64     // by volume, as last measured; the map never changes
	nextStats time.Time
	swept     time.Time

	logsHung    time.Time
	keptSwept   time.Time
	newlyKept   int // outputs since then
	failedPulls map[failedPull]time.Time
	pulling     map[string]int // how many pulls are under way, by image
}

func newEngine(id string, h Host, s *Settings) (*engine, error) {
	e := &engine{
		host: id, zone: h.Zone, address: h.address(), network: s.Network, pull: s.Pull, registries: s.Registries,
		attach: s.Attach, connection: connection{settings: h},
		relayImage: s.relayImage(), serviceSubnet: s.serviceSubnet(),
		private: s.PrivatePorts, networkTurn: make(providers.Semaphore, 1),
		ports:   privatePorts{turn: make(providers.Semaphore, 1), resolved: resolvedNames{}},
		cgroups: cgroup.Mount, changes: make(providers.Semaphore, s.Concurrency),
		mountChoices: make(providers.Semaphore, 1),
		capacity:     providers.Capacity{Instances: h.Instances},
		pullStall:    pullStall, failedPulls: map[failedPull]time.Time{}, pulling: map[string]int{},
	}
	return e, e.renewClient()
}

// inspect returns the container with that name or id, or nil if there is none.
func (e *engine) inspect(ctx context.Context, name string) (*container.InspectResponse, error) {
	found, err := e.client().ContainerInspect(ctx, name, client.ContainerInspectOptions{})
	if errdefs.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, e.failed(err, "inspect container %s", name)
	}
	return &found.Container, nil
}

// facts are what an engine reports of its setup.
type facts struct {
	architecture string
	versions     string // of the engine and its runtimes, whose upgrades may change what containers get
	logDriver    string
	liveRestore  bool
}

func factsOf(info system.Info) facts {
	return facts{
		architecture: imageArchitecture(info.Architecture), logDriver: info.LoggingDriver,
		versions:    info.ServerVersion + " " + info.ContainerdCommit.ID + " " + info.RuncCommit.ID,
		liveRestore: info.LiveRestoreEnabled,
	}
}

// knownFacts returns the zero value before the first call of measure.
func (e *engine) knownFacts() facts {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.facts
}

// forgetSetup is for an engine that may have restarted with other settings.
func (e *engine) forgetSetup() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.measured = time.Time{}
	e.probed = probed{}
}

// capacityMemory is how long a capacity is remembered: the engine starts other programs to report it.
const capacityMemory = time.Minute

// measure returns what the host has, and notes its facts and whether its engine is Podman.
func (e *engine) measure(ctx context.Context) (providers.Capacity, error) {
	e.mu.Lock()
	capacity, measured := e.capacity, e.measured
	e.mu.Unlock()
	if !measured.IsZero() && time.Since(measured) < capacityMemory {
		return capacity, nil
	}
	info, err := e.client().Info(ctx, client.InfoOptions{})
	if err != nil {
		return capacity, e.failed(err, "read the capacity")
	}
	capacity.CPUMillis, capacity.MemoryMiB = int64(info.Info.NCPU)*1000, info.Info.MemTotal>>20
	if hostTime, err := time.Parse(time.RFC3339Nano, info.Info.SystemTime); err == nil {
		e.clockAhead.Store(int64(time.Until(hostTime)))
	}
	e.identify(ctx)
	e.mu.Lock()
	defer e.mu.Unlock()
	e.capacity, e.measured = capacity, time.Now()
	e.facts = factsOf(info.Info)
	return capacity, nil
}

// failed returns the error of a call with its class. Errors of the engine itself, such as a full disk, may be about a
// call that has taken effect.
func (e *engine) failed(err error, format string, args ...any) error {
	if known, ok := errors.AsType[*providers.Error](err); ok {
		return known
	}
	class := providers.UnknownOutcome
	switch {
	case e.tunnel == nil && notSent(err), errdefs.IsUnavailable(err):
		class = providers.Unavailable
	case errdefs.IsInvalidArgument(err):
		class = providers.InvalidConfiguration
	case errdefs.IsNotFound(err):
		class = providers.NotFound
	case errdefs.IsConflict(err):
		class = providers.Conflict
	case errdefs.IsUnauthorized(err), errdefs.IsPermissionDenied(err):
		class = providers.Unauthorized
	}
	failure := providers.Errorf(class, "host %s: "+format+": %w", append(append([]any{e.host}, args...), err)...)
	failure.Answered = errdefs.IsInternal(err)
	return failure
}

// notSent reports whether there was no connection to the engine. The client calls all broken connections so, but keeps
// the cause if a request may have been sent.
func notSent(err error) bool {
	if !client.IsErrConnectionFailed(err) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return false
	}
	broken, ok := errors.AsType[*net.OpError](err)
	return !ok || broken.Op == "dial"
}
