package rest

import (
	"context"
	"fmt"
	"net/http"

	"github.com/grpc-ecosystem/grpc-gateway/v2/runtime"
	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/console"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Config has the parts that the HTTP face needs beside the pipeline.
type Config struct {
	// Hosts are the names by which HTTP callers reach this server, besides
	// localhost and IP addresses; a request with another Host is refused.
	Hosts []string

	// Live and Ready return the state of the process; each part is a line of
	// /livez?verbose and /readyz?verbose. Nil: there are no parts.
	Live  func() []rpc.Check
	Ready func() []rpc.Check

	Gatherer prometheus.Gatherer // what /metrics shows; nil: there is no such page
	// MetricsOpen shows /metrics and the OpenAPI documents to callers without credentials.
	MetricsOpen bool
	Logger      hclog.Logger // nil: none

	Dialects Claimant // the APIs of other clouds; nil: none
}

// Claimant is a handler that shares the listener, and gets the requests that it claims.
type Claimant interface {
	http.Handler
	Claims(*http.Request) bool
}

// handler serves HTTP for one rpc.Server.
type handler struct {
	server *rpc.Server
	logger hclog.Logger
}

// New returns the handler of everything under /v1, and of the OpenAPI documents, /livez,
// /readyz, /metrics and the console.
func New(server *rpc.Server, cfg Config) (http.Handler, error) {
	h := &handler{server: server, logger: cfg.Logger}
	if h.logger == nil {
		h.logger = hclog.NewNullLogger()
	}
	gateway, err := h.newGateway()
	if err != nil {
		return nil, err
	}
	mux := http.NewServeMux()
	mux.Handle("/", h.limited(h.withinBudget(gateway)))
	mux.Handle("GET "+console.Path, console.Handler())
	mux.Handle("GET /{$}", http.RedirectHandler(console.Path, http.StatusFound))
	h.registerOperational(mux, cfg)
	return h.recovering(h.guarded(cfg.Hosts, h.sharing(cfg.Dialects, mux))), nil
}

// sharing passes each request that other claims to it, with its body read within the limits, and the rest to own.
func (h *handler) sharing(other Claimant, own http.Handler) http.Handler {
	if other == nil {
		return own
	}
	limited := h.limited(other)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if other.Claims(r) {
			limited.ServeHTTP(w, r)
		} else {
			own.ServeHTTP(w, r)
		}
	})
}

// newGateway returns the handler that makes calls of requests.
func (h *handler) newGateway() (http.Handler, error) {
	var gateway *runtime.ServeMux
	gateway = runtime.NewServeMux(
		runtime.WithMarshalerOption(runtime.MIMEWildcard, jsonMarshaler{}),
		runtime.WithIncomingHeaderMatcher(incomingHeader),
		runtime.WithOutgoingHeaderMatcher(outgoingHeader),
		runtime.WithOutgoingTrailerMatcher(func(string) (string, bool) { return "", false }),
		runtime.WithForwardResponseRewriter(preferPrepared),
		runtime.WithErrorHandler(h.callError),
		runtime.WithRoutingErrorHandler(h.routingError),
		runtime.WithMiddlewares(h.matchVerbs(func() *runtime.ServeMux { return gateway }), h.knownQuery(queryParameters())),
		runtime.WithDisablePathLengthFallback(),
		runtime.WithDisableHTTPMethodOverride(),
		runtime.WithWriteContentLength(),
	)
	ctx := context.Background() // the registrations do not keep it
	channel := h.server.Channel()
	for _, err := range []error{
		pb.RegisterConfigurationServiceHandlerClient(ctx, gateway, pb.NewConfigurationServiceClient(channel)),
		pb.RegisterRuleServiceHandlerClient(ctx, gateway, pb.NewRuleServiceClient(channel)),
		pb.RegisterAlarmTaskServiceHandlerClient(ctx, gateway, pb.NewAlarmTaskServiceClient(channel)),
		pb.RegisterScheduledTaskServiceHandlerClient(ctx, gateway, pb.NewScheduledTaskServiceClient(channel)),
		pb.RegisterInstanceServiceHandlerClient(ctx, gateway, pb.NewInstanceServiceClient(channel)),
		pb.RegisterLifecycleHookServiceHandlerClient(ctx, gateway, pb.NewLifecycleHookServiceClient(channel)),
		pb.RegisterNotificationServiceHandlerClient(ctx, gateway, pb.NewNotificationServiceClient(channel)),
		pb.RegisterActivityServiceHandlerClient(ctx, gateway, pb.NewActivityServiceClient(channel)),
		pb.RegisterMetricServiceHandlerClient(ctx, gateway, pb.NewMetricServiceClient(channel)),
		pb.RegisterCostServiceHandlerClient(ctx, gateway, pb.NewCostServiceClient(channel)),
		pb.RegisterRequestServiceHandlerClient(ctx, gateway, pb.NewRequestServiceClient(channel)),
		pb.RegisterNamespaceServiceHandlerClient(ctx, gateway, pb.NewNamespaceServiceClient(channel)),
		pb.RegisterHostServiceHandlerClient(ctx, gateway, pb.NewHostServiceClient(channel)),
		pb.RegisterCertificateServiceHandlerClient(ctx, gateway, pb.NewCertificateServiceClient(channel)),
		pb.RegisterBackupServiceHandlerClient(ctx, gateway, pb.NewBackupServiceClient(channel)),
		pb.RegisterVolumeServiceHandlerClient(ctx, gateway, pb.NewVolumeServiceClient(channel)),
		pb.RegisterSecretServiceHandlerClient(ctx, gateway, pb.NewSecretServiceClient(channel)),
		pb.RegisterMetricSourceServiceHandlerClient(ctx, gateway, pb.NewMetricSourceServiceClient(channel)),
		pb.RegisterImageServiceHandlerClient(ctx, gateway, pb.NewImageServiceClient(channel)),
		pb.RegisterTokenServiceHandlerClient(ctx, gateway, pb.NewTokenServiceClient(channel)),
		pb.RegisterClusterServiceHandlerClient(ctx, gateway, pb.NewClusterServiceClient(channel)),
		pb.RegisterEventServiceHandlerClient(ctx, gateway, pb.NewEventServiceClient(channel)),
		gateway.HandlePath(http.MethodGet, "/v1/events:watch", h.watchHandler(gateway, pb.NewEventServiceClient(channel))),
		gateway.HandlePath(http.MethodGet, "/v1/{name=namespaces/*/groups/*/instances/*}:logs",
			followHandler(h, gateway, pb.InstanceService_StreamInstanceLogs_FullMethodName,
				func(req *pb.StreamInstanceLogsRequest, path map[string]string) { req.Name = path["name"] },
				pb.NewInstanceServiceClient(channel).StreamInstanceLogs)),
		pb.RegisterJobServiceHandlerClient(ctx, gateway, pb.NewJobServiceClient(channel)),
		gateway.HandlePath(http.MethodGet, "/v1/{name=namespaces/*/groups/*/jobs/*}:logs",
			followHandler(h, gateway, pb.JobService_StreamJobLogs_FullMethodName,
				func(req *pb.StreamJobLogsRequest, path map[string]string) { req.Name = path["name"] },
				pb.NewJobServiceClient(channel).StreamJobLogs)),
		gateway.HandlePath(http.MethodGet, "/v1/audit:tail", followHandler(h, gateway, pb.AuditService_TailAuditLog_FullMethodName,
			func(*pb.TailAuditLogRequest, map[string]string) {}, pb.NewAuditServiceClient(channel).TailAuditLog)),
		gateway.HandlePath(http.MethodGet, "/v1/cluster/snapshot", h.snapshotHandler(gateway, pb.NewClusterServiceClient(channel))),
		gateway.HandlePath(http.MethodGet, targetsPath, h.targetsHandler(gateway, pb.NewInstanceServiceClient(channel))),
		// The gateway compares a path with the newest patterns first, and most requests are about groups. The pattern of a
		// group also matches its path with a verb, so verbs of other services come before it.
		pb.RegisterGroupServiceHandlerClient(ctx, gateway, pb.NewGroupServiceClient(preparedChannel{channel})),
		pb.RegisterDecisionServiceHandlerClient(ctx, gateway, pb.NewDecisionServiceClient(channel)),
	} {
		if err != nil {
			return nil, fmt.Errorf("register REST: %w", err)
		}
	}
	return gateway, nil
}

// incomingHeader maps the headers of callers that become metadata.
func incomingHeader(key string) (string, bool) {
	switch key {
	case "X-Request-Id":
		return rpc.HeaderRequestID, true
	case "As-Principal":
		return rpc.HeaderPrincipal, true
	case "As-Mark":
		return rpc.HeaderMark, true
	case "Traceparent":
		return rpc.HeaderTraceParent, true
	case "Tracestate":
		return rpc.HeaderTraceState, true
	}
	return "", false
}

// outgoingHeader maps the metadata of responses that become headers.
func outgoingHeader(key string) (string, bool) {
	return key, key == rpc.HeaderAppliedIndex || key == rpc.HeaderAge || key == rpc.HeaderEventIndex || key == rpc.HeaderWarning
}
