package plan_test

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
)

// uses stores readings of a whole minute for the present instances of a group.
func (w *hostWorld) uses(tx *fsm.Tx, group string, mib int32) {
	for _, i := range w.instances(group) {
		m := *cmp.Or(tx.HostMemory("sim", i.Host), &autoscaling.HostMemory{Provider: "sim", Host: i.Host})
		m.Machines = slices.DeleteFunc(slices.Clone(m.Machines), func(u autoscaling.MachineUse) bool { return u.Instance == i.ID })
		m.Machines = append(m.Machines, autoscaling.MachineUse{Group: i.Group, Instance: i.ID, MiB: mib, Since: w.now.Add(-time.Minute)})
		slices.SortFunc(m.Machines, func(a, b autoscaling.MachineUse) int { return cmp.Compare(a.Instance, b.Instance) })
		reports.ReportHostMemory(tx, &m)
	}
}

// isGivingWay reports whether an instance of the group is leaving for others.
func isGivingWay(v fsm.View, group autoscaling.UID) bool {
	return slices.ContainsFunc(slices.Collect(v.RunningActivities(group)), givesWay)
}

func givesWay(a *autoscaling.Activity) bool {
	return strings.Contains(a.Cause.String(), "above its group's floor")
}

// backlog has one host of 4,000 MiB and four cores. A database has 900 MiB of it, and three workers have 1,000 each.
const backlog = `small-fixed; db n=1 max=1 exclusive cpu=0 memory=0; web n=1 cpu=0 memory=0; api cpu=0 memory=0; 1m;
	needs db 900; needs web 1000; needs api 800; scale web 9; 1m; ? web 3/9, web HOSTS_FULL`

func TestWorkersGiveWay(t *testing.T) {
	playHosts(t, backlog, map[string]string{
		"to a floor":          "api min=2; 2m; ? api 2/2, web 1/9, gave 2; 1h; ? gave 2; api min=0; scale api 0; 2m; ? web 3/9",
		"no more than needed": "needs api 500; api min=2; 2m; ? api 2/2, web 2/9, gave 1",
		"not in vain":         "needs api 50; scale api 1; 1m; needs api 2500; uses api 50; api min=2; 1h; ? api 1/2, api HOSTS_FULL, gave 0",
		"not to growth":       "needs api 100; scale api 5; 1h; ? api 1/5, gave 0",
		"not if the use fits": "uses web 100; api min=2; 2m; ? api 2/2, web 3/9, gave 0",
		"to a first instance, which does not wait": "web busy-check; web image=2; 1h; busy; scale api 1; 30s; ? api 1/1, web 2/9, anyway",
		"to a job":                    "run api 1m; 30s; ? web 2/9, !anyway; 5m; ? job SUCCEEDED, web 3/9, gave 1",
		"after their tasks":           "web busy-check; web image=2; 1h; busy; run api 1m; 40m; ? job PENDING, fixed [4]; idle; 5m; ? job SUCCEEDED, gave 1",
		"not if protected":            "web min=2; protect web; needs api 50; scale api 1; 1m; pause web; needs api 800; api min=2; 1h; ? api 1/2, gave 0",
		"once to a launch that fails": "failing api; scale api 1; 1h; ? gave 1, web 2/9; scale api 0; 2m; ? web 3/9",
		"to the deploy of a site": `needs api 50; api sleepy; scale api 1; 1m; needs api 800; uses api 50; api image=2; 10m;
			? api refresh SUCCESSFUL, gave 1, dips 0, !anyway`,
		"to their own deploy": "web image=2; 1h; ? web refresh SUCCESSFUL, web 3/9, gave 0, !anyway",
		"that launches first": "web healthy=100,150; web image=2; 1h; ? web refresh SUCCESSFUL, web 3/9, gave 1, !anyway",
		"to a drain":          "drain-own; 10m; ? web 1/9, db 1/1",
	})
}

func TestWorkersGiveWayToAnInstanceThatIsKilledAtItsStart(t *testing.T) {
	const opening = backlog + "; uses db 900; uses web 1000; needs api 0; scale api 1; 30s; ? gave 0"
	playHosts(t, opening, map[string]string{
		"in its first minute":  "starve api; 40s; ? api 1/1, web 2/9, gave 1",
		"until one has lasted": "starve api; 40s; uses api 50; 5m; ? api 1/1, web 3/9, gave 1",
		"not later":            "1m; starve api; 5m; ? api 1/1, gave 0",
	})
}

func TestAKillAtTheStartCountsUnreadNeighboursWithTheirNeeds(t *testing.T) {
	newHostWorld(t, 1).play(backlog + "; uses db 900; needs api 0; scale api 1; 30s; starve api; 40s; ? api 1/1, web 2/9, gave 1")
}

func TestAYoungVictimOfANeighbourRentsNothing(t *testing.T) {
	newHostWorld(t, 1).play(`small-fixed; hosts max=8; web n=1 cpu=0 memory=0; 1m; needs web 200; scale web 2; 2m; uses web 170;
		scale web 3; 10s; starve web; scale web 8; 10m; ? web 8/8, bought 0`)
}

func TestWhatFollowsALostHostIsNotHeldByItsLastReadings(t *testing.T) {
	playHosts(t, "huge-fixed; hosts max=5", map[string]string{
		"a spike above a reservation": "api n=2 min=2 cpu=0 memory=0 reservation=500; 1m; uses api 50000; lose-own; 1h; ? api 2/2, hosts [2]",
		"a need above the type":       "api n=1 min=1 cpu=0 memory=0; 1m; needs api 50000; lose-own; 1h; ? hosts [1], bought 1",
		"the same with a limit":       "api n=1 min=1 cpu=100 memory=0; 1m; needs api 50000; lose-own; 1h; ? hosts [1], bought 1",
	})
}

func TestWorkersGiveWayForLimits(t *testing.T) {
	playHosts(t, "fixed; web n=9; api; 1m; ? web 4/9", map[string]string{
		"a wake":      "scale api 1; 1m; ? api 1/1, web 3/9, gave 1",
		"a migration": "api migrating; scale api 1; 5m; api image=2; 30m; ? api refresh SUCCESSFUL, api 1/1, web 3/9",
		"too large":   "api cpu=3500; scale api 1; 1h; ? api 0/1, gave 0",
	})
}

func TestFourLaunchesStartAnyway(t *testing.T) {
	const full = `small-fixed; web min=2 n=2 cpu=0 memory=0; api n=1 sleepy cpu=0 memory=0; db cpu=0 memory=0; 1m;
		needs web 1500; needs api 1500; needs db 1500`
	playHosts(t, full, map[string]string{
		"a job":                   "run web 1m; 5m; ? job SUCCEEDED",
		"a deploy behind a pool":  "api image=2; 10m; ? api refresh SUCCESSFUL, dips 0, anyway",
		"a repair":                "kill web; 5m; ? web 2/2, anyway",
		"a first instance":        "db min=2; 5m; ? db 1/2, db HOSTS_FULL, anyway",
		"not a higher floor":      "web min=3; 1h; ? web 2/3, !anyway",
		"not if a host is rented": "hosts; 1m; api image=2; 10m; ? api refresh SUCCESSFUL, bought 1, !anyway",
	})
}

func TestWorkersLeaveAnOverfullHost(t *testing.T) {
	playHosts(t, backlog, map[string]string{
		"until their needs fit":  "uses db 1900; pressure; 1h; ? web 2/9, gave 1, !HOST_OVERFULL",
		"down to their floor":    "uses db 3500; pressure; 1h; ? web 1/9, gave 2, HOST_OVERFULL",
		"not for needs alone":    "needs db 3000; needs web 2000; 1h; ? web 3/9, gave 0, !HOST_OVERFULL",
		"not for another's need": "needs db 3000; uses db 900; pressure; 1h; ? web 3/9, gave 0",
		"growth counts with use": "scale web 1; 1m; uses db 2500; scale web 9; 1h; ? web 1/9, lacks 500 MiB",
	})
}

func TestALowReservationCountsWithTheUseOfItsGroup(t *testing.T) {
	playHosts(t, "small-fixed; web n=1 cpu=0 memory=0 reservation=500; 1m", map[string]string{
		"for growth":       "uses web 1500; scale web 9; 1m; ? web 2/9, uses up to 1500 MiB",
		"while it is used": "uses web 1500; scale web 9; 1m; uses web 400; 1m; ? web 8/9",
		"after an overfull host": `scale web 9; 1m; ? web 8/9; uses web 900; pressure; 1h; ? web 4/9, gave 4;
			uses web 1100; 1h; ? web 3/9, gave 5`,
	})
}

func TestASecondPlaceKeepsNoGrowthFromTheHostThatWasRentedForIt(t *testing.T) {
	newHostWorld(t, 1).play(`small-fixed; hosts max=1; api n=1 sleepy cpu=0 memory=0; web n=1 cpu=0 memory=0; 1m;
		needs api 4000; needs web 3900; scale web 2; 3m; ? web 2/2, bought 1`)
}

func TestAFreedPlaceThatIsNoLongerKeptCostsNoWarmInstance(t *testing.T) {
	newHostWorld(t, 1).play("fixed; db warm=1 cpu=2000; api n=1; 3m; ? warm 1; freed api; scale api 2; 1m; ? api 2/2, warm 1")
}

// The group launches its old version while a canary runs, and that launch waits for a busy worker.
func TestAFreedPlaceIsKeptBesideACanary(t *testing.T) {
	const opening = `small-fixed; web n=2 busy-check cpu=0 memory=0; api min=2 n=2 cpu=0 memory=0; db n=1 cpu=0 memory=0; 1m;
		needs api 700; needs db 100; busy; api image=2`
	const ending = "3s; api min=3; 3s; ? gave 1, api refresh CANARY; scale db 5; 3s; ? fixed [6]"
	playHosts(t, opening, map[string]string{
		"on the same host": "needs web 700;" + ending,
		"that needs less":  "needs web 1000; canary-needs api 100;" + ending,
	})
}

func TestADeployOfWorkersStartsAnywayOnlyAfterTheOldOneHasFinished(t *testing.T) {
	newHostWorld(t, 1).play(`small-fixed; db n=1 cpu=0 memory=0; web n=2 busy-check cpu=0 memory=0; 1m; needs db 2000; needs web 1500;
		busy; web image=2; 40m; ? started 3, web refresh CANARY, web ROOM_BEING_FREED, !anyway;
		idle; 10m; ? web refresh SUCCESSFUL, anyway`)
}

func TestInstancesOfAHostThatHasJustComeBackDoNotHoldTheFloor(t *testing.T) {
	const opening = `small-fixed; db n=1 max=1 exclusive cpu=0 memory=0; web n=1 cpu=0 memory=0; hosts max=1; 1m;
		needs db 900; needs web 2000; scale web 2; 5m; ? web 2/2, bought 1; silence hosts; uses db 3500; pressure; 10s; ? gave 0`
	newHostWorld(t, 1).play(opening + "; respond hosts; 5s; ? gave 0; 1m; ? gave 1")
}
