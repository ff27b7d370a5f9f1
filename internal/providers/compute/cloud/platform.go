// Package cloud turns the API of a cloud into a compute provider. It has what all clouds need: names and labels, a
// budget of requests, looking before creating, and waiting for slow changes.
package cloud

import (
	"context"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

// Platform translates calls into the requests of one cloud, and its errors into providers.Error with the cloud's own
// words. It sends all requests through the client that it got from Open, with the context of the call. It neither
// repeats a request nor waits for a server: a change returns once the cloud has accepted it, or once its task has
// ended if only that tells the outcome.
type Platform interface {
	providers.FieldUser
	// ValidateSpec makes no request.
	ValidateSpec(spec providers.MachineSpec) error
	// Store identifies the project, so that the credentials of another one do not make all machines look lost. It is
	// called for each listing.
	Store(ctx context.Context) (string, error)
	// Catalog returns what the cloud itself says about types and prices.
	Catalog(ctx context.Context) (autoscaling.Catalog, error)

	// List returns the servers that have the cluster's label. It may return others.
	List(ctx context.Context, cluster string) ([]Server, error)
	// Named returns the servers of exactly that name, whoever owns them.
	Named(ctx context.Context, name string) ([]Server, error)
	// Get returns NotFound only if the cloud itself says that the server does not exist. The cause is ErrDeleted if the
	// cloud shows it as deleted.
	Get(ctx context.Context, id string) (Server, error)

	// Create creates a server with spec.Labels, which include those of the service. It may boot the server. It returns
	// Conflict if the name is taken, and a Server without an ID if the cloud does not tell it.
	Create(ctx context.Context, name string, spec providers.MachineSpec) (Server, error)
	Start(ctx context.Context, s Server) error
	// Stop asks the system to shut down, or with force cuts its power. It succeeds if that is under way or done.
	Stop(ctx context.Context, s Server, force bool) error
	// Delete deletes a server in any state, and all that was created with it.
	Delete(ctx context.Context, s Server) error
	// Relabel replaces the labels of a server that has just been read, and changes nothing else. The new ones differ
	// only in those of the service. If it takes several requests, the server IsPartlyLabelled between them.
	Relabel(ctx context.Context, s Server, labels map[string]string) error
}

// State is the state of a server.
type State string

// The states. Their values are for messages.
const (
	Building State = "being created"
	Failed   State = "failed"   // its creation has failed
	Off      State = "off"      // it can be started, and is not known to have run
	Starting State = "starting" // for the first time or not
	Running  State = "running"  // also if it reboots, migrates or shuts down, or the cloud cannot tell
	Stopped  State = "stopped"  // it has run
	Deleting State = "being deleted"

	Unconfigured State = "not configured" // it waits for Configurer
	Unreachable  State = "unreachable"    // it exists, and nothing else is known; only List may say so
)

// Server is a machine as a cloud reports it.
type Server struct {
	ID         string
	Name       string
	Zone       string // where it runs; "": unknown
	Labels     map[string]string
	State      State
	Type       string   // its name; "": the cloud has none
	Cores      int      // of its type; 0: unknown
	Image      string   // the id of the one that it was created from; "": unknown
	Addresses  []string // the private one first
	CreateTime time.Time
	Message    string // why it is Stopped
	PoweredOff bool   // it is Stopped by a shutdown, or Off on a platform that does not remember starts
	Err        error  // why it has Failed, with a class; only Get has to set it
	// IsPartlyLabelled is set while it has the labels of the service, and List does not find it by them.
	IsPartlyLabelled bool
	// HasUnknownLabels is set if the labels cannot be read, so that it may be any instance's.
	HasUnknownLabels bool
	// InDoubt is set if it is Running without proof: it is frozen, reboots or shuts down, or the cloud cannot tell.
	InDoubt bool
	// Interrupted is set if it is Stopped from outside, as by a restart of its host.
	Interrupted bool
	// IsResumable is set if it is Stopped, and a Resumer can start it.
	IsResumable bool
	// BootEnd is until when it may miss a shutdown. Only Get sets it, on a platform that repeats the request.
	BootEnd time.Time
	// Age is set by List if State comes from statistics that may be older than the listing by so much.
	Age time.Duration
	// Uptime is for how long a Running guest had run without a break by then; 0: unknown.
	Uptime time.Duration
}
