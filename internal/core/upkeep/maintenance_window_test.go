package upkeep_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/explain"
)

// nextNight is when the window of newWindowed opens first. The world starts at 08:00 UTC.
var nextNight = controltest.Start.Add(19 * time.Hour)

// newWindowed returns workers whose lifetimes end shortly before noon, and whose window is from 03:00 to 05:00.
func newWindowed(t *testing.T, desired int32) deployment {
	t.Helper()
	d := newWorkers(t, desired, 10)
	d.edit(func(g *autoscaling.GroupSpec) { g.MaxInstanceLifetime = 4 * time.Hour })
	d.setWindow("0 3 * * *")
	return d
}

func (d deployment) setWindow(cron string) {
	d.edit(func(g *autoscaling.GroupSpec) {
		g.MaintenanceWindow = &autoscaling.MaintenanceWindow{Cron: cron, Duration: 2 * time.Hour}
	})
	d.Drive()
}

func (d deployment) advanceTo(at autoscaling.Time) {
	d.Now = at
	d.Drive()
}

func (d deployment) wantWake(at autoscaling.Time) {
	d.t.Helper()
	if wake := plan.Look(d.View().Reader, d.Group("web").UID, d.Now, plan.Outside{}).Wake; wake <= d.Now || wake > at {
		d.t.Errorf("the next pass is at %v, want one by %v", wake, at)
	}
}

func (d deployment) wantSaid(e explain.Explanation, words ...string) {
	d.t.Helper()
	for _, w := range words {
		if said := fmt.Sprint(e); !strings.Contains(said, w) {
			d.t.Errorf("%q is not in %s", w, said)
		}
	}
}

func TestAgeWaitsForTheWindowAndSaysWhenItOpens(t *testing.T) {
	d := newWindowed(t, 2)
	d.wantSaid(explain.Instance(d.View().Reader, d.InstanceNamed("i1"), d.Now), "window that opens at 2027-01-16T03:00:00Z")
	d.advanceTo(nextNight.Add(-time.Second))
	d.wantState(autoscaling.InService, "i1", "i2")
	d.wantWake(nextNight)
	e := explain.Group(d.View().Reader, d.Group("web"), d.Now)
	d.wantSaid(e, "window opens at 2027-01-16T03:00:00Z")
	e.AddFindings(d.Group("web"), nil)
	d.wantSaid(explain.Explanation{Overview: e.Overview}, "window opens at 2027-01-16T03:00:00Z")
	d.wantSaid(explain.Instance(d.View().Reader, d.InstanceNamed("i1"), d.Now), "closed until 2027-01-16T03:00:00Z")
	d.advanceTo(nextNight)
	d.wantState(autoscaling.Terminated, "i1", "i2")
}

func TestRepairsScalingDeploysAndCommandsNeverWaitForTheWindow(t *testing.T) {
	for _, command := range []string{
		"health web i1 unhealthy", "set-desired web 0", "remove web instances=i1", "update-configuration web ports=80 image=v2",
	} {
		d := newWindowed(t, 1)
		d.run("advance 4h")
		d.run(command)
		d.run("advance 1m")
		d.wantState(autoscaling.Terminated, "i1")
	}
}

func TestAReplacementThatHasBegunOutlastsTheWindow(t *testing.T) {
	d := newWindowed(t, 1)
	d.run("protect web i1") // which does not hold against age
	d.Now = nextNight.Add(2*time.Hour - time.Second)
	d.Step()
	d.wantState(autoscaling.InService, "i1")
	d.run("advance 1m")
	d.wantState(autoscaling.Terminated, "i1")
	d.wantState(autoscaling.InService, "i2")
}

func TestAWorkerTakesTasksOutsideTheWindow(t *testing.T) {
	d := newWindowed(t, 1)
	d.run("advance 5h")
	d.wantReason(d.protectSelf("i1", 15*time.Hour), "")
	d.advanceTo(nextNight)
	d.wantReason(d.protectSelf("i1", 0), "")
	d.wantReason(d.protectSelf("i1", time.Hour), autoscaling.WrongState)
}

func TestRenewalsCountFromTheFirstOpening(t *testing.T) {
	d := newWindowed(t, 1)
	renewAt := func(at autoscaling.Time) error {
		d.advanceTo(at)
		return d.protectSelf("i1", 30*time.Hour)
	}
	for _, sinceOpening := range []time.Duration{-18 * time.Hour, 0, 25 * time.Hour, 47 * time.Hour} {
		d.wantReason(renewAt(nextNight.Add(sinceOpening)), "")
	}
	d.wantReason(renewAt(nextNight.Add(48*time.Hour)), autoscaling.WrongState)
	d.wantReason(renewAt(nextNight.Add(50*time.Hour)), "") // nothing would replace it now
}

func TestEachTaskOfAnOverdueWorkerGetsItsOwnTimeForRenewals(t *testing.T) {
	const day = 24 * time.Hour
	for name, next := range map[string]func(deployment){
		"the next window opens": func(d deployment) { d.advanceTo(nextNight.Add(7 * day)) },
		"the window is removed": func(d deployment) {
			d.edit(func(g *autoscaling.GroupSpec) { g.MaintenanceWindow = nil })
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := newWindowed(t, 1)
			d.setWindow("0 3 * * 6")
			d.wantReason(d.protectSelf("i1", day), "") // it spans the first window
			d.advanceTo(nextNight.Add(7*day - 10*time.Minute))
			d.wantReason(d.protectSelf("i1", time.Hour), "")
			next(d)
			d.wantReason(d.protectSelf("i1", 48*time.Hour), "")
			d.run("advance 47h")
			d.wantReason(d.protectSelf("i1", 48*time.Hour), "")
			d.wantState(autoscaling.InService, "i1")
		})
	}
}

func TestAnExplanationNamesTheHoldThatEndsLast(t *testing.T) {
	d := newWindowed(t, 1)
	d.run("advance 5h")
	d.wantReason(d.protectSelf("i1", time.Hour), "")
	d.wantSaid(explain.Instance(d.View().Reader, d.InstanceNamed("i1"), d.Now), "closed until 2027-01-16T03:00:00Z")
}

func TestOnlyAutomaticRebalancingWaitsForTheWindow(t *testing.T) {
	uneven := func() deployment {
		d := newDeployment(t, "desired=4 zones=a rebalance=on", nil)
		d.setWindow("0 3 * * *")
		d.run("update web zones=a,b; advance 1h")
		d.wantState(autoscaling.InService, "i1", "i2", "i3", "i4")
		return d
	}
	wantEven := func(d deployment) {
		for zone, capacity := range d.View().ZoneCapacities(d.Group("web").UID) {
			if capacity != 2 {
				t.Errorf("zone %s has %d instances", zone, capacity)
			}
		}
	}
	d := uneven()
	d.wantSaid(explain.Group(d.View().Reader, d.Group("web"), d.Now), "closed until 2027-01-16T03:00:00Z")
	d.wantWake(nextNight)
	d.advanceTo(nextNight)
	wantEven(d)

	d = uneven()
	d.run("rebalance web")
	wantEven(d)
}

func TestAParkedInstanceAgesOnlyInTheWindow(t *testing.T) {
	d := newWindowed(t, 1)
	d.edit(func(g *autoscaling.GroupSpec) {
		g.WarmPool = &autoscaling.WarmPoolSpec{Size: 1, Mode: autoscaling.ParkStopped, Reuse: true}
	})
	d.run("set-desired web 0")
	d.advanceTo(nextNight.Add(-time.Second))
	d.wantState(autoscaling.Warmed, "i1")
	d.wantWake(nextNight)
	d.advanceTo(nextNight)
	d.wantState(autoscaling.Terminated, "i1")
}
