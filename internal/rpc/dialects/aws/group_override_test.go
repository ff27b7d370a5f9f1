package aws

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestAnOverrideIsNoDriftAndOutlastsAnUpdate(t *testing.T) {
	f := newGroupFixture(t)
	f.create("web")
	rpctest.OK[*pb.Group](t)(f.api.OverrideGroup(t.Context(), &pb.OverrideGroupRequest{
		Name: rpctest.Web, MinSize: new(int32(20)), Duration: durationpb.New(time.Hour),
	}))
	f.do("UpdateAutoScalingGroup", groupWeb, "MinSize=2", "MaxSize=7", "DesiredCapacity=3")
	f.wantParts(f.describe("web"), "<MinSize>2<", "<MaxSize>7<", "<DesiredCapacity>20<")
	rpctest.OK[*pb.Group](t)(f.api.ClearGroupOverride(t.Context(), &pb.ClearGroupOverrideRequest{Name: rpctest.Web}))
	f.wantParts(f.describe("web"), "<MinSize>2<", "<MaxSize>7<", "<DesiredCapacity>3<")
}

func overriddenGroup(t *testing.T) groupFixture {
	f := newGroupFixture(t)
	f.create("web")
	f.do("UpdateAutoScalingGroup", groupWeb, "MinSize=1", "MaxSize=5", "DesiredCapacity=2")
	rpctest.OK[*pb.Group](t)(f.api.OverrideGroup(t.Context(), &pb.OverrideGroupRequest{
		Name: rpctest.Web, MinSize: new(int32(20)), MaxSize: new(int32(30)), Duration: durationpb.New(time.Hour),
	}))
	return f
}

func TestAnUpdateMayNameACapacityThatOnlyTheOverrideAllows(t *testing.T) {
	f := overriddenGroup(t)
	f.do("UpdateAutoScalingGroup", groupWeb, "MinSize=1", "MaxSize=5", "DesiredCapacity=20") // as described
	if size := f.native().GetOverride().GetReturnCapacity(); size != 2 {
		t.Errorf("the group would return to %d", size)
	}
	f.do("UpdateAutoScalingGroup", groupWeb, "DesiredCapacity=25")
	f.wantParts(f.describe("web"), "<MaxSize>5<", "<DesiredCapacity>25<")
	policyFixture{f}.webRefuses("ValidationError", "31", "UpdateAutoScalingGroup", "DesiredCapacity=31")
}

func TestAnOverrideDoesNotSizeAWarmPool(t *testing.T) {
	f := overriddenGroup(t)
	f.do("PutWarmPool", groupWeb)
	if size := f.native().GetWarmPool().GetSize(); size != 3 {
		t.Errorf("the pool has the size %d", size)
	}
}
