package v1_test

import (
	"fmt"
	"sync/atomic"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type countedStatuses struct{ reads atomic.Int32 }

func (c *countedStatuses) RuleStatuses(autoscaling.UID, ...string) []autoscaling.RuleStatus {
	c.reads.Add(1)
	return nil
}

func TestAListOfRulesReadsTheStatusesOfAGroupOnce(t *testing.T) {
	statuses := &countedStatuses{}
	c := rpctest.Start(t, 1, func(cfg *rpctest.Config) { cfg.V1.Rules = statuses })
	api := rpctest.SetUp(t, c.Nodes[0])
	for n := range 3 {
		tracking := &pb.TargetTrackingRule{Metric: &pb.Metric{Name: "busy"}, Target: new(80.0)}
		rpctest.OK[*pb.Rule](t)(api.CreateRule(t.Context(), &pb.CreateRuleRequest{
			Parent: rpctest.Web, RuleId: fmt.Sprint("busy", n), Rule: &pb.Rule{Kind: &pb.Rule_TargetTracking{TargetTracking: tracking}},
		}))
	}
	statuses.reads.Store(0)
	rpctest.OK[*pb.ListRulesResponse](t)(api.ListRules(t.Context(), &pb.ListRulesRequest{Parent: rpctest.Web}))
	if reads := statuses.reads.Load(); reads != 1 {
		t.Errorf("the statuses were read %d times", reads)
	}
}
