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
