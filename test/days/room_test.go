package days

import (
	"fmt"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

const (
	roomRunTime = 4 * time.Hour
	// roomTick is odd, so that no tick coincides with a timer of the scheduler: the order within one instant is random.
	roomTick = 2*time.Second + 7*time.Millisecond
)

func TestNewSeedsKeepThePromiseOfRoom(t *testing.T) {
	tier.Soak(t, "days")
	runNewSeeds(func(seed uint64) { runRoomSeed(t, seed, min(*runLength, roomRunTime)) })
}

// fleet is the run of one seed with several services on small hosts.
type fleet struct {
	*simulation
	hosts    []*smallHost // also rented ones that are gone
	rental   rental
	services []*service // the database is the first
	pools    map[string][]providers.Target
	rented   providers.Compute // the cloud of the host group
	created  int               // containers
	tally    tally
	roomHistory
	workDice dice
}

// tally shows what a seed has exercised.
type tally struct{ tasks, kills, departures, startsAnyway int }

func newFleet(t *testing.T, seed uint64) *fleet {
	f := &fleet{simulation: newSimulation(t, seed), pools: map[string][]providers.Target{}, workDice: newDice(seed, 42)}
	f.waits = map[string]*wait{}
	f.turns = map[string]*turns{}
	return f
}

func runRoomSeed(t *testing.T, seed uint64, length time.Duration) {
	t.Run(fmt.Sprint(seed), func(t *testing.T) {
		bubble.Test(t, func(t *testing.T) {
			f := newFleet(t, seed)
			f.drawHosts(newDice(seed, 40))
			f.drawServices(newDice(seed, 41))
			f.mu.Lock()
			defer f.mu.Unlock()
			defer f.saveTranscript("room")
			f.startCluster(f.equip)
			f.install()
			f.live(newDice(seed, 43), length)
			t.Logf("%d containers on %d hosts: %+v", f.created, len(f.hosts), f.tally)
			if f.tally.tasks == 0 {
				t.Error("no task was done")
			}
		})
	})
}

// install applies the database first, so that it has its data before the others come.
func (f *fleet) install() {
	f.pass(time.Minute, roomTick)
	f.mustRun("", "namespace", "create", "shop")
	f.mustRun("", "namespace", "create", "staging")
	f.mustRun("", "host", "update", "cloud/h1", "--label", "data=yes")
	if f.rental.maxHosts > 0 {
		f.logf("== up to %d hosts of %d MiB can be rented, whose type says %d", f.rental.maxHosts, f.rental.engineMiB, f.rental.typeMiB)
		f.mustRun(f.rental.render(), "apply", "-f", "-")
	}
	for _, s := range f.services {
		f.logf("== %s uses %d MiB, and %d when it is idle\n%s", s, s.release.busyMiB, s.idleMiB, s.render())
		f.applyService(s)
		f.pass(30*time.Second, roomTick)
	}
	f.pass(2*time.Minute, roomTick)
}

// pass lets the containers work, and judges.
func (f *fleet) pass(length, tick time.Duration) {
	for end := time.Now().Add(length); isAhead(end); {
		f.unlocked(func() { time.Sleep(tick) })
		f.checkDepartures()
		f.runContainers()
		f.keepCluster()
		f.checkWaits()
		if f.wantsEvidence {
			f.logRoomEvidence()
		}
	}
}

func (f *fleet) mustRun(input string, args ...string) {
	f.t.Helper()
	if !f.command(input, args...) {
		f.t.Fatal(f.entries[len(f.entries)-1])
	}
}

func (f *fleet) logRoomEvidence() {
	f.wantsEvidence = false
	f.command("", "host", "list")
	for _, h := range f.hosts {
		if h.isDrained && !h.isGone {
			f.command("", "host", "describe", "cloud/"+h.id)
		}
	}
	for _, s := range f.services {
		f.command("", "explain", "group", s.name, "-n", s.namespace)
	}
	f.command("", "doctor", "-A")
}

// The uses of the containers vary by a few percent from one reading to the next.
func TestSteadyHostsWriteNothingForADay(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		f := newFleet(t, 0)
		f.hosts = []*smallHost{{id: "h1", memoryMiB: 1024}}
		f.services = []*service{newDatabase(500), newSite("web", 90), newWorkers("shop", "worker", 120)}
		f.services[2].minSize = 2
		f.services[2].hasRule = false
		f.services[2].backlog = 2
		f.mu.Lock()
		defer f.mu.Unlock()
		defer f.saveTranscript("steady")
		f.startCluster(f.equipForDays)
		f.install()
		f.pass(day+2*time.Hour, time.Minute) // until the records of the setup have expired
		before, _ := f.leader.Applied()
		f.pass(day, time.Minute)
		after, _ := f.leader.Applied()
		if after != before || len(f.hosts[0].containers) != 4 {
			t.Errorf("%d log entries in a day, with these containers:\n%s", after-before, f.describeHosts())
		}
	})
}
