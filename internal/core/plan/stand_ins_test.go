package plan_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	script "github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
)

func TestAStandInStaysInItsPoolDuringADeploy(t *testing.T) {
	s := script.After("configuration web ports=80; group web min=1 max=5 configuration=web pools=edge/web; drive")
	s.MustDo(func(tx *fsm.Tx) error {
		name := control.GroupName{Namespace: "default", ID: "web"}
		_, err := s.Ops.RefreshGroup(tx, control.RefreshGroupRequest{Name: name, All: true})
		return err
	})
	g := *s.Group("web")
	g.StandIns = []autoscaling.StandIn{{Instance: "i-1", Provider: "sim", Addresses: []string{"192.0.2.1"}, Port: 80}}
	s.Write(func(tx *fsm.Tx) { tx.PutGroup(&g) })

	r := s.View().Reader
	for name, shares := range map[string][]plan.Share{
		"new leader": plan.Shares(r, g.UID),
		"node":       plan.PoolShares(r, g.UID),
		"leader":     plan.Look(r, g.UID, s.View().Stamp(), plan.Outside{}).Shares,
	} {
		targets := shares[0].Targets
		if last := targets[len(targets)-1]; last.Address != "192.0.2.1" || last.Version.IsGoal {
			t.Errorf("%s: the last target is %+v", name, last)
		}
	}
}
