package rpc_test

import (
	"context"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/reflection/grpc_reflection_v1"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/rpctest"
	"github.com/asctl/as/internal/trust/pki"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// attacks are what callers try over gRPC, and the code that they get. open has no certificate.
var attacks = []struct {
	name string
	try  func(w *guarded, open rpctest.Clients) error
	want codes.Code
}{
	{"no credentials", func(_ *guarded, open rpctest.Clients) error { return getWeb(context.Background(), open) }, codes.Unauthenticated},
	{"truncated token", func(w *guarded, open rpctest.Clients) error {
		text := w.token("viewer@default")
		return getWeb(bearing(text[:len(text)-1]), open)
	}, codes.Unauthenticated},
	{"token with another secret", func(w *guarded, open rpctest.Clients) error {
		return getWeb(bearing(w.token("viewer@default")[:12]+strings.Repeat("A", 43)), open)
	}, codes.Unauthenticated},
	{"two authorization headers", func(w *guarded, open rpctest.Clients) error {
		return getWeb(bearing(w.token("viewer@default"), rpc.HeaderAuthorization, "Bearer x"), open)
	}, codes.Unauthenticated},
	{"revoked token", func(w *guarded, open rpctest.Clients) error {
		text := w.token("viewer@*/revoked")
		rpctest.OK[any](w.T)(w.admin.RevokeToken(context.Background(), &pb.RevokeTokenRequest{Name: "tokens/" + text[3:11]}))
		return getWeb(bearing(text), open)
	}, codes.Unauthenticated},
	{"token of another namespace", func(w *guarded, open rpctest.Clients) error {
		return getWeb(bearing(w.token("admin@other")), open)
	}, codes.PermissionDenied},
	{"token of another group", func(w *guarded, open rpctest.Clients) error {
		return getWeb(bearing(w.token("editor@default/other")), open)
	}, codes.PermissionDenied},
	{"group by its uid", func(w *guarded, open rpctest.Clients) error {
		web := w.Nodes[0].View().GroupByID("default", "web")
		_, err := open.GetGroup(bearing(w.token("editor@default/other")), &pb.GetGroupRequest{Name: rpctest.Namespace + "/groups/" + string(web.UID)})
		return err
	}, codes.PermissionDenied},
	{"group that does not exist, in another namespace", func(w *guarded, open rpctest.Clients) error {
		_, err := open.GetGroup(bearing(w.token("admin@other")), &pb.GetGroupRequest{Name: rpctest.Namespace + "/groups/none"})
		return err
	}, codes.PermissionDenied},
	{"batch with a group of others", func(w *guarded, open rpctest.Clients) error {
		_, err := open.BatchSetDesiredCapacity(bearing(w.token("operator@default/other")), &pb.BatchSetDesiredCapacityRequest{
			Parent: rpctest.Namespace, Requests: []*pb.SetDesiredCapacityRequest{{Name: rpctest.Other, DesiredCapacity: new(int32(1))}, {Name: rpctest.Web}},
		})
		return err
	}, codes.PermissionDenied},
	{"issuer's token for another audience", func(w *guarded, open rpctest.Clients) error {
		return getWeb(bearing(w.issuer.Token(map[string]any{"aud": "other"})), open)
	}, codes.Unauthenticated},
	{"issuer's token that has expired", func(w *guarded, open rpctest.Clients) error {
		return getWeb(bearing(w.issuer.Token(map[string]any{"exp": time.Now().Add(-time.Minute).Unix()})), open)
	}, codes.Unauthenticated},
	{"issuer's token of a group without grants", func(w *guarded, open rpctest.Clients) error {
		return getWeb(bearing(w.issuer.Token(map[string]any{"groups": "sales"})), open)
	}, codes.PermissionDenied},
	{"executor of another rule", func(w *guarded, open rpctest.Clients) error {
		_, err := open.ExecuteRule(bearing(w.token("executor@default/web/add-two")), &pb.ExecuteRuleRequest{Name: rpctest.Web + "/rules/add-one"})
		return err
	}, codes.PermissionDenied},
	{"executor of another rule, by ARI", func(w *guarded, open rpctest.Clients) error {
		_, err := open.ExecuteRule(bearing(w.token("executor@default/web/add-two")), &pb.ExecuteRuleRequest{Ari: "ari:as:main:default:rule/web/add-one"})
		return err
	}, codes.PermissionDenied},
	{"executor reads an activity of others", func(w *guarded, open rpctest.Clients) error {
		a := rpctest.OK[*pb.Activity](w.T)(w.admin.SetDesiredCapacity(context.Background(), &pb.SetDesiredCapacityRequest{Name: rpctest.Web, DesiredCapacity: new(int32(3))}))
		_, err := open.GetActivity(bearing(w.token("executor@default/web/add-two")), &pb.GetActivityRequest{Name: a.GetName()})
		return err
	}, codes.PermissionDenied},
	{"executor looks for activities", func(w *guarded, open rpctest.Clients) error {
		_, err := open.GetActivity(bearing(w.token("executor@default/web/add-two")), &pb.GetActivityRequest{Name: rpctest.Web + "/activities/999"})
		return err
	}, codes.PermissionDenied},
	{"findings of a hidden group", func(w *guarded, open rpctest.Clients) error {
		_, err := open.ListFindings(bearing(w.token("viewer@default/other")), &pb.ListFindingsRequest{Parent: rpctest.Namespace, Group: "web"})
		return err
	}, codes.PermissionDenied},
	{"expired client certificate", func(w *guarded, _ rpctest.Clients) error {
		if _, err := w.authority.IssueClient("late", []autoscaling.Grant{{Role: "admin", Namespace: "*"}}, time.Now().AddDate(-2, 0, 0)); err != nil {
			return err
		}
		return getWeb(context.Background(), rpctest.NewClients(w.connect("late")))
	}, codes.Unavailable},
	{"client certificate of another authority", func(w *guarded, _ rpctest.Clients) error {
		other := filepath.Join(w.dir, "other")
		if _, err := pki.Init(other, "main", time.Now()); err != nil {
			return err
		}
		authority, err := pki.Open(other)
		if err == nil {
			_, err = authority.IssueClient("admin", []autoscaling.Grant{{Role: "admin", Namespace: "*"}}, time.Now())
		}
		if err != nil {
			return err
		}
		return getWeb(context.Background(), rpctest.NewClients(w.connect("other/admin")))
	}, codes.Unavailable},
	{"forged principal and grants without certificate", func(_ *guarded, open rpctest.Clients) error {
		return getWeb(forged(), open)
	}, codes.Unauthenticated},
	{"forged principal and grants with a client certificate", func(w *guarded, _ rpctest.Clients) error {
		return getWeb(forged(), w.as("mallory", "viewer@other"))
	}, codes.PermissionDenied},
	{"node certificate as a client", func(w *guarded, _ rpctest.Clients) error {
		return getWeb(context.Background(), rpctest.NewClients(w.connect("n1")))
	}, codes.PermissionDenied},
	{"node certificate for the status, as a node that joins", func(w *guarded, _ rpctest.Clients) error {
		_, err := rpctest.NewClients(w.connect("n1")).GetClusterStatus(context.Background(), &pb.GetClusterStatusRequest{})
		return err
	}, codes.OK},
	{"administrator of a namespace creates a token", func(w *guarded, open rpctest.Clients) error {
		_, err := open.CreateToken(bearing(w.token("admin@default")), &pb.CreateTokenRequest{Token: &pb.Token{
			Name: rpctest.Namespace, Description: "x", Grants: []*pb.Grant{{Role: "admin", Namespace: "*"}},
		}})
		return err
	}, codes.PermissionDenied},
	{"secret of the first token for another call", func(_ *guarded, open rpctest.Clients) error {
		return getWeb(bearing(firstSecret), open)
	}, codes.Unauthenticated},
	{"instance reads another instance", func(w *guarded, open rpctest.Clients) error {
		names, tokens := w.instances()
		_, err := open.GetInstance(bearing(tokens[0]), &pb.GetInstanceRequest{Name: names[1]})
		return err
	}, codes.PermissionDenied},
	{"instance reads its group", func(w *guarded, open rpctest.Clients) error {
		_, tokens := w.instances()
		_, err := open.GetGroup(bearing(tokens[0]), &pb.GetGroupRequest{Name: app})
		return err
	}, codes.PermissionDenied},
	{"instance reports another instance as unhealthy", func(w *guarded, open rpctest.Clients) error {
		names, tokens := w.instances()
		_, err := open.SetInstanceHealth(bearing(tokens[0]), &pb.SetInstanceHealthRequest{Name: names[1], Health: pb.Instance_UNHEALTHY})
		return err
	}, codes.PermissionDenied},
	{"instance completes the hook of another instance", func(w *guarded, open rpctest.Clients) error {
		names, tokens := w.instances()
		return completeWarm(open, tokens[0], &pb.CompleteLifecycleActionRequest{Instance: names[1], Hook: "warm"})
	}, codes.PermissionDenied},
	{"instance completes the hook of another instance, by the hook's token", func(w *guarded, open rpctest.Clients) error {
		names, tokens := w.instances()
		actions := rpctest.OK[*pb.ListLifecycleActionsResponse](w.T)(w.admin.ListLifecycleActions(context.Background(), &pb.ListLifecycleActionsRequest{Parent: app}))
		for _, a := range actions.GetLifecycleActions() {
			if a.GetInstance() == names[1] {
				return completeWarm(open, tokens[0], &pb.CompleteLifecycleActionRequest{Token: a.GetToken()})
			}
		}
		return nil
	}, codes.PermissionDenied},
	{"instance completes the hooks of an activity", func(w *guarded, open rpctest.Clients) error {
		_, tokens := w.instances()
		return completeWarm(open, tokens[0], &pb.CompleteLifecycleActionRequest{Activity: "1", Hook: "warm"})
	}, codes.PermissionDenied},
	{"instance sends metrics of its whole group", func(w *guarded, open rpctest.Clients) error {
		_, tokens := w.instances()
		_, err := open.PutMetrics(bearing(tokens[0]), &pb.PutMetricsRequest{Parent: app, Samples: []*pb.Sample{{Metric: "cpu"}}})
		return err
	}, codes.PermissionDenied},
	{"instance's token with the id of another instance", func(w *guarded, open rpctest.Clients) error {
		names, tokens := w.instances()
		id := func(n int) string { return strings.TrimPrefix(names[n], app+"/instances/") }
		_, err := open.GetInstance(bearing(strings.Replace(tokens[0], id(0), id(1), 1)), &pb.GetInstanceRequest{Name: names[1]})
		return err
	}, codes.Unauthenticated},
	{"reflection without credentials", func(w *guarded, _ rpctest.Clients) error {
		stream, err := grpc_reflection_v1.NewServerReflectionClient(w.connect("")).ServerReflectionInfo(context.Background())
		if err == nil {
			_, err = stream.Recv()
		}
		return err
	}, codes.Unauthenticated},
}

func getWeb(ctx context.Context, c rpctest.Clients) error {
	_, err := c.GetGroup(ctx, &pb.GetGroupRequest{Name: rpctest.Web})
	return err
}

func completeWarm(c rpctest.Clients, token string, req *pb.CompleteLifecycleActionRequest) error {
	req.Parent, req.Result = app, pb.LifecycleHook_CONTINUE
	_, err := c.CompleteLifecycleAction(bearing(token), req)
	return err
}

// forged has what a node sends with a call that it forwards.
func forged() context.Context {
	return metadata.AppendToOutgoingContext(context.Background(), "as-forwarded", "1", rpc.HeaderPrincipal, "cert:admin", "as-grant", "admin@*")
}

func TestAttacksAreRefused(t *testing.T) {
	w := startGuarded(t)
	open := rpctest.NewClients(w.connect(""))
	for _, a := range attacks {
		if err := a.try(w, open); status.Code(err) != a.want {
			t.Errorf("%s: %v, want %s", a.name, err, a.want)
		}
	}
}
