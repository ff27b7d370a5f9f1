package plan_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/test/tier"
)

// unsized has a fixed host of 4,000 MiB, and the group web without limits. Two of its instances fit there, and four on
// a rented host.
const unsized = "hosts; small-fixed; web n=1 cpu=0 memory=0; 1m; needs web 1700"

func TestRefusedGrowthRents(t *testing.T) {
	tier.Long(t)
	playHosts(t, unsized, map[string]string{
		"and gives back": `scale web 7; 30s; ? web 2/7, web HOST_ON_ITS_WAY; 2m; ? web 7/7, fixed [2], hosts [1 4];
			scale web 2; 15m; ? machines [], bought 2, dips 0`,
		"ahead":                "scale web 2; 1m; expect 3; 15m; ? hosts [0], expected to need it",
		"also with limits":     "scale web 2; 1m; api n=2 cpu=1 memory=1000; 3m; ? api 2/2, bought 1",
		"for anti-affinity":    "web apart; scale web 2; 3m; ? web 2/2, bought 1",
		"for a minimum":        "web min=5; 3m; ? web 5/5, fixed [2], bought 1",
		"not if no type fits":  "needs web 9000; scale web 2; 3m; ? web 1/2, bought 0, none of its types",
		"not for a volume":     "db n=1 cpu=0 memory=0 shares; 1m; needs db 1700; scale db 2; 3m; ? db 1/2, bought 0, needs a fixed host",
		"up to the maximum":    "hosts max=2; needs web 3000; scale web 9; 5m; ? web 5/9, bought 2, max_size of 2",
		"not while warm yield": "api cpu=0 memory=0 warm=1; needs api 1700; 3m; ? warm 1; scale web 2; 3m; ? web 2/2, bought 0",
	})
}

func TestNeedsDecideWhetherAHostIsGivenBack(t *testing.T) {
	tier.Long(t)
	playHosts(t, unsized+"; scale web 3; 3m; ? hosts [1]", map[string]string{
		"it stays":             "2h; ? hosts [1], bought 1, started 3",
		"a need falls":         "needs web 1000; 15m; ? machines [], fixed [3], dips 0",
		"beside a restart":     "web min=3; 1m; failing web; kill web; 2h; ? machines [a/medium], bought 1",
		"beside a repair":      "web min=3; 1m; failing web; kill web; 20m; failing none; 20m; ? web 3/3, bought 1",
		"after an early crash": "kill web; 30m; ? fixed [2], hosts [1], bought 1",
		"warm ones yield":      "needs web 1000; api cpu=0 memory=0 warm=1; needs api 1500; 3m; ? warm 1; 15m; ? machines [], web 3/3",
		"a steady day":         strings.Repeat("web image=2; 144m; web image=3; 144m; ", 5) + "? refresh SUCCESSFUL, web 3/3, bought 1, dips 0",
		"a deploy rents":       "scale web 6; 2m; web image=2; 30m; ? refresh SUCCESSFUL, web 6/6, machines [a/medium], bought 2, dips 0",
	})
}

// The group's pass comes before that of the host group, which would cancel the drain.
func TestTheDrainOfAnUnusedHostWaitsForRoom(t *testing.T) {
	tier.Long(t)
	w := newHostWorld(t, 1)
	w.play(unsized + "; scale web 4; 3m; ? hosts [2]; web healthy=100,200; needs web 1200")
	w.record("drain", func(tx *fsm.Tx) {
		h := *tx.Host("sim", string(w.instances("hosts")[0].ID))
		h.BeginEmptying(tx.Now())
		tx.PutHost(&h)
	})
	w.passOver(w.named("web"))
	w.play("? fixed [3]; 30m; ? fixed [3], hosts [1], web 4/4, started 5, bought 1, dips 0")
}

// The service leaks 30 MiB an hour, and its size swings between 2 and 8 twice a day.
func TestALeakRentsUpToTheMaximumAndIsNamed(t *testing.T) {
	tier.Long(t)
	w := newHostWorld(t, 1)
	w.play("hosts max=2; small-fixed; web n=2 cpu=0 memory=0; 1m")
	history := autoscaling.MemoryHistory{}
	for hour := range int64(96) {
		used := map[string]int64{"first": (300 + 30*hour) << 20}
		reading := autoscaling.MemoryReading{Time: w.now, Provider: "sim", Digest: "first", Bytes: used}
		if needs := history.Next(w.named("web").MemoryNeeds(), reading); needs != nil {
			w.record("need", func(tx *fsm.Tx) { reports.ReportMemoryNeeds(tx, w.named("web"), needs) })
		}
		w.play(fmt.Sprintf("scale web %d; 1h", 2+6*(hour/6%2)))
	}
	w.play("? peak 2, max_size of 2, MEMORY_GROWS An instance of group web")
}

// The cluster has grown before it measured needs.
func TestOverfullHostsRentNothingForRepairsAndDeploys(t *testing.T) {
	tier.Long(t)
	const opening = "hosts; small-fixed; web min=5 n=5 cpu=0 memory=0; api min=2 n=2 cpu=1 memory=100; 1m;" +
		"needs web 1700; uses web 100"
	playHosts(t, opening, map[string]string{
		"at rest":  "1h; ? bought 0, started 7",
		"a repair": "kill web; kill api; 5m; ? web 5/5, api 2/2, bought 0",
		"a deploy": "api image=2; 30m; ? api refresh SUCCESSFUL, bought 0, dips 0",
		"a job":    "run web 1m; 3m; ? job SUCCEEDED, bought 0",
		"growth":   "scale web 6; 3m; ? web 6/6, fixed [7], hosts [1]",
	})
}

// Growth has filled the own host and a rented one, and no more may be rented.
func TestLaunchesThatAreNoGrowthDoNotPileUp(t *testing.T) {
	tier.Long(t)
	const deploys = "web image=2; 60m; ? fixed [2], hosts [4]; web image=3; 60m; ? fixed [2], hosts [4]"
	playHosts(t, unsized+"; scale web 6; 3m; hosts max=1; ? fixed [2], hosts [4]", map[string]string{
		"deploys":                    deploys + ", !anyway",
		"deploys under a backlog":    "scale web 12; 5m; " + deploys + ", web 6/12",
		"deploys that may dip":       "web healthy=50,100; scale web 12; 5m; " + deploys,
		"a deploy of busy workers":   "web busy-check; busy; web image=2; 15m; ? started 6; idle; 60m; ? refresh SUCCESSFUL, fixed [2], hosts [4]",
		"tasks of hours":             "web busy-check; busy; web image=2; 3h; idle; 60m; ? refresh SUCCESSFUL",
		"a large group":              "hosts max=7; scale web 30; 10m; ? web 30/30; web image=2; 3h; ? refresh SUCCESSFUL, fixed [2], bought 7, !anyway",
		"a bad deploy":               "web image=crashes; 60m; ? refresh ROLLED_BACK, web 6/6, fixed [2], hosts [4]",
		"old age":                    "web lifetime=1h; 330m; web lifetime=0s; 30m; ? web 6/6, fixed [2]",
		"a crash loop":               "scale web 3; 20m; failing web; kill web; 20m; failing none; 60m; ? web 3/3, fixed [2], hosts [1]",
		"the rented host dies":       "lose hosts; 30m; ? web 6/6, fixed [2], hosts [4], bought 2",
		"it dies with the minimum":   "web min=3; lose hosts; 30m; ? web 6/6, fixed [2], hosts [4]",
		"the rented host is too old": "hosts max=2; hosts lifetime=1h; 90m; ? web 6/6, fixed [2]",
	})
}

func TestNeedsOverfillNoHostBesideARentedOne(t *testing.T) {
	tier.Long(t)
	playHosts(t, unsized+"; scale web 6; 3m; hosts max=1", map[string]string{
		"a deploy beside a cordon": "cordon hosts; web image=2; 50m; ? web 6/6, REFRESH_HELD",
		"a drain":                  "drain hosts; 30m; ? web 6/6, fixed [2], hosts [4]",
		"a smaller successor":      "needs web 1900; hosts image=2; 2h; ? web 6/6, hosts [1 3]",
	})
}
