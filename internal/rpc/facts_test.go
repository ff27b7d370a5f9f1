package rpc_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/ownership"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/rpctest"
	"github.com/asctl/as/internal/rpc/v1"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func withPools(cfg *rpctest.Config) {
	pools := map[ownership.Name][]string{{Provider: "edge", ID: "web"}: nil, {Provider: "edge", ID: "shop"}: {"shop"}}
	for n := range 5 {
		pools[ownership.Name{Provider: "inner", ID: fmt.Sprint("pool-", n)}] = []string{"default"}
	}
	cfg.V1.Operations.Ownership.Pools = pools
	cfg.V1.ContainerProviders = []string{"sim"}
}

func TestANewNamespaceSeesOnlyThePoolsThatItMayJoin(t *testing.T) {
	api := rpctest.NewClients(rpctest.Start(t, 1, withAuth, withPools).Nodes[0].Server.Channel())
	got := rpctest.OK[*pb.ListPoolsResponse](t)(api.ListPools(as("viewer@shop"), &pb.ListPoolsRequest{Parent: "namespaces/shop"}))
	if len(got.Pools) != 2 || got.Pools[0].Pool != "shop" || !got.Pools[1].RoutesHostnames || len(got.ContainerProviders) != 1 {
		t.Errorf("%v", got)
	}
}

func TestOnlyAnEditorHasAnImagePulled(t *testing.T) {
	c := rpctest.Start(t, 1, withAuth, func(cfg *rpctest.Config) {
		cfg.V1.InspectImage = func(_ context.Context, _ fsm.Reader, q v1.ImageQuery) *pb.ImageFacts {
			return &pb.ImageFacts{Digest: q.Namespace + "/" + q.Group + " " + q.Template.Image, Pulling: q.Pull}
		}
	})
	c.Do(func(tx *fsm.Tx) error {
		target := &autoscaling.NotificationTarget{Meta: autoscaling.Meta{UID: tx.NewUID(), Namespace: "shop", ID: "chat"}}
		target.AllNamespaces = true
		target.Webhook = &autoscaling.Webhook{URLSecret: "chat"}
		tx.PutNotificationTarget(target)
		return nil
	})
	api := rpctest.NewClients(c.Nodes[0].Server.Channel())
	for _, test := range []struct {
		caller, namespace, provider, secret string
		pull                                bool
		want                                codes.Code
	}{
		{"viewer@new", "new", "sim", "", false, codes.OK},
		{"editor@shop", "shop", "sim", "login", true, codes.OK},
		{"operator@shop", "shop", "sim", "", true, codes.PermissionDenied},
		{"editor@shop/web", "shop", "sim", "", true, codes.PermissionDenied},
		{"editor@shop", "shop", "sim", "chat", true, codes.FailedPrecondition},
		{"editor@shop", "shop", "sim", "user:password", true, codes.InvalidArgument},
		{"editor@shop", "shop", "", "", false, codes.InvalidArgument},
		{"admin@*", "-", "sim", "", false, codes.InvalidArgument},
	} {
		facts, err := api.InspectImage(as(test.caller), &pb.InspectImageRequest{
			Parent: "namespaces/" + test.namespace, Group: "web", Pull: test.pull,
			Configuration: &pb.Configuration{Provider: test.provider, Image: "app", ImagePullSecret: test.secret},
		})
		isPassedOn := facts.GetDigest() == test.namespace+"/web app" && facts.GetPulling() == test.pull
		if status.Code(err) != test.want || isPassedOn != (err == nil) {
			t.Errorf("%+v: %v, %v", test, facts, err)
		}
	}
}

func TestAHostOfTheSettingsIsPublicByItsAddress(t *testing.T) {
	c := rpctest.Start(t, 1)
	n := c.Nodes[0]
	for _, test := range []struct {
		address  string
		isPublic bool
	}{
		{"192.0.2.1", true}, {"10.0.0.1", false}, {"2001:db8::1", true},
		{"", false}, {"127.0.0.1", false},
	} {
		c.Do(func(tx *fsm.Tx) error {
			reports.RecordHosts(tx, "sim", []autoscaling.Host{{Provider: "sim", ID: "h1", Store: "s", ListedAddress: test.address}})
			return nil
		})
		h := rpctest.OK[*pb.Host](t)(pb.NewHostServiceClient(n.Conn).GetHost(t.Context(), &pb.GetHostRequest{Name: "hosts/sim/h1"}))
		findings := rpctest.OK[*pb.ListFindingsResponse](t)(n.Clients().ListFindings(t.Context(), &pb.ListFindingsRequest{Parent: "namespaces/-"}))
		isFound := strings.Contains(findings.String(), "public address "+test.address)
		if h.Address != "" {
			t.Errorf("address = %s, which only an added host has", h.Address)
		}
		if h.Public != test.isPublic || isFound != test.isPublic || h.PortsAddress != test.address {
			t.Errorf("%+v: %v\n%v", test, h, findings)
		}
	}
}
