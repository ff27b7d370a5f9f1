package providers

import (
	"context"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// Target is one member of a balancer's pool.
type Target struct {
	Instance string
	Address  string // IP address
	Port     int32
	Weight   int32
	Drain    bool // no new traffic; open requests may finish
	// Unhealthy is set if the instance is marked unhealthy, or fails a check other than the pool's. It gets no new traffic
	// while the pool has a healthy target. The pool goes on checking it.
	Unhealthy bool
	// Cohort names the targets whose traffic the built-in balancer counts together; "": it is not counted apart.
	Cohort string `json:",omitempty"`
	// Group is the uid of the instance's group, and GroupPort the port that Port is the endpoint of. The built-in balancer
	// finds the target's host names by them.
	Group     string `json:",omitempty"`
	GroupPort int32  `json:",omitempty"`
	// CheckPath and CheckHost replace the path and the Host of the built-in balancer's check, unless they are empty.
	CheckPath string `json:",omitempty"`
	CheckHost string `json:",omitempty"`
	// The built-in balancer raises the target's share for SlowStart from ServingSince, in Unix nanoseconds; 0: not yet.
	SlowStart    time.Duration `json:",omitempty"`
	ServingSince int64         `json:",omitempty"`
	// CheckTimeout replaces the timeout of the built-in balancer's check, unless it is 0.
	CheckTimeout time.Duration `json:",omitempty"`
	// Concurrency and QueueTimeout are the group's settings for the queue of the built-in balancer.
	Concurrency  autoscaling.Concurrency `json:",omitempty"`
	QueueTimeout time.Duration           `json:",omitempty"`
	// Affinity is the group's setting for the built-in balancer. Version is set while a refresh runs or rolls back.
	Affinity autoscaling.Affinity `json:",omitempty"`
	Version  TargetVersion        `json:",omitzero"`
	// RequestHeaders makes the built-in balancer send X-Request-Id and X-Request-Start.
	RequestHeaders bool `json:",omitempty"`
}

// TargetVersion is the place of a target in its group's refresh.
type TargetVersion struct {
	Name      string // the same for all targets that run the same program
	IsGoal    bool   // the refresh moves the group to this version
	RollsBack bool   // the refresh does
	Created   int64  // the instance, in Unix seconds
}

// TargetSet is the whole membership of a pool. Index is the index of the applied state that the set was read from. A
// balancer that is served by the nodes themselves is done when the nodes have applied that index.
type TargetSet struct {
	Index   uint64
	Targets []Target
	// Registered reports whether the pool has accepted the instance before. Nil: it has accepted none.
	Registered func(instance string) bool
}

// TargetHealth is the health of a target as the balancer sees it.
type TargetHealth string

const (
	TargetUnknown   TargetHealth = "UNKNOWN" // no check has finished yet
	TargetHealthy   TargetHealth = "HEALTHY"
	TargetUnhealthy TargetHealth = "UNHEALTHY"
)

// TargetStatus is the state of one target in a balancer.
type TargetStatus struct {
	Instance     string
	Health       TargetHealth
	Message      string // the error of the last check
	OpenRequests int32  // requests or connections in flight on all nodes
	Drain        bool   // gets no new traffic
	Redirected   bool   // the last check passed with a redirect
}

// Pool describes an existing pool.
type Pool struct {
	HasHealthCheck bool
}

// PortNamer is implemented by balancers whose pools may have a port for the targets that name none.
type PortNamer interface {
	// DefaultPort returns that port, or 0. It makes no request.
	DefaultPort(pool string) int32
}

// Balancer puts targets behind the pools of a load balancer.
//
// SetTargets returns when the pool serves exactly that set; targets in Drain get no new traffic. An instance may have
// several targets in a pool, with different ports. Status returns one status for each instance of the last set, see
// StatusOfInstances. If SetTargets rejects some targets, it writes the rest and returns a Partial.
type Balancer interface {
	CheckPool(ctx context.Context, pool string) (Pool, error) // NotFound if the pool does not exist
	SetTargets(ctx context.Context, fence Fence, pool string, set TargetSet) error
	Status(ctx context.Context, pool string) ([]TargetStatus, error)
}

// PassReporter is implemented by balancers that check a target as its group says.
type PassReporter interface {
	// HasPassed reports whether the target has passed a check with its present path, host name and timeout.
	HasPassed(pool string, t Target) bool
}

// StatusWatcher is implemented by balancers that notice when the result of Status changes. WatchStatus returns a
// function that waits for the first change after the call of WatchStatus, or for the end of ctx. The wake-up carries no
// data: the caller reads Status again.
type StatusWatcher interface {
	WatchStatus() (wait func(ctx context.Context) error)
}

// Traffic counts what one process of a balancer has passed on for a pool since the process began. In mode tcp, requests
// are connections.
type Traffic struct {
	Process  string
	Requests uint64
	Errors   uint64 // responses with a status from 500; in mode tcp, connections that reached no target
	Rejected uint64 // requests that were shed because the targets were busy; they count in Requests
	// Unanswered counts slow requests whose clients left before the response. They are not in Errors.
	Unanswered uint64
	Open       int64 // requests in flight
	// OpenOn has those that each instance has; nil: not counted.
	OpenOn map[string]int32
	// Outcomes has what each instance has ended, where a missing one has ended nothing; nil: not counted.
	Outcomes map[string]autoscaling.TaskCounts
	// Awaited has the open requests of the instances with any. A balancer whose Cohorts show hangs leaves it empty.
	Awaited map[string]int32
	// IsTCP is set if the pool passes connections on, and so sees no responses.
	IsTCP bool
	// IsSticky is set if the balancer's own settings send the same clients or paths to the same instance.
	IsSticky bool
	// Age is how long ago the counts were taken; 0: during the call.
	Age time.Duration
	// Latencies of the requests that have ended since the process began; nil: not measured.
	Latencies Latencies
	Cohorts   map[string]CohortCounts // by Target.Cohort
	Responses map[string]Responses    // by the uid of each group with a latency objective
	Queues    map[string]Queue        // by the uid of each group that has had a request; nil: there is no queue
	// Groups has the part of each group with host names by its uid, and that of all other groups under "". It is nil if
	// the pool has no host names.
	Groups map[string]GroupTraffic
	// Silent means that the process could not be read and may still pass on requests. Only Process is set then.
	Silent bool
}

// GroupTraffic is the part of Traffic that was for a group's host names.
type GroupTraffic struct {
	Requests, Errors, Rejected uint64
	Unanswered                 uint64
	Open                       int64
	Latencies                  Latencies
}

// TrafficReporter is implemented by balancers that count requests. Traffic returns an entry for every process that may
// serve the pool, also for the silent ones.
type TrafficReporter interface {
	Traffic(ctx context.Context, pool string) ([]Traffic, error)
}
