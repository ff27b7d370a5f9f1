package v1_test

import (
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Lists make each message anew, and GetGroup must agree with them after every kind of change.
func TestGetGroupFollowsEveryChange(t *testing.T) {
	c := rpctest.Start(t, 2)
	api := rpctest.SetUp(t, c.Nodes[0])
	var last *pb.Group
	check := func(change string) {
		t.Helper()
		want := rpctest.OK[*pb.ListGroupsResponse](t)(api.ListGroups(t.Context(), &pb.ListGroupsRequest{Parent: rpctest.Namespace})).Groups[0]
		if proto.Equal(want, last) {
			t.Fatalf("%s: the group is as before", change)
		}
		last = want
		for _, n := range c.Nodes {
			overGRPC := rpctest.OK[*pb.Group](t)(n.Clients().GetGroup(t.Context(), &pb.GetGroupRequest{Name: rpctest.Web}))
			overREST := new(pb.Group)
			err := protojson.Unmarshal(n.REST("GET", "/v1/"+rpctest.Web, nil).Body.Bytes(), overREST)
			if err != nil || !proto.Equal(overGRPC, want) || !proto.Equal(overREST, want) {
				t.Errorf("%s: %v\ngRPC %v\nREST %v\nwant %v", change, err, overGRPC, overREST, want)
			}
		}
	}
	check("creation")
	first := c.Nodes[0].Instances()[0]
	changeInstance := func(change func(*autoscaling.Instance)) {
		c.Do(func(tx *fsm.Tx) error {
			tx.ChangeInstance(first.Group, first.ID, func(i *autoscaling.Instance) bool { change(i); return true })
			return nil
		})
	}
	changeInstance(func(i *autoscaling.Instance) { i.Health = autoscaling.HealthUnhealthy })
	check("health")
	changeInstance(func(i *autoscaling.Instance) { i.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.Version++ }) })
	check("version")
	c.Do(func(tx *fsm.Tx) error {
		tx.ChangeGroup(first.Group, func(g *autoscaling.Group) bool { g.CooldownUntil = tx.Now().Add(time.Minute); return true })
		return nil
	})
	check("cooldown")
	c.Now.Add(time.Hour.Microseconds())
	check("time")
}
