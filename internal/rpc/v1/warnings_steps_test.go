package v1_test

import (
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestAnAlarmThatReachesNoStepGetsAWarning(t *testing.T) {
	api := rpctest.SetUp(t, rpctest.Start(t, 1).Nodes[0])
	ruleWith := func(bound string) *pb.Rule {
		rule := &pb.Rule{}
		text := `{"step": {"adjustmentType": "CHANGE_IN_CAPACITY", "steps": [{"` + bound + `": 0, "adjustment": -1}]}}`
		if err := protojson.Unmarshal([]byte(text), rule); err != nil {
			t.Fatal(err)
		}
		return rule
	}
	var header metadata.MD
	isWarned := func() bool {
		return strings.Contains(strings.Join(header.Get(rpc.HeaderWarning), "\n"), "alarm web/empty reaches no step of rule shrink")
	}
	name := rpctest.OK[*pb.Rule](t)(api.CreateRule(t.Context(), &pb.CreateRuleRequest{
		Parent: rpctest.Web, RuleId: "shrink", Rule: ruleWith("lowerBound"),
	})).GetName()
	rpctest.OK[*pb.AlarmTask](t)(api.CreateAlarmTask(t.Context(), &pb.CreateAlarmTaskRequest{
		Parent: rpctest.Web, AlarmTaskId: "empty", AlarmTask: &pb.AlarmTask{
			Metric: &pb.Metric{Name: "jobs"}, Comparison: pb.AlarmTask_LESS_THAN, Threshold: new(1.0), Rules: []string{"shrink"},
		},
	}, grpc.Header(&header)))
	if !isWarned() {
		t.Errorf("the new alarm gets %v", header)
	}
	for _, bound := range []string{"upperBound", "lowerBound"} {
		rule := ruleWith(bound)
		rule.Name = name
		rpctest.OK[*pb.Rule](t)(api.UpdateRule(t.Context(), &pb.UpdateRuleRequest{Rule: rule}, grpc.Header(&header)))
		if isWarned() != (bound == "lowerBound") {
			t.Errorf("the rule with %s gets %v", bound, header)
		}
	}
}
