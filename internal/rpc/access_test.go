package rpc_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func withAuth(cfg *rpctest.Config) { cfg.Auth = rpc.Auth{Enabled: true, Cluster: "main"} }

// as returns the context of a caller with the certificate that asctl tls makes for alice with the grants.
func as(grants ...string) context.Context { return until(time.Now().Add(time.Hour), grants...) }

// until is as with a certificate that expires at the time.
func until(end time.Time, grants ...string) context.Context {
	c := &x509.Certificate{NotAfter: end}
	c.Subject.CommonName = "alice"
	for _, g := range grants {
		c.URIs = append(c.URIs, &url.URL{Scheme: "as", Opaque: "grant:" + g})
	}
	return rpc.WithConnection(context.Background(), "192.0.2.1:1", &tls.ConnectionState{VerifiedChains: [][]*x509.Certificate{{c}}})
}

// A connection may stay open for longer than the certificate with which it began.
func TestAnExpiredCertificatePermitsNothingOnAnOpenConnection(t *testing.T) {
	channel := rpctest.Start(t, 1, withAuth).Nodes[0].Server.Channel()
	_, err := pb.NewGroupServiceClient(channel).ListGroups(until(time.Now(), "admin@*"), &pb.ListGroupsRequest{Parent: "namespaces/default"})
	if status.Code(err) != codes.Unauthenticated {
		t.Errorf("a call with an expired certificate: %v", err)
	}
	events, err := pb.NewEventServiceClient(channel).WatchEvents(until(time.Now().Add(500*time.Millisecond), "admin@*"), &pb.WatchEventsRequest{})
	for err == nil {
		_, err = events.Recv()
	}
	if status.Code(err) != codes.Unauthenticated {
		t.Errorf("a stream whose caller's certificate expires: %v", err)
	}
}

// mayCall has the methods of each role, as the design has them.
func mayCall(role autoscaling.Role, method string) bool {
	begins := func(verbs string) bool {
		return slices.ContainsFunc(strings.Fields(verbs), func(v string) bool { return strings.HasPrefix(method, v) })
	}
	read := begins("Get List Find Watch Explain Forecast Query Inspect StreamInstanceLogs StreamJobLogs")
	edit := begins("Create Update Delete RotateNotificationTargetSecret ForgetHost ExecInstance SetSecret RunJob ReleaseVolume") ||
		begins("MoveVolume CancelVolumeMove BackUpVolume RestoreVolumes ReclaimBackups TryBackup PushImage MarkProject CheckBusy")
	edit = edit || method == "TestMetricSource"
	cluster := strings.Contains(method, "Token") || method == "RotateInstanceKey" || method != "ListNamespaces" && method != "GetNamespace" && strings.Contains(method, "Namespace") ||
		begins("CreateHost DeleteHost EnsureHostSshKey") ||
		begins("SetCertificate DeleteCertificate TestBackupRepository ReadStateBackup") ||
		begins("TailAuditLog AddNode RemoveNode PromoteNode DemoteNode SetAutopilot TransferLeadership ForgetMachines RemoveMachine SetTime SaveSnapshot RestoreSnapshot ConfirmRestore CollectDiagnostics FinalizeUpgrade")
	metrics := begins("PutMetrics")
	switch {
	case method == "WhoAmI":
		return true
	case cluster:
		return role == autoscaling.RoleAdmin
	}
	switch role {
	case autoscaling.RoleViewer:
		return read
	case autoscaling.RoleOperator:
		return !edit && !metrics
	case autoscaling.RoleEditor:
		return !metrics
	case autoscaling.RoleAdmin:
		return true
	case autoscaling.RoleExecutor:
		return begins("ExecuteRule GetActivity")
	case autoscaling.RoleMetricsWriter:
		return metrics
	case autoscaling.RoleInstance:
		return metrics || begins("GetInstance RemoveInstances SetInstanceHealth SetInstanceProtection CompleteLifecycleAction RecordLifecycleActionHeartbeat")
	}
	return false
}

func TestEveryMethodWithEveryRole(t *testing.T) {
	c := rpctest.Start(t, 1, withAuth)
	self, token := createInstances(t, c, rpctest.NewClients(c.Nodes[0].Server.Channel()), as("admin@*"))
	for _, m := range rpc.Methods() {
		err := callWith(bearing(token[0]), c.Nodes[0].Server.Channel(), m, self[0])
		if allowed := status.Code(err) != codes.PermissionDenied; allowed != mayCall(autoscaling.RoleInstance, string(m.Name())) {
			t.Errorf("an instance calls %s: %v", m.Name(), err)
		}
		for _, role := range autoscaling.Roles {
			err := callWith(as(string(role)+"@*"), c.Nodes[0].Server.Channel(), m, rpctest.Web)
			if allowed := status.Code(err) != codes.PermissionDenied; allowed != mayCall(role, string(m.Name())) {
				t.Errorf("%s calls %s: %v", role, m.Name(), err)
			}
			err = callWith(as(string(role)+"@other"), c.Nodes[0].Server.Channel(), m, rpctest.Web)
			if status.Code(err) != codes.PermissionDenied && !slices.Contains([]string{"GetClusterStatus", "ListNamespaces", "WhoAmI"}, string(m.Name())) {
				t.Errorf("%s of another namespace calls %s: %v", role, m.Name(), err)
			}
		}
		if err := callWith(context.Background(), c.Nodes[0].Server.Channel(), m, rpctest.Web); status.Code(err) != codes.Unauthenticated {
			t.Errorf("a caller without credentials calls %s: %v", m.Name(), err)
		}
	}
}

// A refusal is the same for what exists and for what does not, whatever is called.
func TestARefusalDoesNotTellWhatExists(t *testing.T) {
	c := rpctest.Start(t, 1, withAuth)
	channel := c.Nodes[0].Server.Channel()
	api := rpctest.NewClients(channel)
	instances, tokens := createInstances(t, c, api, as("admin@*"))
	executor := rpctest.OK[*pb.Token](t)(api.CreateToken(as("admin@*"), &pb.CreateTokenRequest{Token: &pb.Token{
		Description: "ci", Grants: []*pb.Grant{{Role: "executor", Namespace: "default", Groups: []string{"app"}}},
	}}))
	const none = rpctest.Namespace + "/groups/none"
	for _, test := range []struct {
		caller          string
		ctx             context.Context
		exists, missing string
	}{
		{"an administrator of another namespace", as("admin@other"), app, none},
		{"an editor of another group", as("editor@default/other"), app, none},
		{"an executor", bearing(executor.GetToken()), app + "/activities/1", app + "/activities/999"},
		{"an instance", bearing(tokens[0]), instances[1], app + "/instances/i-none"},
	} {
		for _, m := range rpc.Methods() {
			refusal := func(resource string) string {
				st := status.Convert(callWith(test.ctx, channel, m, resource))
				return strings.ReplaceAll(fmt.Sprintln(st.Code(), st.Message(), st.Details()), resource, "RESOURCE")
			}
			if exists, missing := refusal(test.exists), refusal(test.missing); exists != missing {
				t.Errorf("%s calls %s and learns what exists:\n%s%s", test.caller, m.Name(), exists, missing)
			}
		}
	}
}

// callWith calls a method with a request that names a resource and is not valid otherwise.
func callWith(ctx context.Context, conn grpc.ClientConnInterface, m protoreflect.MethodDescriptor, resource string) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	request, answer := newMessage(m.Input()), newMessage(m.Output())
	name := protoreflect.ValueOfString(resource)
	for i := range m.Input().Fields().Len() {
		switch f := m.Input().Fields().Get(i); {
		case f.Name() == "name" || f.Name() == "parent":
			request.ProtoReflect().Set(f, name)
		case f.Name() == "requests":
			one := request.ProtoReflect().Mutable(f).List().AppendMutable().Message()
			for _, field := range []protoreflect.Name{"name", "parent"} {
				if f := one.Descriptor().Fields().ByName(field); f != nil {
					one.Set(f, name)
					break
				}
			}
		case f.Message() != nil && !f.IsList() && !f.IsMap() && f.Message().Fields().ByName("name") != nil && m.Input().Fields().ByName("parent") == nil:
			resource := request.ProtoReflect().Mutable(f).Message()
			resource.Set(resource.Descriptor().Fields().ByName("name"), name)
		}
	}
	method := "/" + string(m.Parent().FullName()) + "/" + string(m.Name())
	if !m.IsStreamingServer() && !m.IsStreamingClient() {
		return conn.Invoke(ctx, method, request, answer)
	}
	stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}, method)
	if err != nil {
		return err
	}
	_ = stream.SendMsg(request) // RecvMsg has the error
	_ = stream.CloseSend()
	if header, err := stream.Header(); err == nil && len(header) > 0 { // a watch has begun
		return nil
	}
	return stream.RecvMsg(answer)
}

func newMessage(d protoreflect.MessageDescriptor) proto.Message {
	kind, err := protoregistry.GlobalTypes.FindMessageByName(d.FullName())
	if err != nil {
		panic(err)
	}
	return kind.New().Interface()
}

func TestListsShowOnlyWhatTheCallerMaySee(t *testing.T) {
	started := 0
	c := rpctest.Start(t, 2, func(cfg *rpctest.Config) { // the leader is open, so that it can be filled
		if started++; started == 2 {
			withAuth(cfg)
		}
	})
	rpctest.SetUpMoves(t, c)
	api := rpctest.NewClients(c.Nodes[1].Server.Channel())
	for grants, want := range map[string]int32{"viewer@default/web": 1, "viewer@default": 2, "viewer@*": 2, "viewer@default/none": 0} {
		for _, parent := range []string{rpctest.Namespace, "namespaces/-"} {
			list, err := api.ListGroups(as(grants), &pb.ListGroupsRequest{Parent: parent, Consistency: pb.Consistency_STALE})
			if err != nil || list.GetTotalSize() != want || int32(len(list.GetGroups())) != want {
				t.Errorf("%s sees %v in %s: %v", grants, list, parent, err)
			}
		}
	}
	list, err := api.ListGroups(as("viewer@default/web"), &pb.ListGroupsRequest{
		Parent: rpctest.Namespace, Filter: `name = "` + rpctest.Other + `"`, Consistency: pb.Consistency_STALE,
	})
	if err != nil || list.GetTotalSize() != 0 {
		t.Errorf("a filter finds hidden groups: %v, %v", list, err)
	}
	configurations, err := api.ListConfigurations(as("viewer@default/web"), &pb.ListConfigurationsRequest{
		Parent: rpctest.Namespace, Consistency: pb.Consistency_STALE,
	})
	if err != nil || len(configurations.GetConfigurations()) != 0 {
		t.Errorf("%v, %v", configurations, err)
	}
}
