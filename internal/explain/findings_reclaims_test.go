package explain

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/fsm"
)

var rentingGroup = control.GroupName{Namespace: "default", ID: "web"}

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

func TestOnlyAnEarlyDeadlineCountsAsAReclaim(t *testing.T) {
	for name, c := range map[string]struct {
		deadlines []time.Duration
		want      int
	}{
		"early":           {[]time.Duration{2 * time.Minute}, 1},
		"late":            {[]time.Duration{48 * time.Hour}, 0},
		"brought forward": {[]time.Duration{48 * time.Hour, 2 * time.Minute}, 1},
	} {
		w := newRentingWorld(autoscaling.Catalog{}, spotType)
		w.Drive()
		editRenting(w, func(g *autoscaling.Group) { g.ServiceNames = []string{"web"} }) // a worker would leave at once
		i := slices.Collect(w.View().Instances(w.Group("web").UID))[0]
		for _, within := range c.deadlines {
			w.MustDo(func(tx *fsm.Tx) error {
				req := control.RemoveInstancesRequest{Group: rentingGroup, Instances: []string{string(i.ID)}, Within: &within}
				_, err := w.Ops.RemoveInstances(tx, req)
				return err
			})
		}
		if got := w.Group("web").Reclaims; len(got) != c.want {
			t.Errorf("%s: the reclaims are %+v, and the instance is %s", name, got, w.View().Instance(i.Group, i.ID).State)
		}
	}
}

func TestReclaimsAreNoFindingAtSizeZero(t *testing.T) {
	for _, size := range []int32{2, 0} {
		w := newRentingWorld(autoscaling.Catalog{}, spotType)
		w.Drive()
		editRenting(w, func(g *autoscaling.Group) {
			g.Min = size
			g.Desired = size
			g.Reclaims = spotDemoted(w, "default")
		})
		if f := findingOfRenting(w, KindMachinesReclaimed); (f.Kind != "") != (size > 0) {
			t.Errorf("at size %d, the finding is %+v", size, f)
		}
	}
}

func TestWarmPoolIsNotShortOnceItsMachinesHaveLasted(t *testing.T) {
	w := newRentingWorld(autoscaling.Catalog{}, spotType)
	w.Platform.Parks["cloud"] = []autoscaling.ParkMode{autoscaling.ParkStopped}
	w.Drive()
	editRenting(w, func(g *autoscaling.Group) {
		g.Max = 3
		g.WarmPool = &autoscaling.WarmPoolSpec{Size: 1, Mode: autoscaling.ParkStopped}
		g.WarmRemovals = autoscaling.Waves{Count: 3, Time: w.Now}
	})
	for _, want := range []bool{true, false} { // in a loop, the pool is full for a moment too
		g := w.Group("web")
		parked := w.View().Counts(g.UID).ByState[autoscaling.Warmed]
		if parked != 1 || assess.HasCondition(g, autoscaling.ConditionWarmPoolShort) != want {
			t.Errorf("%d machines are parked, and the conditions are %+v", parked, g.Conditions)
		}
		w.Advance(assess.UsefulService)
		w.Drive()
	}
}
