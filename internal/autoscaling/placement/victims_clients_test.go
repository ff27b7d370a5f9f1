package placement

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
)

func TestLeastBusyKeepsAnInstanceWhoseRequestOnlyWaits(t *testing.T) {
	g := &autoscaling.Group{}
	g.Zones = []autoscaling.Zone{{Name: "z"}}
	g.TerminationPolicies = []autoscaling.TerminationRule{autoscaling.TerminateLeastBusy}
	cpu := map[autoscaling.InstanceID]float64{"export": 0, "pages": 3, "quiet": 1}
	open := map[autoscaling.InstanceID]float64{"export": 0.9, "pages": 0.1, "quiet": 0.2}
	rules := VictimRules{
		Group:   g,
		Load:    func(id autoscaling.InstanceID) (float64, bool) { return cpu[id], true },
		Clients: func(id autoscaling.InstanceID) autoscaling.Clients { return autoscaling.Clients{Open: open[id]} },
	}
	live := []*autoscaling.Instance{member("export z IN_SERVICE 1"), member("pages z IN_SERVICE 2"), member("quiet z IN_SERVICE 3")}
	victims := PickVictims(rules, live, 2)
	if victims[0].ID != "quiet" || victims[1].ID != "pages" {
		t.Errorf("%s and %s leave", victims[0].ID, victims[1].ID)
	}
}
