package rpc_test

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/types/dynamicpb"
	"google.golang.org/protobuf/types/known/fieldmaskpb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const tooNew = " needs a newer version than the leader n1 runs"

// invokeJSON calls a method with the members of its request.
func invokeJSON(t *testing.T, n *rpctest.Node, method, members string) error {
	t.Helper()
	for _, m := range rpc.Methods() {
		if string(m.Name()) == method {
			request := dynamicpb.NewMessage(m.Input())
			if err := protojson.Unmarshal([]byte("{"+members+"}"), request); err != nil {
				t.Fatalf("%s: %v", members, err)
			}
			return n.Conn.Invoke(t.Context(), fmt.Sprintf("/%s/%s", m.Parent().FullName(), method), request, dynamicpb.NewMessage(m.Output()))
		}
	}
	panic("there is no method " + method)
}

func TestAFollowerRefusesOnlyWhatTheLeaderWouldIgnore(t *testing.T) {
	c := rpctest.Start(t, 2)
	api := rpctest.SetUp(t, c.Nodes[0])
	spare := rpctest.OK[*pb.Configuration](t)(api.CreateConfiguration(t.Context(), &pb.CreateConfigurationRequest{
		Parent: rpctest.Namespace, ConfigurationId: "spare", Configuration: rpctest.SimConfiguration(),
	}))
	names := strings.NewReplacer("WEB", rpctest.Web, "SPARE", spare.Name)
	for _, call := range []struct{ method, members, unknown string }{
		{"RefreshGroup", `"name": "WEB"`, "RefreshGroup"},
		{"UpdateGroup", `"group": {"name": "WEB", "scaleToZero": {}}`, "scale_to_zero"},
		{"UpdateGroup", `"group": {"name": "WEB"}, "updateMask": "maxSize,warmPool.size"`, "warm_pool"},
		{"UpdateGroup", `"group": {"name": "WEB", "balancers": [{"provider": "edge", "pool": "web", "port": 80, "hostnames": ["a.test"]}]}, "updateMask": "balancers"`, "balancers[0].hostnames"},
		{"UpdateConfiguration", `"configuration": {"name": "SPARE", "secretEnv": {"A": "a"}}`, "secret_env"},
		{"UpdateConfiguration", `"configuration": {"name": "SPARE", "defaultVersion": 2}, "updateMask": "defaultVersion"`, "default_version"},
		{"UpdateRule", `"rule": {"name": "WEB/rules/add-two", "mode": "OBSERVE"}`, "mode"},
		{"UpdateRule", `"rule": {"name": "WEB/rules/add-two", "targetTracking": {}}`, "target_tracking"},
		{"UpdateNotification", `"notification": {"name": "WEB/notifications/n", "eventTypes": ["REFRESH_CHANGED"]}`, "event_types[0] REFRESH_CHANGED"},

		{"UpdateGroup", `"group": {"name": "WEB", "refresh": {}, "counts": {"warmed": 0}}`, ""},
		{"UpdateGroup", `"group": {"name": "WEB", "rollout": {}}, "updateMask": "labels,healthCheck.gracePeriod"`, ""},
	} {
		members := names.Replace(call.members) + `, "validateOnly": true`
		c.Nodes[1].LeaderLevel.Store(1)
		got := status.Convert(invokeJSON(t, c.Nodes[1], call.method, members))
		refused := got.Code() == codes.FailedPrecondition && strings.HasPrefix(got.Message(), call.unknown+tooNew)
		passed := call.unknown == "" && got.Code() == codes.OK
		if !refused && !passed {
			t.Errorf("%s %s: %v", call.method, call.members, got)
		}
		c.Nodes[1].LeaderLevel.Store(2)
		if err := invokeJSON(t, c.Nodes[1], call.method, members); strings.Contains(fmt.Sprint(err), tooNew) {
			t.Errorf("%s %s, with a leader that knows it: %v", call.method, call.members, err)
		}
	}

	c.Nodes[1].LeaderLevel.Store(1)
	_, err := c.Nodes[1].Clients().UpdateGroup(t.Context(), &pb.UpdateGroupRequest{
		Group: &pb.Group{Name: rpctest.Web, Rollout: &pb.Rollout{}}, UpdateMask: &fieldmaskpb.FieldMask{Paths: []string{"*"}},
	})
	wantTooNew(t, err, "rollout")
}

func wantTooNew(t *testing.T, err error, unknown string) {
	t.Helper()
	if st := rpctest.WantError(t, err, codes.FailedPrecondition, autoscaling.WrongState); !strings.HasPrefix(st.Message(), unknown+tooNew) {
		t.Errorf("the message is %q", st.Message())
	}
}

func TestAStreamEndsAtAMessageThatTheLeaderWouldMisread(t *testing.T) {
	c := rpctest.Start(t, 2)
	c.Nodes[1].LeaderLevel.Store(1)
	for earlier := range 2 {
		stream, err := c.Nodes[1].Clients().RestoreSnapshot(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for n := range earlier + 1 {
			stream.Send(&pb.RestoreSnapshotRequest{TakeOver: n == earlier})
		}
		_, err = stream.CloseAndRecv()
		wantTooNew(t, err, "take_over")
	}
}

func TestPermissionComesBeforeTheLeadersVersion(t *testing.T) {
	w := startGuarded(t)
	w.Nodes[1].LeaderLevel.Store(1)
	request := keyRequest("default")
	_, err := w.as("ann", "viewer@*").CreateToken(t.Context(), request)
	rpctest.WantError(t, err, codes.PermissionDenied, autoscaling.PermissionDenied)
	_, err = w.as("bob", "admin@*").CreateToken(t.Context(), request)
	wantTooNew(t, err, "access_key")
}

func TestHostsAreListedWithoutUsageByAnOlderLeader(t *testing.T) {
	c := rpctest.Start(t, 2)
	c.Nodes[1].LeaderLevel.Store(3)
	if err := invokeJSON(t, c.Nodes[1], "ListHosts", `"measureUsage": true`); err != nil {
		t.Error(err)
	}
}
