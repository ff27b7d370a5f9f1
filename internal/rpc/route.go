package rpc

import (
	"context"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// place is the node that handles a method.
type place uint8

const (
	onLeader place = iota // the method changes something, or needs what only the leader has
	onReader              // the leader, unless the message asks for STALE
	anywhere              // the node that was called
)

// handledAnywhere are the methods that need no leader. A method is a read if its request
// has the field consistency.
var handledAnywhere = map[string]bool{
	pb.EventService_WatchEvents_FullMethodName:           true,
	pb.ClusterService_GetClusterStatus_FullMethodName:    true,
	pb.ClusterService_CollectDiagnostics_FullMethodName:  true,
	pb.InstanceService_StreamInstanceLogs_FullMethodName: true,
	pb.InstanceService_ExecInstance_FullMethodName:       true,
	pb.JobService_StreamJobLogs_FullMethodName:           true,
	pb.RequestService_QueryRequests_FullMethodName:       true,
	pb.AuditService_TailAuditLog_FullMethodName:          true,
	pb.TokenService_WhoAmI_FullMethodName:                true,
}

// repeatable are the methods without consistency that may be carried out twice: a
// forwarded call is repeated when its connection breaks. Queries change nothing; a
// heartbeat moves a deadline to where the next one moves it again.
var repeatable = map[string]bool{
	pb.BackupService_GetBackupStatus_FullMethodName:                       true,
	pb.BackupService_FindBackups_FullMethodName:                           true,
	pb.ConfigurationService_InspectImage_FullMethodName:                   true,
	pb.InstanceService_CheckBusy_FullMethodName:                           true,
	pb.MetricSourceService_TestMetricSource_FullMethodName:                true,
	pb.MetricService_QueryMetrics_FullMethodName:                          true,
	pb.RequestService_QueryRequests_FullMethodName:                        true,
	pb.LifecycleHookService_RecordLifecycleActionHeartbeat_FullMethodName: true,
}

// route is what the pipeline knows of a method, from its descriptor.
type route struct {
	method      string // "/autoscaling.v1.GroupService/GetGroup"
	place       place
	repeatable  bool
	descriptor  protoreflect.MethodDescriptor
	input       protoreflect.MessageDescriptor
	resource    fieldPath        // of the request, see resourceField
	consistency protowire.Number // the number of the field, of reads
	permission  pb.Permission
	// ofCluster is set if only the cluster's administrators may do this, although the request names a
	// namespace: its own could raise their quotas.
	ofCluster bool
	// items is the list of requests in a batch, and itemResource names the resource of each; nil
	// for other methods.
	items        protoreflect.FieldDescriptor
	itemResource fieldPath
	local        grpc.MethodHandler
	stream       grpc.StreamHandler
	streamDesc   grpc.StreamDesc
	intercept    grpc.UnaryServerInterceptor
	metrics      methodMetrics
}

// routed returns desc with its handlers behind routes.
func (s *Server) routed(desc grpc.ServiceDesc) *grpc.ServiceDesc {
	service := descriptorOf(desc.ServiceName)
	methods := make([]grpc.MethodDesc, 0, len(desc.Methods))
	for _, m := range desc.Methods {
		r := s.newRoute(desc.ServiceName, m.MethodName, service)
		r.local = m.Handler
		r.intercept = s.interceptor(r)
		methods = append(methods, grpc.MethodDesc{MethodName: m.MethodName, Handler: s.unaryHandler(r)})
	}
	streams := make([]grpc.StreamDesc, 0, len(desc.Streams))
	for _, m := range desc.Streams {
		r := s.newRoute(desc.ServiceName, m.StreamName, service)
		r.stream = m.Handler
		m.Handler = s.streamHandler(r)
		r.streamDesc = m
		streams = append(streams, m)
	}
	desc.Methods, desc.Streams = methods, streams
	return &desc
}

func (s *Server) newRoute(service, method string, desc protoreflect.ServiceDescriptor) *route {
	m := desc.Methods().ByName(protoreflect.Name(method))
	input := m.Input()
	r := &route{
		method: "/" + service + "/" + method, input: input, resource: resourceField(input), permission: PermissionOf(m),
		descriptor: m,
	}
	r.ofCluster = desc.Name() == "NamespaceService" && r.permission == pb.Permission_ADMINISTER
	if f := input.Fields().ByName("requests"); f != nil {
		r.items, r.itemResource = f, resourceField(f.Message())
	}
	if f := input.Fields().ByName("consistency"); f != nil {
		r.place, r.repeatable, r.consistency = onReader, true, f.Number()
	}
	if handledAnywhere[r.method] {
		r.place = anywhere
	}
	if repeatable[r.method] {
		r.repeatable = true
	}
	r.metrics = s.metrics.method(r.method)
	return r
}

// newRequest returns an empty request of the method.
func (r *route) newRequest() proto.Message {
	kind, err := protoregistry.GlobalTypes.FindMessageByName(r.input.FullName())
	if err != nil {
		panic("rpc: " + err.Error()) // the generated code has each message of its services
	}
	return kind.New().Interface()
}

// descriptorOf panics for a service that is not in the generated code.
func descriptorOf(service string) protoreflect.ServiceDescriptor {
	d, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(service))
	if err != nil {
		panic("rpc: " + err.Error())
	}
	return d.(protoreflect.ServiceDescriptor)
}

// unaryHandler decides where a call is handled before its message is decoded: one
// that goes to the leader goes as it came.
func (s *Server) unaryHandler(r *route) grpc.MethodHandler {
	return func(srv any, ctx context.Context, take func(any) error, _ grpc.UnaryServerInterceptor) (answer any, err error) {
		defer s.recovered(r.method, &err)
		message, held := &decoding{}, 0
		if a := arrivalOf(ctx); a != nil {
			message.admit = func(size int) error {
				a.complete(size)
				if err := s.HoldRequest(size); err != nil {
					return err
				}
				held = size
				return nil
			}
			message.load = &s.load
			defer func() { s.ReleaseRequest(held); s.ReleaseRequest(message.charged) }()
		}
		return s.unary(srv, ctx, r, func(to any) error {
			message.to = to
			return message.receive(take)
		})
	}
}

func (s *Server) unary(srv any, ctx context.Context, r *route, decode func(any) error) (any, error) {
	if r.place == anywhere || s.node.Leader().Self {
		return r.local(srv, ctx, decode, r.intercept)
	}
	message := new(Encoded)
	if err := decode(message); err != nil {
		return nil, err
	}
	decoded := func(to any) error { return unreadable(message.decode(to)) }
	if r.place == onReader && isStale(message.Data, r.consistency) {
		return r.local(srv, ctx, decoded, r.intercept)
	}
	return s.serve(ctx, r, message, func(ctx context.Context, _ any) (any, error) {
		return s.forward(ctx, r, message, func(ctx context.Context) (any, error) {
			return r.local(srv, ctx, decoded, s.admitAndHandle)
		})
	})
}

// isStale reads the consistency from an encoded request, and reports whether this node
// may serve it from its own state.
func isStale(message []byte, field protowire.Number) bool {
	stale := false
	for len(message) > 0 {
		number, kind, n := protowire.ConsumeTag(message)
		if n < 0 {
			return false // broken: decoding it returns the error
		}
		message = message[n:]
		if number == field && kind == protowire.VarintType {
			v, n := protowire.ConsumeVarint(message)
			if n < 0 {
				return false
			}
			stale = v == uint64(pb.Consistency_STALE)
			message = message[n:]
			continue
		}
		if n = protowire.ConsumeFieldValue(number, kind, message); n < 0 {
			return false
		}
		message = message[n:]
	}
	return stale
}
