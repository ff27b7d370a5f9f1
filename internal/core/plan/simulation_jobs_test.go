package plan_test

import (
	"flag"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/test/tier"
)

const defaultJobSeeds = 100

// In returningHostSeed, a host responds again with an instance that was given up, while launches fill the runaway bound.
const returningHostSeed = 167

// In presumedLossSeed, a host that was only presumed lost returns with a machine that has left its access list.
const presumedLossSeed = 813

var jobSeedsFlag = flag.Uint64("sim.jobs", defaultJobSeeds, "how many seeds TestJobSimulation runs")

// TestJobSimulation disturbs a jobWorld at random. Odd seeds change the leader at every step. Replay one with -sim.seed.
// Half of the seeds have a max size at which a large group meets its runaway bound. A third have jobs in instances.
func TestJobSimulation(t *testing.T) {
	tier.Long(t, "simulations", "reasons")
	count := *jobSeedsFlag
	if testing.Short() {
		count = 10
	}
	seen := map[string]int{}
	for seed := range seedsOf(seedCounts{fixed: count, new: 300}, returningHostSeed, presumedLossSeed) {
		t.Run(fmt.Sprintf("seed %d", seed), func(t *testing.T) {
			w := newJobWorld(t, seed, seen)
			create := w.drawGroup(seed%4 >= 2)
			w.calm = w.oneIn(3)
			for range 300 {
				if len(w.groups()) == 0 {
					w.act(create)
				}
				w.disturb()
				if seed%2 == 1 {
					w.loseLeader()
				}
				w.wait(time.Second)
			}
			w.finish()
			seen["seeds"]++
			seen["moves"] += w.moves
			for _, j := range w.jobs() {
				seen[string(j.JobState())]++
				if j.RunsInInstance() {
					seen[string(j.JobState())+" in an instance"]++
				}
			}
		})
	}
	t.Log(seen)
	for _, what := range []string{"moves", "SUCCEEDED", "FAILED", "CANCELLED", "UNKNOWN", "SUCCEEDED in an instance"} {
		if hasFixedSeeds() && seen["seeds"] >= defaultJobSeeds && seen[what] == 0 {
			t.Errorf("no seed had: %s", what)
		}
	}
}

// drawGroup creates the group, and returns the step that does so.
func (w *jobWorld) drawGroup(tight bool) string {
	create := "create " + pick(w.deploys, "exclusive", "exclusive", "exclusive", "large", "large warm")
	for _, trait := range []string{"migrating", "migrating", "hooks", "sleepy", "unlisted", "mortal", "no-rollback"} {
		if w.oneIn(3) {
			create += " " + trait
		}
	}
	if tight && strings.Contains(create, "large") {
		create += " tight"
	}
	w.play(pick(w.deploys, "volume", "volume :ro") + "; last 5s; deploy;" + create)
	return create
}

var jobDisturbances = strings.Split("deploy,deploy,deploy,deploy exits,deploy crashes,deploy never-up,revert 1,revert 2,"+
	"refresh,refresh all,refresh fast,cancel,rollback,run,run,run,run 5s,kill,schedule,exit 0,exit 0,exit 1,"+
	"last 0s,last 5s,last 30s,desired 0,desired 1,desired 1,desired 3,sleep,wake,pause,resume,resume,resume,remove,"+
	"rebalance,drain,drain force,release,silence,heal,heal,reboot", ",")

func (w *jobWorld) disturb() {
	g := w.group()
	switch {
	case w.oneIn(20):
		w.act(pick(w.deploys, "exec", "exec", "exec", "exec 5s", "exec 5s", "schedule-exec", "kill", "deaf"))
	case w.oneIn(6):
		w.act(pick(w.deploys, jobDisturbances...))
	case len(w.cloud.off) > 0 && w.oneIn(10):
		w.act(pick(w.deploys, "lose", "fence", "heal"))
	case w.oneIn(10):
		pick(w.deploys, w.someLate, w.someLate, w.program, w.program, w.pause, w.lead)()
	case w.oneIn(40):
		pick(w.deploys, w.crash, w.tighten, w.uncordon, w.switchHost, func() { w.decideUntilDone(g) })()
	case w.oneIn(100):
		w.personOnInstance(theGroup, func(what string, fn func(*fsm.Tx) error) { w.do(what, fn) })
	case w.oneIn(200):
		w.suspend(g, pick(w.deploys, autoscaling.ProcessRefresh, autoscaling.ProcessLaunch, autoscaling.ProcessTerminate))
	case w.oneIn(400):
		w.act("delete force")
	}
}

// loseLeader lets the leader make its calls, and replaces it before it records their outcomes.
func (w *jobWorld) loseLeader() {
	w.look(w.group(), nil)
	for range 2 * len(w.leader.calls) {
		w.progress()
	}
	w.lead()
	w.leader.grace = 0 // or nothing would ever be replaced
	if w.oneIn(8) {
		w.act("prune")
	}
}

// finish ends the faults. Then refreshes and jobs must end, and a good version must serve and come to rest.
func (w *jobWorld) finish() {
	w.calm, w.finishing, w.refusal = true, true, nil
	w.play("exit 0; last 0s; heal")
	w.loosen()
	w.liveForEver(theGroup)
	w.do("calm: no schedule", func(tx *fsm.Tx) error {
		name := control.ChildName{Namespace: "default", Group: "web", ID: "often"}
		return w.ops.DeleteScheduledTask(tx, control.ChildRequest{Name: name})
	})
	w.act("resume")
	w.wait(time.Minute) // for the commands that run
	healed := w.now
	w.settle(w.runningRefresh)
	if g := w.group(); g.State == autoscaling.GroupActive {
		broken := w.hasBadVersion(g)
		if !broken && w.now.Sub(healed) > 45*time.Minute {
			w.fail("the refresh has stalled")
		}
		w.act("desired 1")
		w.builds++ // a revert may have named the next one
		if w.act("deploy"); broken {
			w.act("refresh fast")
		}
	}
	w.settle(func() string { return w.runningRefresh() + w.pending() })
	w.wait(15 * time.Minute)
	index, g := w.index, w.group()
	if w.wait(time.Hour); w.index != index || w.view().Counts(g.UID).Jobs > 0 {
		w.fail("does not come to rest")
	}
	rolledOut := g.Refresh.Is(autoscaling.RefreshSuccessful) && versions.FirstOutdated(w.view().Reader, g) == ""
	if g.State != autoscaling.GroupDeleted && !rolledOut {
		w.fail("the last version does not serve")
	}
	w.checkState()
}
