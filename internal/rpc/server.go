package rpc

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"buf.build/go/protovalidate"
	"github.com/fullstorydev/grpchan/inprocgrpc"
	"github.com/hashicorp/go-hclog"
	"go.opentelemetry.io/otel/trace"
	"golang.org/x/sync/semaphore"
	"google.golang.org/grpc"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/reflection"

	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/audit"
)

// MaxRequest bounds the bytes of a request, in gRPC and in HTTP.
const MaxRequest = 4 << 20

// streamWorkers is the number of goroutines that serve calls. They are kept: a new
// goroutine for each call would have to grow its stack first. A call that waits for
// the log holds its worker.
const streamWorkers = 256

// defaultLeaderWait covers an election by time-out; see Config.LeaderWait.
const defaultLeaderWait = 2 * time.Second

// Server is the call pipeline of one node. Services are registered before it
// serves; each of their calls passes the pipeline.
type Server struct {
	lastKnown  func() (fsm.View, uint64, bool)
	node       Node
	auth       Auth
	leaderWait time.Duration
	tokenWait  time.Duration
	logger     hclog.Logger
	validator  protovalidate.Validator
	metrics    *callMetrics
	audit      *audit.Log
	tracer     trace.Tracer
	limiters   *limiters
	ids        *callIDs
	codec      codec
	peers      *peers
	arrivals   *arrivals
	load       load
	tokens     tokens
	denials    failures // the denied calls of each source that the audit log has
	sessions   sessions
	forwarding *semaphore.Weighted // bytes of large requests on their way to the leader
	background []backgroundPart
	stopping   chan struct{}
	health     *health.Server
	grpc       *grpc.Server
	channel    *inprocgrpc.Channel
	redact     Redact // may be nil

	forwardedStreams atomic.Int64
	waitingAnswers   atomic.Int64 // bytes, see awaitRoom
}

// backgroundPart serves all callers while the server runs.
type backgroundPart struct {
	name string
	run  func(context.Context)
}

// compiledRules returns the rules of the .proto files. Compiling them takes some 50 ms, so the
// servers of a process share them.
var compiledRules = sync.OnceValues(func() (protovalidate.Validator, error) {
	return protovalidate.New(protovalidate.WithMessages(requests()...))
})

// New returns a server without services of the API. It starts nothing: Run must run
// while the server serves.
func New(cfg Config) (*Server, error) {
	validator, err := compiledRules()
	if err != nil {
		return nil, fmt.Errorf("compile the rules of the .proto files: %w", err)
	}
	requestShapes() // now, and not with the first call
	s := &Server{
		node:       cfg.Node,
		lastKnown:  cfg.LastKnown,
		auth:       cfg.Auth,
		leaderWait: cfg.LeaderWait,
		tokenWait:  cmp.Or(cfg.TokenWait, defaultTokenWait),
		logger:     cfg.Logger,
		validator:  validator,
		metrics:    newMetrics(cfg.Registerer),
		audit:      cfg.Audit,
		tracer:     cfg.Tracer,
		limiters:   newLimiters(cfg.Limits),
		ids:        newCallIDs(),
		codec:      newCodec(),
		arrivals:   newArrivals(),
		forwarding: semaphore.NewWeighted(maxForwarding),
		sessions:   sessions{open: map[*Call]context.CancelCauseFunc{}},
		stopping:   make(chan struct{}),
		health:     health.NewServer(),
		channel:    new(inprocgrpc.Channel).WithCloner(cloner{}),
	}
	if s.lastKnown == nil {
		s.lastKnown = func() (fsm.View, uint64, bool) {
			index, _ := s.node.Applied() // read first: the state may be newer
			return s.node.View(), index, true
		}
	}
	if s.leaderWait == 0 {
		s.leaderWait = defaultLeaderWait
	}
	if s.logger == nil {
		s.logger = hclog.NewNullLogger()
	}
	s.peers = newPeers(s.codec, cfg.DialOptions)
	s.grpc = grpc.NewServer(slices.Concat([]grpc.ServerOption{
		grpc.ForceServerCodecV2(s.codec),
		grpc.NumStreamWorkers(streamWorkers),
		grpc.MaxRecvMsgSize(MaxRequest),
		grpc.ChainUnaryInterceptor(s.recoverUnary),
		grpc.ChainStreamInterceptor(s.recoverStream, s.guardReflection),
	}, s.boundedGRPC(cfg.Credentials))...)
	grpc_health_v1.RegisterHealthServer(s.grpc, s.health)
	reflection.Register(s.grpc)
	s.Background("follow the leader", func(ctx context.Context) { s.peers.followLeader(ctx, s.node) })
	s.Background("arrivals", s.arrivals.run)
	if s.auth.Enabled {
		s.Background("tokens", s.endSessions)
	}
	s.Background("call paths", func(ctx context.Context) { s.peers.watchPaths(ctx, s.node) })
	return s, nil
}

// Register offers a service of the API over gRPC and over Channel. It is called
// before the server serves.
func (s *Server) Register(desc grpc.ServiceDesc, service any) {
	routed := s.routed(desc)
	s.grpc.RegisterService(routed, service)
	s.channel.RegisterService(routed, service)
}

// Background makes Run run a part until its context ends, and again after a panic.
// It is called before Run.
func (s *Server) Background(name string, run func(context.Context)) {
	s.background = append(s.background, backgroundPart{name, run})
}

// Node returns the node that the server belongs to.
func (s *Server) Node() Node { return s.node }

// Audit returns the node's audit log; nil: it keeps none.
func (s *Server) Audit() *audit.Log { return s.audit }

// GRPC returns the gRPC server: all services, health and reflection. More may be
// registered before it serves.
func (s *Server) GRPC() *grpc.Server { return s.grpc }

// Channel returns a connection within the process. Its calls pass the same pipeline
// as those over gRPC. Messages sent over it must not be used again by the sender.
func (s *Server) Channel() grpc.ClientConnInterface { return s.channel }

// SetServing sets what the gRPC health service reports.
func (s *Server) SetServing(serving bool) {
	status := grpc_health_v1.HealthCheckResponse_NOT_SERVING
	if serving {
		status = grpc_health_v1.HealthCheckResponse_SERVING
	}
	s.health.SetServingStatus("", status)
}

// Run runs the background parts until ctx ends. Then it ends the streams that have
// no end of their own, so that both servers can be stopped gracefully. It is called
// once.
func (s *Server) Run(ctx context.Context) error {
	var wait sync.WaitGroup
	for _, part := range s.background {
		wait.Go(func() { s.keep(ctx, part) })
	}
	wait.Wait()
	s.health.Shutdown()
	close(s.stopping)
	return nil
}

// Stopping returns a channel that is closed when streams without an end of their
// own have to end.
func (s *Server) Stopping() <-chan struct{} { return s.stopping }

// Close closes the connections to other nodes. It is called after the servers have
// stopped.
func (s *Server) Close() { s.peers.close() }
