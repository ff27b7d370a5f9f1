package plan_test

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/test/tier"
)

var hostSeedsFlag = flag.Uint64("sim.hosts", 10, "how many seeds TestHostSimulation runs")

var tenantGroups = []string{"web", "api", "db"}

// TestHostSimulation disturbs a hostWorld at random. Even seeds have no faults, so no group may lose capacity in them.
// Replay one with -sim.seed.
func TestHostSimulation(t *testing.T) {
	tier.Long(t, "simulations", "reasons")
	failed := []uint64{
		80,     // a small container takes the room that a drain had found for a large one
		279,    // rebalancing moves back what a cancelled drain has moved
		669,    // a move between zones briefly takes the capacity that a scale-out waits for
		900017, // a warm instance gives way to a drain, and its room stays reserved
	}
	for seed := range seedsOf(seedCounts{fixed: *hostSeedsFlag, new: 50}, failed...) {
		t.Run(fmt.Sprintf("seed %d", seed), func(t *testing.T) {
			w, hasFaults := newHostWorld(t, seed), seed%2 == 1
			w.drawGroups()
			w.calm, w.keepsCapacity = false, !hasFaults
			for range 25 {
				w.act(w.drawChange())
				if hasFaults && w.chance(40) {
					w.act(w.drawFault())
				}
				w.act(w.oneOf("0s|10s|30s|1m|3m|11m"))
			}
			w.calm = true
			w.play("restock; expect 0; hosts max=40; hosts image=good; web image=good; api image=good; db image=good")
			w.checkComesToRest()
			w.checkBuysOnce()
			w.act("remove hosts decrement")
			w.checkComesToRest()
			w.checkSurvivesAHang()
			w.checkFailuresBuyFew()
			w.play("delete web force; delete api force; delete db force; hosts spare=0; 80m; ? machines [], hosts []")
		})
	}
}

func (w *hostWorld) oneOf(choices string) string {
	all := strings.Split(choices, "|")
	return all[w.rng.IntN(len(all))]
}

func (w *hostWorld) drawGroups() {
	w.play(w.oneOf("0s|fixed|fixed a|fixed c") + ";" + w.oneOf("0s|0s|hourly"))
	w.play("hosts zones=a,b " + w.oneOf("types=medium,small|types=small,large|") + w.oneOf("|| spare=1500| rebalance| hasty"))
	for _, id := range tenantGroups {
		w.play(strings.Join([]string{
			id, "n=2", w.oneOf("cpu=500|cpu=1000|cpu=1500|cpu=3000|memory=3000"), w.oneOf("||zones=b|zones=a,b rebalance"),
			w.oneOf("|||apart"), w.oneOf("|||warm=2"), w.oneOf("|healthy=100,150"), w.oneOf("||||migrating"),
		}, " "))
	}
}

func (w *hostWorld) drawChange() string {
	group := tenantGroups[w.rng.IntN(len(tenantGroups))]
	switch n := w.rng.IntN(20); {
	case n < 9:
		return fmt.Sprint("scale ", group, " ", w.rng.IntN(7))
	case n < 11:
		return fmt.Sprint(group, " image=", w.index, w.oneOf("|| cpu=700| cpu=2000"))
	case n < 13:
		return "run " + group + " " + w.oneOf("10s|2m|15m")
	case n < 14:
		return fmt.Sprint("hosts image=", w.index)
	case n < 15:
		return fmt.Sprint("expect ", w.rng.IntN(7))
	case n < 17:
		return w.oneOf("remove hosts|remove hosts decrement")
	}
	return "leader"
}

func (w *hostWorld) drawFault() string {
	return w.oneOf("hang hosts|0s|" +
		"kill hosts|lose hosts|sicken hosts|kill web|sicken api|remove db|web image=crashes|" +
		"sold-out medium|sold-out small|sold-out b|restock|restock|hosts max=2|hosts max=40|" +
		"hosts image=never-joins|hosts image=runs-nothing|hosts image=mended")
}

// checkComesToRest checks that under a constant load a time comes in which nothing moves, and then nothing waits.
func (w *hostWorld) checkComesToRest() {
	for rounds, moves := 0, -1; moves != w.bought+w.started; rounds++ {
		if rounds == 6 {
			w.fail("a constant load keeps moving: %s", w.describe())
		}
		moves = w.bought + w.started
		for _, g := range w.groups() {
			if rounds == 1 && admission.BarrierOf(w.view().Reader, g).Is(assess.ByFailedPreDeploy) {
				w.play(g.ID + " image=again") // its preDeploy ran on a broken host, and only a person repeats it
			}
		}
		w.wait(75 * time.Minute) // longer than a billing period
	}
	for _, g := range w.groups() {
		c := w.view().Counts(g.UID)
		isComplete := c.Serving == g.Desired && c.InstancesAndJobs() == c.Serving+c.Warm
		if !isComplete || g.Refresh.Runs() || assess.HasRunningActivity(w.view().Reader, g.UID) {
			w.fail("%s still waits: %s", g.ID, w.describe())
		}
	}
}

// checkBuysOnce checks that each host that a scale-out buys gets a container, however often the leader changes.
func (w *hostWorld) checkBuysOnce() {
	w.play("hosts spare=0")
	begin, desired := w.now, w.named("api").Desired+5
	w.play(fmt.Sprint("scale api ", desired, strings.Repeat("; 10s; leader", 18)))
	w.play(fmt.Sprintf("? api %d/%d", desired, desired))
	for _, i := range w.instances("hosts") {
		if i.CreateTime >= begin && len(slices.Collect(w.view().InstancesOnHost("sim", string(i.ID)))) == 0 {
			w.fail("%s was bought for nothing: %s", i.ID, w.describe())
		}
	}
}

func (w *hostWorld) checkFailuresBuyFew() {
	const most = 20 // retries at the pace of containers would buy more
	before := w.bought
	w.keepsCapacity = false
	w.play(w.oneOf("web image=crashes|hosts image=never-joins|hosts image=runs-nothing") + "; scale web 7; 3h")
	if w.bought-before > most {
		w.fail("failures have bought %d hosts: %s", w.bought-before, w.describe())
	}
}
