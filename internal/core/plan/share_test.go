package plan_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	script "github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/test/tier"
)

func TestTheLeaderAndTheNodesCheckEachPortAsItsGroupSays(t *testing.T) {
	tier.Long(t)
	s := script.After("configuration web ports=80; group web min=1 max=5 configuration=web pools=edge/web; drive")
	s.MustDo(func(tx *fsm.Tx) error {
		_, err := s.Ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, control.GroupName{Namespace: "default", ID: "web"},
			func(g *autoscaling.GroupSpec) {
				g.Balancers = []autoscaling.BalancerRef{
					{Provider: "edge", Pool: "web", Port: 80, Hostnames: []string{"shop.test"}, HealthPath: "/up"},
					{Provider: "edge", Pool: "web", Port: 90, Hostnames: []string{"admin.test"}},
				}
			}))
		return err
	})
	s.Exec("drive")
	r, uid := s.View().Reader, s.Group("web").UID
	for name, shares := range map[string][]plan.Share{
		"new leader": plan.Shares(r, uid), "node": plan.PoolShares(r, uid), "leader": plan.Look(r, uid, s.View().Stamp(), plan.Outside{}).Shares,
	} {
		got := ""
		for _, target := range shares[0].Targets {
			got += target.CheckHost + target.CheckPath + " "
		}
		if got != "shop.test/up admin.test " {
			t.Errorf("%s checks %q", name, got)
		}
	}
}
