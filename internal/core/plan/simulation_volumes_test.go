package plan_test

import (
	"flag"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/storage"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/test/tier"
)

const defaultVolumeSeeds = 20

// failedVolumeSeeds have found a bug in one of the two simulations of volumes.
var failedVolumeSeeds = []uint64{860, 1267, 400006, 400033, 900031, 900091, 1400107}

var volumeSeedsFlag = flag.Uint64("sim.volumes", defaultVolumeSeeds, "how many seeds TestVolumeSimulation runs")

// TestVolumeSimulation disturbs a volumeWorld at random, with restores, changes of groups and hosts, silent hosts and
// failing programs. Replay a seed with -sim.seed.
func TestVolumeSimulation(t *testing.T) {
	tier.Long(t, "simulations", "reasons")
	count := *volumeSeedsFlag
	if testing.Short() {
		count = 5
	}
	seen := map[string]int{}
	for seed := range seedsOf(seedCounts{fixed: count, new: 100}, failedVolumeSeeds...) {
		t.Run(fmt.Sprintf("seed %d", seed), func(t *testing.T) { newVolumeWorld(t, seed, seen).run() })
	}
	t.Log(seen)
	if hasFixedSeeds() && seen[startsWithInherited] == 0 {
		t.Error("no machine has inherited a volume")
	}
	for _, what := range volumeFindings {
		if hasFixedSeeds() && count >= defaultVolumeSeeds && seen[what] == 0 {
			t.Errorf("no seed had: %s", what)
		}
	}
}

// volumeFindings are in the messages of what launches find.
var volumeFindings = []string{"has not shared it", "writes volume", "is on host"}

// witness ends a run at its first failure, and keeps the message.
type witness struct{ failure string }

func (*witness) Helper()             {}
func (*witness) Log(...any)          {}
func (*witness) Logf(string, ...any) {}
func (w *witness) Fatalf(format string, args ...any) {
	w.failure = fmt.Sprintf(format, args...)
	panic(w)
}

func TestTheVolumeSimulationNoticesLaunchesWithoutACheck(t *testing.T) {
	tier.Long(t)
	missed := map[string]bool{"which is of": true, "starts while": true, "starts on the empty": true}
	for seed := uint64(1); seed <= 200 && len(missed) > 0; seed++ {
		found := &witness{}
		func() {
			defer func() {
				if r := recover(); r != nil && r != found {
					panic(r)
				}
			}()
			w := newVolumeWorld(found, seed, map[string]int{})
			w.disks.blind = true
			w.run()
		}()
		for text := range missed {
			if strings.Contains(found.failure, text) {
				delete(missed, text)
			}
		}
	}
	if len(missed) > 0 {
		t.Errorf("no seed failed with %v", missed)
	}
}

func (w *volumeWorld) run() {
	w.calm = w.rng.IntN(3) == 0
	for range 120 {
		if w.disks.kept != nil && w.rng.IntN(2) == 0 {
			w.disturbKept()
		}
		if w.sharing {
			w.disturbSharers()
		} else {
			w.disturb()
		}
		w.wait(time.Duration(1+w.rng.IntN(4)) * time.Second)
		if w.rng.IntN(8) == 0 {
			w.count()
		}
	}
	w.calm = true
	w.act("heal")
	w.wait(time.Minute)
	w.checkWaitsAreExplained()
	w.checkHostnamesSettle()
	if broken := w.view().CheckInvariants(); len(broken) > 0 {
		w.fail("broken invariants: %v", broken)
	}
	w.seen["starts"] += len(w.starts)
}

func (w *volumeWorld) count() {
	description := w.describe()
	for _, what := range volumeFindings {
		if strings.Contains(description, what) {
			w.seen[what]++
		}
	}
}

func (w *volumeWorld) checkWaitsAreExplained() {
	for _, g := range w.groups() {
		for i := range w.view().InstancesAndJobs(g.UID) {
			isHeld := i.Step == autoscaling.StepCreate && w.now.Sub(i.StateTime) > 30*time.Second
			if isHeld && i.StatusReason == "" {
				w.fail("%s waits, and does not say why", i.ID)
			}
		}
	}
}

// checkHostnamesSettle fails if one group's decision about its host name undoes another's.
func (w *volumeWorld) checkHostnamesSettle() {
	for _, g := range w.groups() {
		w.do(g.ID+": hostname", func(tx *fsm.Tx) error {
			lifecycle.RecordHostname(tx, g.UID)
			return nil
		})
	}
	for _, g := range w.groups() {
		if storage.HostnameDue(w.view().Reader, g) {
			w.fail("%s records its host name without end", g.ID)
		}
	}
}

func (w *volumeWorld) oneOf(choices string) string {
	all := strings.Split(choices, ",")
	return all[w.rng.IntN(len(all))]
}

func (w *volumeWorld) disturb() {
	group, host := w.oneOf("default/db,default/db,default/cache,other/app,other/web")+" ", w.oneOf("h0,h1,h3,h4")
	switch n := w.rng.IntN(100); {
	case n < 25:
		w.act(group + w.oneOf("mount=data,mount=data,mount=data,mount=data:ro,mount=data+logs,mount=logs,unmount") + " " +
			w.oneOf("on=ssd,on=hdd,anywhere,zones=a,zones=b,zones=ab") + " " + w.oneOf("exclusive n=1,exclusive n=1,n=1,n=0"))
	case n < 50:
		w.act(group + w.oneOf("n=0,n=0,n=1,n=1,n=2,exclusive n=1,exclusive=no,warm,migrating,job,image=v2,image=crashes,image=v3"))
	case n < 54:
		w.act(group + "delete")
	case n < 66:
		w.act("label " + host + " " + w.oneOf("ssd,ssd,hdd,"))
	case n < 70:
		w.act("save")
	case n < 73:
		w.act(w.oneOf("restore,restore abandon"))
	case n < 76:
		w.act("reboot " + host)
	case n < 80:
		w.act("heal")
	case n < 81 && w.rng.IntN(2) == 0:
		w.act(group + "release")
	default:
		[]func(){w.switchHost, w.crash, w.lead, w.someLate, w.someLate, w.pause}[w.rng.IntN(6)]()
	}
}
