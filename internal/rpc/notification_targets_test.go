package rpc_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/fieldmaskpb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const teamTarget = rpctest.Namespace + "/notificationTargets/team"

// targetsAPI is a cluster that has the secrets "db" and "other".
type targetsAPI struct {
	rpctest.Clients
	cluster *rpctest.Cluster
	admin   context.Context
}

func startTargetsAPI(t *testing.T) targetsAPI {
	c := rpctest.Start(t, 1, withAuth, withMasterKey)
	api := targetsAPI{Clients: rpctest.NewClients(c.Nodes[0].Server.Channel()), cluster: c, admin: as("admin@*")}
	for _, name := range []string{dbSecret, rpctest.Namespace + "/secrets/other"} {
		rpctest.OK[*pb.Secret](t)(api.SetSecret(api.admin, &pb.SetSecretRequest{Name: name, Value: []byte("planted")}))
	}
	return api
}

func (api targetsAPI) create(ctx context.Context, id string, m *pb.NotificationTarget) error {
	return errorOf(api.CreateNotificationTarget(ctx, &pb.CreateNotificationTargetRequest{
		Parent: rpctest.Namespace, NotificationTargetId: id, NotificationTarget: m,
	}))
}

func (api targetsAPI) update(ctx context.Context, id string, m *pb.NotificationTarget, paths ...string) (*pb.NotificationTarget, error) {
	m.Name = rpctest.Namespace + "/notificationTargets/" + id
	return api.UpdateNotificationTarget(ctx, &pb.UpdateNotificationTargetRequest{
		NotificationTarget: m, UpdateMask: &fieldmaskpb.FieldMask{Paths: paths},
	})
}

func errorOf[M proto.Message](_ M, err error) error { return err }

func webhookTarget(w *pb.Webhook) *pb.NotificationTarget {
	return &pb.NotificationTarget{Kind: &pb.NotificationTarget_Webhook{Webhook: w}}
}

func clusterWideTarget(secret string) *pb.NotificationTarget {
	m := webhookTarget(&pb.Webhook{UrlSecret: secret, Format: pb.Webhook_SLACK})
	m.Findings = pb.NotificationTarget_ERROR
	m.AllNamespaces = true
	return m
}

func mailTarget(edit func(*pb.Mail)) *pb.NotificationTarget {
	m := &pb.Mail{Server: "smtp://mail.example", User: "u", PasswordSecret: "db", From: "as@mail.example", To: []string{"ops@mail.example"}}
	if edit != nil {
		edit(m)
	}
	return &pb.NotificationTarget{Kind: &pb.NotificationTarget_Mail{Mail: m}}
}

func TestOnlyAnAdministratorControlsATargetOfAllNamespaces(t *testing.T) {
	api := startTargetsAPI(t)
	rpctest.OK[*pb.NotificationTarget](t)(nil, api.create(api.admin, "team", clusterWideTarget("db")))
	rpctest.OK[*pb.NotificationTarget](t)(nil, api.create(api.admin, "plain", rpctest.Webhook()))
	for _, grant := range []string{"editor@*", "admin@default"} {
		ctx := as(grant)
		for what, err := range map[string]error{
			"create":   api.create(ctx, "own", clusterWideTarget("other")),
			"widen":    errorOf(api.update(ctx, "plain", clusterWideTarget("other"), "findings", "all_namespaces")),
			"redirect": errorOf(api.update(ctx, "team", rpctest.Webhook(), "webhook.url", "webhook.url_secret")),
			"narrow":   errorOf(api.update(ctx, "team", &pb.NotificationTarget{}, "all_namespaces")),
			"delete":   errorOf(api.DeleteNotificationTarget(ctx, &pb.DeleteNotificationTargetRequest{Name: teamTarget})),
			"rotate":   errorOf(api.RotateNotificationTargetSecret(ctx, &pb.RotateNotificationTargetSecretRequest{Name: teamTarget})),
			"test":     errorOf(api.TestNotificationTarget(ctx, &pb.TestNotificationTargetRequest{Name: teamTarget})),
			"pending":  errorOf(api.ListDeliveries(ctx, &pb.ListDeliveriesRequest{Parent: teamTarget})),
			"dead":     errorOf(api.ListDeadLetters(ctx, &pb.ListDeadLettersRequest{Parent: teamTarget})),
			"again":    errorOf(api.RedeliverDeadLetters(ctx, &pb.RedeliverDeadLettersRequest{Parent: teamTarget})),

			"set its secret":  errorOf(api.SetSecret(ctx, &pb.SetSecretRequest{Name: dbSecret, Value: []byte("x")})),
			"send its secret": api.create(ctx, "own", mailTarget(nil)),
		} {
			if err == nil || !strings.Contains(err.Error(), "needs admin@*") {
				t.Errorf("%s, %s: %v", grant, what, err)
			}
		}
	}
	rpctest.WantError(t, errorOf(api.DeleteSecret(api.admin, &pb.DeleteSecretRequest{Name: dbSecret})), codes.FailedPrecondition, autoscaling.InUse)
}

func TestInstancesNeverGetTheSecretOfATargetOfAllNamespaces(t *testing.T) {
	api := startTargetsAPI(t)
	configure := func(secret string) error {
		return errorOf(api.CreateConfiguration(api.admin, &pb.CreateConfigurationRequest{
			Parent: rpctest.Namespace, ConfigurationId: "web", Configuration: &pb.Configuration{Provider: "sim", SecretEnv: map[string]string{"A": secret}},
		}))
	}
	rpctest.OK[*pb.NotificationTarget](t)(nil, api.create(api.admin, "team", clusterWideTarget("db")))
	rpctest.WantError(t, configure("db"), codes.FailedPrecondition, autoscaling.InUse)
	rpctest.OK[*pb.Configuration](t)(nil, configure("other"))
	rpctest.WantError(t, api.create(api.admin, "second", clusterWideTarget("other")), codes.InvalidArgument, autoscaling.InvalidArgument)
}

func TestATargetOfAllNamespacesTakesNoSecretThatAnEditorSends(t *testing.T) {
	api := startTargetsAPI(t)
	rpctest.OK[*pb.NotificationTarget](t)(nil, api.create(as("editor@default"), "own", mailTarget(nil)))
	rpctest.WantError(t, api.create(api.admin, "team", clusterWideTarget("db")), codes.InvalidArgument, autoscaling.InvalidArgument)
}

func TestATargetThatIsNarrowedForgetsItsAlerts(t *testing.T) {
	api := startTargetsAPI(t)
	rpctest.OK[*pb.NotificationTarget](t)(nil, api.create(api.admin, "team", clusterWideTarget("db")))
	api.cluster.Do(func(tx *fsm.Tx) error {
		tx.DeliverAlert(tx.NotificationTargetByID("default", "team"), autoscaling.SampleAlert("main", tx.Now()))
		return nil
	})
	list := &pb.ListDeliveriesRequest{Parent: teamTarget}
	before := rpctest.OK[*pb.ListDeliveriesResponse](t)(api.ListDeliveries(api.admin, list)).Deliveries
	if len(before) != 1 || before[0].Event.Type != pb.Event_ALERT || !strings.HasPrefix(before[0].Event.Message, "[main]") {
		t.Fatal(before)
	}
	rpctest.OK[*pb.NotificationTarget](t)(api.update(api.admin, "team", &pb.NotificationTarget{}, "all_namespaces"))
	if after := rpctest.OK[*pb.ListDeliveriesResponse](t)(api.ListDeliveries(as("viewer@default"), list)).Deliveries; len(after) > 0 {
		t.Error(after)
	}
}

func TestAnUpdateOfATargetChangesWhatItsMaskCovers(t *testing.T) {
	api := startTargetsAPI(t)
	rpctest.OK[*pb.NotificationTarget](t)(nil, api.create(api.admin, "team", clusterWideTarget("db")))
	rpctest.OK[*pb.NotificationTarget](t)(nil, api.create(api.admin, "mail", mailTarget(nil)))
	for _, mask := range [][]string{nil, {"webhook.timeout"}} {
		timeout := webhookTarget(&pb.Webhook{Timeout: durationpb.New(time.Second)})
		m := rpctest.OK[*pb.NotificationTarget](t)(api.update(api.admin, "team", timeout, mask...))
		if w := m.GetWebhook(); !m.AllNamespaces || m.Findings == 0 || w.UrlSecret != "db" || w.Format != pb.Webhook_SLACK {
			t.Errorf("%v: %v", mask, m)
		}
	}
	m := rpctest.OK[*pb.NotificationTarget](t)(api.update(api.admin, "team", rpctest.Webhook(), "webhook"))
	if w := m.GetWebhook(); !m.AllNamespaces || w.UrlSecret != "" || w.Format == pb.Webhook_SLACK {
		t.Errorf("webhook: %v", m)
	}
	m = rpctest.OK[*pb.NotificationTarget](t)(api.update(api.admin, "team", rpctest.Webhook(), "*"))
	if m.AllNamespaces || m.Findings != 0 {
		t.Errorf("*: %v", m)
	}
	for _, mask := range [][]string{nil, {"*"}, {"webhook"}} {
		err := errorOf(api.update(api.admin, "mail", rpctest.Webhook(), mask...))
		rpctest.WantError(t, err, codes.InvalidArgument, autoscaling.InvalidArgument)
	}
}

func TestABadTargetIsRefusedWithoutQuotingAPassword(t *testing.T) {
	api := startTargetsAPI(t)
	beating := func(m *pb.NotificationTarget, every time.Duration) *pb.NotificationTarget {
		m.Heartbeat = durationpb.New(every)
		return m
	}
	for want, m := range map[string]*pb.NotificationTarget{
		"not its value":          webhookTarget(&pb.Webhook{UrlSecret: "https://chat.example/planted"}),
		"clear one of them":      webhookTarget(&pb.Webhook{Url: "https://chat.example/planted", UrlSecret: "db"}),
		"2048":                   webhookTarget(&pb.Webhook{Url: "https://chat.example/" + strings.Repeat("planted", 300)}),
		"secret none":            webhookTarget(&pb.Webhook{UrlSecret: "none"}),
		"user name or password":  mailTarget(func(m *pb.Mail) { m.Server = "smtp://u:planted@mail.example" }),
		"a port from 1":          mailTarget(func(m *pb.Mail) { m.Server = "smtp://mail.example:70000" }),
		"must begin with smtp":   mailTarget(func(m *pb.Mail) { m.Server = "mail.example:587" }),
		"mail.password_secret":   mailTarget(func(m *pb.Mail) { m.PasswordSecret = "planted!" }),
		"at least one recipient": mailTarget(func(m *pb.Mail) { m.To = nil }),
		"must be one address":    mailTarget(func(m *pb.Mail) { m.To = []string{"a@mail.example, b@mail.example"} }),
		"mail.from":              mailTarget(func(m *pb.Mail) { m.From = "a@mail.example\r\nBcc: b@mail.example" }),
		"and no key":             mailTarget(func(m *pb.Mail) { m.CaCert = "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n" }),
		"not the name of a file": mailTarget(func(m *pb.Mail) { m.CaCert = "ca.pem" }),
		"needs a webhook":        beating(mailTarget(nil), time.Minute),
		"a target for each":      beating(clusterWideTarget("db"), time.Minute),
		"10s":                    beating(rpctest.Webhook(), -time.Second),
	} {
		err := api.create(api.admin, "bad", m)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "planted") {
			t.Errorf("%v; want %q", err, want)
		}
	}
}
