package aws

import (
	"testing"

	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestTheEventOfAnUpdateNamesNativeFields(t *testing.T) {
	f := newGroupFixture(t)
	f.create("web")
	f.do("UpdateAutoScalingGroup", groupWeb, "MaxSize=7", "DefaultCooldown=90")
	events, err := f.api.WatchEvents(t.Context(), &pb.WatchEventsRequest{Group: "web"})
	if err != nil {
		t.Fatal(err)
	}
	e := &pb.Event{}
	for e.Type != pb.Event_GROUP_UPDATED {
		e = rpctest.OK[*pb.Event](t)(events.Recv())
	}
	if a := e.Attributes; a["from.max_size"] != "5" || a["to.max_size"] != "7" || a["to.default_cooldown"] != "1m30s" {
		t.Error(e)
	}
}
