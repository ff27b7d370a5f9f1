package rpc_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/audit"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// withAudit gives each node a required audit log in a directory: n1, n2 and so on.
func withAudit(t *testing.T, directory string) func(*rpctest.Config) {
	nodes := 0
	return func(cfg *rpctest.Config) {
		nodes++
		id := fmt.Sprintf("n%d", nodes)
		settings := audit.Settings{File: filepath.Join(directory, id), Required: true, MaxSizeMiB: 1, Keep: 1}
		cfg.Audit = audit.New(id, settings, hclog.NewNullLogger(), prometheus.NewRegistry())
		ctx, cancel := context.WithCancel(context.Background())
		done := make(chan struct{})
		go func() { defer close(done); _ = cfg.Audit.Run(ctx) }()
		t.Cleanup(func() { cancel(); <-done })
	}
}

func named(principal string) context.Context {
	return metadata.AppendToOutgoingContext(context.Background(), rpc.HeaderPrincipal, principal)
}

func TestTheNodeThatDecidesAuditsEachChangeOnce(t *testing.T) {
	c := rpctest.Start(t, 2, withAudit(t, t.TempDir()))
	api := rpctest.SetUp(t, c.Nodes[1]) // which forwards
	const secret = "whsec_cGxhbnRlZCBwbGFudGVkIHBsYW50ZWQgcGxhbnRlZA=="
	target := rpctest.Webhook()
	target.GetWebhook().Secret = secret
	rpctest.OK[*pb.NotificationTarget](t)(api.CreateNotificationTarget(named("alice"), &pb.CreateNotificationTargetRequest{
		Parent: rpctest.Namespace, NotificationTargetId: "ops", NotificationTarget: target, RequestId: "r-1",
	}))
	target.GetWebhook().Url = "ftp://" + secret
	_, err := api.CreateNotificationTarget(named("alice"), &pb.CreateNotificationTargetRequest{
		Parent: rpctest.Namespace, NotificationTargetId: "more", NotificationTarget: target,
	})
	rpctest.WantError(t, err, codes.InvalidArgument, autoscaling.InvalidArgument)
	for _, dry := range []bool{true, false} {
		_, err := api.ExecuteRule(named("bob"), &pb.ExecuteRuleRequest{Name: rpctest.Web + "/rules/add-two", ValidateOnly: dry})
		rpctest.WantError(t, err, codes.FailedPrecondition, autoscaling.ActivityRunning)
	}
	rpctest.OK[*pb.Group](t)(api.GetGroup(named("bob"), &pb.GetGroupRequest{Name: rpctest.Web}))

	read := func(n *rpctest.Node) (lines []string) {
		stream, err := pb.NewAuditServiceClient(n.Conn).TailAuditLog(context.Background(), &pb.TailAuditLogRequest{TailLines: new(int32(100))})
		for err == nil {
			var e *pb.AuditEntry
			if e, err = stream.Recv(); err == nil {
				if strings.Contains(e.String(), secret) {
					t.Errorf("a secret is in %v", e)
				}
				lines = append(lines, strings.Join([]string{
					e.GetNode(), e.GetPrincipal(), e.GetMethod()[strings.LastIndexByte(e.GetMethod(), '/')+1:], e.GetResource(), e.GetRequestId(), e.GetDecision().String(), e.GetReason(),
				}, " "))
			}
		}
		return lines
	}
	got := read(c.Nodes[0])
	if len(got) != 7 {
		t.Fatalf("%d lines: %q", len(got), got)
	}
	slices.Sort(got[2:4]) // SetUp creates the rules in any order
	for n, want := range []string{
		"n1  CreateConfiguration namespaces/default/configurations/web  ALLOWED ",
		"n1  CreateGroup namespaces/default/groups/web  ALLOWED ",
		"n1  CreateRule namespaces/default/groups/web/rules/add-two  ALLOWED ",
		"n1  CreateRule namespaces/default/groups/web/rules/remove-one  ALLOWED ",
		"n1 alice CreateNotificationTarget namespaces/default/notificationTargets/ops r-1 ALLOWED ",
		"n1 alice CreateNotificationTarget namespaces/default  FAILED INVALID_ARGUMENT",
		"n1 bob ExecuteRule namespaces/default/groups/web/rules/add-two  FAILED ACTIVITY_IN_PROGRESS",
	} {
		if got[n] != want {
			t.Errorf("line %d is %q, want %q", n+1, got[n], want)
		}
	}
	if got := read(c.Nodes[1]); len(got) != 0 {
		t.Errorf("the node that forwarded has %q", got)
	}
}

func TestNothingIsChangedWithoutARequiredAuditLog(t *testing.T) {
	c := rpctest.Start(t, 1, withAudit(t, "/dev/null"))
	api := c.Nodes[0].Clients()
	before := c.Index
	_, err := api.CreateNamespace(context.Background(), &pb.CreateNamespaceRequest{NamespaceId: "a", Namespace: &pb.Namespace{}})
	st := rpctest.WantError(t, err, codes.FailedPrecondition, autoscaling.DependencyMissing)
	if !strings.Contains(st.Message(), "audit log") || c.Index != before {
		t.Errorf("%s; %d entries were written", st.Message(), c.Index-before)
	}
	rpctest.OK[*pb.ListNamespacesResponse](t)(api.ListNamespaces(context.Background(), &pb.ListNamespacesRequest{}))
}

func TestOnlyTheCallerThatExceedsItsLimitIsRefused(t *testing.T) {
	c := rpctest.Start(t, 2, func(cfg *rpctest.Config) { cfg.Limits = rpc.Limits{RequestsPerSecond: 1, Burst: 20} })
	for _, n := range c.Nodes { // the second one forwards
		api, list := n.Clients(), &pb.ListNamespacesRequest{}
		refused := 0
		for range 60 {
			if _, err := api.ListNamespaces(named("greedy"), list); err != nil {
				st := rpctest.WantError(t, err, codes.ResourceExhausted, autoscaling.LimitExceeded)
				if wait := rpctest.Detail[*errdetails.RetryInfo](t, st).GetRetryDelay().AsDuration(); wait <= 0 {
					t.Errorf("retry after %s", wait)
				}
				refused++
			}
		}
		if refused < 20 || refused > 40 {
			t.Errorf("%s refused %d of 60 calls", n.ID, refused)
		}
		rpctest.OK[*pb.ListNamespacesResponse](t)(api.ListNamespaces(named("modest"), list))
	}
}

func TestRESTTailsTheAuditLog(t *testing.T) {
	c := rpctest.Start(t, 1, withAudit(t, t.TempDir()))
	rpctest.SetUp(t, c.Nodes[0])
	w := c.Nodes[0].REST("GET", "/v1/audit:tail?tailLines=1", nil)
	if w.Code != 200 || strings.Count(w.Body.String(), `"decision":"ALLOWED"`) != 1 {
		t.Errorf("%d %s", w.Code, w.Body)
	}
	if w := rpctest.Start(t, 1).Nodes[0].REST("GET", "/v1/audit:tail", nil); w.Code != 404 {
		t.Errorf("without an audit log: %d %s", w.Code, w.Body)
	}
}

func TestDeniedCallsAreAudited(t *testing.T) {
	c := rpctest.Start(t, 1, withAuth, withAudit(t, t.TempDir()))
	api := rpctest.NewClients(c.Nodes[0].Server.Channel())
	ctx, cancel := context.WithCancel(as("admin@*"))
	defer cancel()
	stream, err := pb.NewAuditServiceClient(c.Nodes[0].Server.Channel()).TailAuditLog(ctx, &pb.TailAuditLogRequest{Follow: true})
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		call func() error
		want *pb.AuditEntry
	}{
		{func() error {
			_, err := api.PauseGroup(as("viewer@default"), &pb.PauseGroupRequest{Name: rpctest.Web})
			return err
		}, &pb.AuditEntry{Principal: "cert:alice", Source: "192.0.2.1", Resource: rpctest.Web, Reason: "PERMISSION_DENIED OPERATE"}},
		{func() error {
			_, err := api.GetGroup(context.Background(), &pb.GetGroupRequest{Name: rpctest.Web})
			return err
		}, &pb.AuditEntry{Reason: "UNAUTHENTICATED"}},
		{func() error { // an administrator of a namespace cannot raise its quotas
			_, err := api.UpdateNamespace(as("admin@default"), &pb.UpdateNamespaceRequest{Namespace: &pb.Namespace{Name: rpctest.Namespace}})
			return err
		}, &pb.AuditEntry{Principal: "cert:alice", Source: "192.0.2.1", Resource: rpctest.Namespace, Reason: "PERMISSION_DENIED ADMINISTER"}},
	} {
		if err := test.call(); err == nil {
			t.Errorf("%v was allowed", test.want)
		}
		e, err := stream.Recv()
		if err != nil {
			t.Fatal(err)
		}
		if e.GetDecision() != pb.AuditEntry_DENIED || e.GetPrincipal() != test.want.Principal || e.GetSource() != test.want.Source ||
			e.GetResource() != test.want.Resource || e.GetReason() != test.want.Reason {
			t.Errorf("got %v, want %v", e, test.want)
		}
	}
}

func TestAFloodOfDeniedCallsDoesNotFillTheAuditLog(t *testing.T) {
	dir := t.TempDir()
	c := rpctest.Start(t, 1, withAuth, withAudit(t, dir))
	api := rpctest.NewClients(c.Nodes[0].Server.Channel())
	for range 500 {
		if _, err := api.GetGroup(context.Background(), &pb.GetGroupRequest{Name: rpctest.Web}); err == nil {
			t.Fatal("allowed")
		}
	}
	// A change waits until its line and those before are written.
	if _, err := api.CreateConfiguration(as("admin@*"), &pb.CreateConfigurationRequest{
		Parent: rpctest.Namespace, ConfigurationId: "web", Configuration: rpctest.SimConfiguration(),
	}); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(dir, "n1"))
	if err != nil {
		t.Fatal(err)
	}
	if lines := strings.Count(string(text), "\n"); lines < 2 || lines > 100 || !strings.Contains(string(text), "CreateConfiguration") {
		t.Errorf("%d lines", lines)
	}
}
