package plan

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

func TestGrowthDidNotHelpNamesConnectionsThatAreUsedUp(t *testing.T) {
	const shortage = "db has no free connection"
	g := &autoscaling.Group{Meta: autoscaling.Meta{UID: "g", Namespace: "default", ID: "web"}}
	g.State = autoscaling.GroupActive
	g.Conditions = []autoscaling.Condition{
		{Type: autoscaling.ConditionConnectionsLow, Reason: autoscaling.ConnectionsUsedUp, Message: shortage},
	}
	rule := &autoscaling.Rule{TargetTracking: &autoscaling.TrackingRule{}}
	rule.ID = "cpu"
	rule.Group = g.UID
	err := fsm.NewMachine().Begin(1, 1, nil).Run(func(tx *fsm.Tx) error {
		tx.PutCluster(&autoscaling.Cluster{Name: "prod"})
		tx.PutGroup(g)
		tx.PutRule(rule)
		setDemandSize(tx, g.UID, autoscaling.DemandSize{Size: 2, Serving: 2, GrownTo: 4}, autoscaling.Growth{})
		got := tx.Group(g.UID).ConditionOf(autoscaling.ConditionGrowthDidNotHelp).Message.String()
		if !strings.HasSuffix(got, "a second; "+shortage) {
			t.Errorf("the condition is %q", got)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
