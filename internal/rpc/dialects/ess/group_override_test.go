package ess

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestAnUpdateMayNameACapacityThatOnlyTheOverrideAllows(t *testing.T) {
	f, _ := enabled(t)
	rpctest.OK[*pb.Group](t)(f.api.OverrideGroup(t.Context(), &pb.OverrideGroupRequest{
		Name: rpctest.Web, MaxSize: new(int32(30)), Duration: durationpb.New(time.Hour),
	}))
	f.ok("ModifyScalingGroup", web, "DesiredCapacity=25")
	f.refused("IncorrectCapacity.MaxSize", "", "ModifyScalingGroup", web, "DesiredCapacity=31")
	if desired := f.group().GetDesiredCapacity(); desired != 25 {
		t.Errorf("the desired capacity is %d", desired)
	}
}
