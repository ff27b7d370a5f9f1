package rpc_test

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func (w *tenants) override(grant, name string, low int32, refusal string) *pb.Group {
	w.Helper()
	g, err := w.api.OverrideGroup(as(grant), &pb.OverrideGroupRequest{
		Name: name, MinSize: &low, Duration: durationpb.New(time.Hour), Reason: "sale",
	})
	w.want(err, refusal)
	return g
}

func TestAnOverrideAboveMaxSizeTakesTheRightToChangeThat(t *testing.T) {
	const cloudy = "namespaces/staging/groups/web"
	w := newTenants(t, withAuth)
	w.policy.Clouds["sim"] = []string{"default"}
	for _, name := range []string{"default/web", "staging/web"} {
		w.configuration(root, name, "", accepted)
		w.group(root, name, `configuration {name: "web"} max_size: 4`, accepted)
	}
	w.override("viewer@default", rpctest.Web, 4, "OPERATE")
	w.override("operator@default", rpctest.Web, 4, accepted)
	w.override("operator@default", rpctest.Web, 5, "exceed max_size 4")
	w.override("editor@default/web", rpctest.Web, 6, accepted)
	w.override("operator@default", rpctest.Web, 6, "exceed max_size 4") // or an operator could prolong it

	w.override(staging, cloudy, 4, accepted)
	w.override(staging, cloudy, 5, "rents machines")
	w.override(root, cloudy, 9, accepted)
	w.group(staging, "staging/web", "max_size: 5", "rents machines") // it would outlast the override
}

func TestAGroupShowsItsSettingsBesideItsOverride(t *testing.T) {
	w := newTenants(t, withAuth)
	w.configuration(root, "default/web", "", accepted)
	w.group(root, "default/web", `configuration {name: "web"} min_size: 1 max_size: 4`, accepted)
	w.override(root, rpctest.Web, 6, accepted)
	w.group(root, "default/web", "max_size: 5", accepted)
	if warnings := strings.Join(w.header.Get("as-warning"), "\n"); !strings.Contains(warnings, "between 6 and 6") {
		t.Errorf("the update warns %q", warnings)
	}
	listed := rpctest.OK[*pb.ListGroupsResponse](t)(w.api.ListGroups(as(root), &pb.ListGroupsRequest{
		Parent: rpctest.Namespace, Filter: "min_size = 1 AND max_size = 5 AND desired_capacity = 6",
	}))
	if len(listed.Groups) != 1 {
		t.Fatalf("the settings do not find it: %v", listed)
	}
	o := listed.Groups[0].Override
	if o.GetMinSize() != 6 || o.GetReturnCapacity() != 1 || o.Order.Principal == "" || o.Order.Reason != "sale" {
		t.Errorf("the override is %v", o)
	}
	g := rpctest.OK[*pb.Group](t)(w.api.ClearGroupOverride(as("operator@default"), &pb.ClearGroupOverrideRequest{Name: rpctest.Web}))
	if g.Override != nil || g.GetMinSize() != 1 || g.GetDesiredCapacity() != 1 || g.GetMaxSize() != 5 {
		t.Errorf("after its end, the group is %v", g)
	}
}
