package server

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/fieldmaskpb"

	"github.com/asctl/as/internal/cluster/clustertest"
	"github.com/asctl/as/internal/providers/balancer/builtin"
	"github.com/asctl/as/internal/trust/secret"
	pb "github.com/asctl/as/proto/autoscaling/v1"
	"github.com/asctl/as/test/tier"
)

func TestANamespaceLeavesOrdersAtPebbleToOthers(t *testing.T) {
	tier.Real(t)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	plain := clustertest.FreeAddress(t)
	authority, log := startPebble(ctx, t, plain)
	authority.MaxOrders = 12
	t.Setenv("TEST_MASTER_KEY", secret.NewKey())
	c := dev(t)
	c.MasterKey.Env = "TEST_MASTER_KEY"
	changePool(c, func(p *builtin.PoolConfig) {
		p.TLS = &builtin.TLS{ACME: authority}
		p.RedirectFrom = plain
	})
	n, _ := runNode(t, c)
	waitForReadyz(t, c, func(text string) bool { return strings.HasPrefix(text, "200\n") })
	conn := connect(t, n.config)
	groups := pb.NewGroupServiceClient(conn)
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	group := func(names ...string) *pb.Group {
		return &pb.Group{MaxSize: new(int32(1)), Balancers: []*pb.Group_Balancer{{Provider: "edge", Pool: "web", Port: 80, Hostnames: names}}}
	}
	hundred := func(domain string) (names []string) {
		for i := range 100 {
			names = append(names, fmt.Sprint("n", i, ".", domain))
		}
		return names
	}
	findings := func() string {
		got, _ := pb.NewDecisionServiceClient(conn).ListFindings(ctx, &pb.ListFindingsRequest{Parent: "namespaces/other"})
		return got.String()
	}

	must(pb.NewNamespaceServiceClient(conn).CreateNamespace(ctx, &pb.CreateNamespaceRequest{
		NamespaceId: "other", Namespace: &pb.Namespace{Quotas: map[string]int32{"hostnames": 100}},
	}))
	must(groups.CreateGroup(ctx, &pb.CreateGroupRequest{Parent: "namespaces/other", GroupId: "app", Group: group(hundred("a.test")...)}))
	await(t, ctx, "the namespace has used its share", func() bool {
		return strings.Contains(findings(), "other has used its share of the 12 orders")
	})
	_, err := groups.CreateGroup(ctx, &pb.CreateGroupRequest{Parent: "namespaces/other", GroupId: "more", Group: group("more.test")})
	if !strings.Contains(fmt.Sprint(err), "quota hostnames") {
		t.Errorf("beyond the quota: %v", err)
	}
	changed := group(hundred("b.test")...)
	changed.Name = "namespaces/other/groups/app"
	must(groups.UpdateGroup(ctx, &pb.UpdateGroupRequest{Group: changed, UpdateMask: &fieldmaskpb.FieldMask{Paths: []string{"balancers"}}}))
	must(groups.CreateGroup(ctx, &pb.CreateGroupRequest{Parent: "namespaces/default", GroupId: "web", Group: group("shop.test")}))
	await(t, ctx, "only the certificate of the second namespace is listed", func() bool {
		got, _ := pb.NewCertificateServiceClient(conn).ListCertificates(ctx, &pb.ListCertificatesRequest{})
		all := got.GetCertificates()
		return len(all) == 1 && all[0].GetName() == "certificates/shop.test" && all[0].GetState() == "VALID"
	})
	if orders := strings.Count(log.String(), "Added order"); orders < 2 || orders > 9 {
		t.Errorf("%d orders, want up to 8 of the first namespace and one of the second: %s", orders, log)
	}
}
