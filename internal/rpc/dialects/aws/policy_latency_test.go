package aws

import (
	"strings"
	"testing"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestAPolicyDoesNotReplaceALatencyRule(t *testing.T) {
	r := &pb.Rule{Kind: &pb.Rule_Latency{Latency: &pb.LatencyRule{}}}
	err := policySettings{AdjustmentType: "ChangeInCapacity", ScalingAdjustment: new(int32(1))}.write(nil, r, "web")
	if err == nil || !strings.Contains(err.Error(), "latency rule") || r.GetLatency() == nil {
		t.Errorf("got %v and the rule %v", err, r)
	}
}
