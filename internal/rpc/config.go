package rpc

import (
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	"go.opentelemetry.io/otel/trace"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/audit"
)

// Config has the parts that the pipeline needs.
type Config struct {
	Node       Node
	Logger     hclog.Logger          // nil: none
	Registerer prometheus.Registerer // nil: none

	// LastKnown returns the state for STALE reads and for tokens, with its index. It may be newer than the applied one.
	// complete is false if it may lack changes that the node knew before it started. Nil: the applied state.
	LastKnown func() (view fsm.View, index uint64, complete bool)

	// Credentials are those of the gRPC server. Nil: it speaks in the clear.
	Credentials credentials.TransportCredentials
	Audit       *audit.Log // nil: none
	Limits      Limits
	Tracer      trace.Tracer // nil: there are no traces

	// DialOptions are for connections to the leader; transport credentials are
	// required.
	DialOptions []grpc.DialOption
	Auth        Auth
	// LeaderWait is how long a call waits for a leader, within the caller's own
	// deadline. 0: 2 s.
	LeaderWait time.Duration
	// TokenWait is how long a follower waits for a newer state if a token is unknown, since it may be new, or if its
	// state is too old to judge tokens, as after a restart. 0: 1 s.
	TokenWait time.Duration
}

// Check is the state of one part of the process, a line of /livez or /readyz.
type Check struct {
	Name    string
	Problem string // empty: the part works
}
