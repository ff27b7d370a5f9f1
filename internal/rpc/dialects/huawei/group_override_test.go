package huawei

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestAnUpdateMayNameACapacityThatOnlyTheOverrideAllows(t *testing.T) {
	f := newFixture(t).withWeb(1)
	rpctest.OK[*pb.Group](t)(f.api.OverrideGroup(t.Context(), &pb.OverrideGroupRequest{
		Name: rpctest.Web, MaxSize: new(int32(30)), Duration: durationpb.New(time.Hour),
	}))
	f.want("PUT scaling_group/web {'desire_instance_number':25}", 200)
	f.want("PUT scaling_group/web {'desire_instance_number':31}", 400, "AS.2005")
	if desired := f.group("web").GetDesiredCapacity(); desired != 25 {
		t.Errorf("the desired capacity is %d", desired)
	}
}
