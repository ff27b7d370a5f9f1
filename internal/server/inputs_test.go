package server

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/internal/providers/balancer/builtin"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// runWithGroup returns a connection to a node that has the group web, and the header of its creation.
func runWithGroup(t *testing.T, c Config, balancers ...*pb.Group_Balancer) (conn *grpc.ClientConn, header metadata.MD) {
	run(t, c)
	waitForReadyz(t, c, func(text string) bool { return strings.HasPrefix(text, "200\n") })
	conn = connect(t, c)
	if _, err := pb.NewGroupServiceClient(conn).CreateGroup(t.Context(), &pb.CreateGroupRequest{
		Parent: "namespaces/default", GroupId: "web", Group: &pb.Group{MaxSize: new(int32(1)), Balancers: balancers},
	}, grpc.Header(&header)); err != nil {
		t.Fatal(err)
	}
	return conn, header
}

func TestProblemsOfAPoolsCertificateReachValidateApplyAndDoctor(t *testing.T) {
	c := dev(t)
	cert, key := contracttest.Certificate(t) // for an hour, and without a host name
	text, _ := os.ReadFile(cert)
	os.WriteFile(cert, append([]byte("\ufeff"), text...), 0o600)
	changePool(c, func(p *builtin.PoolConfig) {
		p.TLS = &builtin.TLS{Certificates: []builtin.CertificateFiles{{CertFile: cert, KeyFile: key}}}
	})
	if got := fmt.Sprint(c.Mistakes()); !strings.Contains(got, "of pool web expires at") {
		t.Errorf("mistakes: %s", got)
	}
	const want = "edge/web has no valid certificate for shop.test"
	conn, header := runWithGroup(t, c, &pb.Group_Balancer{Provider: "edge", Pool: "web", Port: 80, Hostnames: []string{"shop.test"}})
	if got := fmt.Sprint(header[rpc.HeaderWarning]); !strings.Contains(got, want) {
		t.Errorf("warnings: %s", got)
	}
	for _, group := range []string{"", "web"} {
		request := &pb.ListFindingsRequest{Parent: "namespaces/default", Group: group}
		if got, err := pb.NewDecisionServiceClient(conn).ListFindings(t.Context(), request); !strings.Contains(got.String(), want) {
			t.Errorf("findings of %q: %v, %v", group, got, err)
		}
	}
}

func TestTabsOfCronExpressionsAreStoredAsSpaces(t *testing.T) {
	const group, typed, stored = "namespaces/default/groups/web", "0 7\t* *\t1", "0 7 * * 1"
	conn, _ := runWithGroup(t, dev(t))
	window := &pb.WindowRule{Cron: typed, Duration: durationpb.New(time.Hour), Capacity: new(int32(1))}
	rule, err := pb.NewRuleServiceClient(conn).CreateRule(t.Context(),
		&pb.CreateRuleRequest{Parent: group, RuleId: "a", Rule: &pb.Rule{Kind: &pb.Rule_Window{Window: window}}})
	if rule.GetWindow().GetCron() != stored {
		t.Errorf("%v, %v", rule, err)
	}
}
