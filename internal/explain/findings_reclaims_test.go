package explain

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/fsm"
)

// editRenting changes the group of newRentingWorld, and lets it come to rest.
func editRenting(w *controltest.World, edit func(*autoscaling.Group)) {
	w.Write(func(tx *fsm.Tx) {
		tx.ChangeGroup(w.Group("web").UID, func(g *autoscaling.Group) bool {
			edit(g)
			return true
		})
	})
	w.Drive()
}

// spotDemoted returns the record of a zone that has taken the type spot back twice.
func spotDemoted(w *controltest.World, zone string) []autoscaling.Reclaim {
	return []autoscaling.Reclaim{{Zone: zone, Type: "spot", Waves: autoscaling.Waves{Count: 2, Time: w.Now}}}
}

// findingOfRenting returns the finding of that kind, or the zero value.
func findingOfRenting(w *controltest.World, kind string) Finding {
	for _, f := range GroupFindings(w.View().Reader, w.Group("web"), w.Now) {
		if f.Kind == kind {
			return f
		}
	}
	return Finding{}
}

var spotType = autoscaling.InstanceType{Type: "spot", Weight: 1}

func TestOverviewNamesADemotedType(t *testing.T) {
	w := newRentingWorld(autoscaling.Catalog{}, spotType, autoscaling.InstanceType{Type: "od", Weight: 1})
	editRenting(w, func(g *autoscaling.Group) { g.Reclaims = spotDemoted(w, "default") })
	e := Group(w.View().Reader, w.Group("web"), w.Now)
	e.AddFindings(w.Group("web"), GroupFindings(w.View().Reader, w.Group("web"), w.Now))
	said := strings.Join(e.Overview, " ")
	if strings.Count(said, "for type spot goes last until") != 1 {
		t.Errorf("the overview is %q", said)
	}
}

func TestImbalanceByADemotedZoneAdvisesAResume(t *testing.T) {
	for _, rebalances := range []bool{true, false} {
		w := newRentingWorld(autoscaling.Catalog{}, spotType)
		w.Drive()
		editRenting(w, func(g *autoscaling.Group) {
			g.Zones = []autoscaling.Zone{{Name: "a"}, {Name: "default"}}
			g.ZoneRebalance = rebalances
			g.Reclaims = spotDemoted(w, "a")
		})
		w.Advance(15 * time.Minute)
		w.Drive()
		if f := findingOfRenting(w, string(autoscaling.ConditionZoneImbalance)); f.Command != "asctl group resume web" {
			t.Errorf("the finding is %+v", f)
		}
	}
}
