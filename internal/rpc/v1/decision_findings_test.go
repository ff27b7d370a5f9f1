package v1_test

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/rpctest"
	v1 "github.com/asctl/as/internal/rpc/v1"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type halfFailing struct{ v1.Samples }

func (halfFailing) Query(_ autoscaling.UID, q metrics.Query) ([]metrics.Point, error) {
	sums := map[string]float64{autoscaling.MetricRequests: 100, autoscaling.MetricErrors: 20, metrics.Unanswered: 30}
	return []metrics.Point{{Value: sums[q.Metric], Samples: 30}}, nil
}

func TestFindingsAndTheExplanationAgreeOnFailingRequests(t *testing.T) {
	c := rpctest.Start(t, 1, func(cfg *rpctest.Config) { cfg.V1.Samples = halfFailing{cfg.V1.Samples} })
	api := rpctest.SetUp(t, c.Nodes[0])
	const want = "50 % of the requests failed"
	for _, group := range []string{"", "web"} {
		found := rpctest.OK[*pb.ListFindingsResponse](t)(api.ListFindings(t.Context(), &pb.ListFindingsRequest{
			Parent: rpctest.Namespace, Group: group, Filter: `kind = "REQUESTS_FAILING"`,
		})).GetFindings()
		if len(found) != 1 || !strings.Contains(found[0].GetProblem(), want) {
			t.Fatalf("group %q: %v", group, found)
		}
		if next := found[0].GetNext(); !strings.Contains(next, "asctl group requests web --status 499") {
			t.Errorf("group %q: %s", group, next)
		}
	}
	e := rpctest.OK[*pb.Explanation](t)(api.ExplainGroup(t.Context(), &pb.ExplainGroupRequest{Name: rpctest.Web}))
	if !strings.Contains(e.GetSummary(), want) {
		t.Errorf("summary %q", e.GetSummary())
	}
}

func TestDoubtfulMetricsOfRulesGetAWarning(t *testing.T) {
	cluster := rpctest.Start(t, 1)
	api := rpctest.SetUp(t, cluster.Nodes[0])
	rpctest.OK[*pb.Group](t)(api.CreateGroup(t.Context(), &pb.CreateGroupRequest{
		Parent: rpctest.Namespace, GroupId: "jobs", Group: &pb.Group{MinSize: new(int32(0)), MaxSize: new(int32(2))},
	}))
	for n, c := range []struct {
		group, source, metric string
		target                float64
		want                  string
	}{
		{"web", "provider", "cpu_utilization", 80, ""},
		{"jobs", "provider", "cpu_utilization", 0.8, "for 80 %, write 80"},
		{"web", "provider", "memory_utilization", 80, "keep their memory"},
		{"web", "balancer", "requests_per_target", 0.8, ""},
		{"jobs", "balancer", "requests_per_target", 10, "until the group has a balancer"},
	} {
		var header metadata.MD
		tracking := &pb.TargetTrackingRule{Metric: &pb.Metric{Source: c.source, Name: c.metric}, Target: &c.target}
		rpctest.OK[*pb.Rule](t)(api.CreateRule(t.Context(), &pb.CreateRuleRequest{
			Parent: rpctest.Namespace + "/groups/" + c.group, RuleId: fmt.Sprint("r", n),
			Rule: &pb.Rule{Kind: &pb.Rule_TargetTracking{TargetTracking: tracking}},
		}, grpc.Header(&header)))
		if got := strings.Join(header.Get(rpc.HeaderWarning), "\n"); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%v: warnings %q", c, got)
		}
	}
}
