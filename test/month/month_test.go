package month

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/signal"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/hosttest"
	"github.com/asctl/as/test/tier"
)

var (
	firstSeed      = flag.Uint64("month.seed", 0, "the first seed; 0: a new one")
	stepCount      = flag.Int("month.steps", 30, "the steps of each seed")
	laneCount      = flag.Int("month.lanes", 1, "how many seeds run side by side")
	soakTime       = flag.Duration("month.time", 0, "for how long further seeds start")
	waitTimeout    = flag.Duration("month.wait", 45*time.Second, "how long the user waits for a deploy or a replacement")
	backupPercent  = flag.Int("month.backups", 10, "the percentage of steps that are backups and restores")
	releasePercent = flag.Int("month.releases", 10, "the percentage of the remaining steps that are about releases")
	buildPercent   = flag.Int("month.builds", 15, "the percentage of steps that are about builds; 0: nothing is built")
	lastSteps      = flag.String("month.then", "", "further steps about backups or releases: parts of their names, with commas")
	outputDir      = flag.String("month.dir", "../../var/month", "where transcripts and logs go")
)

func TestMain(m *testing.M) {
	hosttest.EnterOwnNetwork()
	if signal.Ignored(os.Interrupt) { // as in a background job; asctl would inherit that
		signal.Notify(make(chan os.Signal, 1), os.Interrupt)
	}
	// Docker starts its own large program for each container and each copied file. That takes a third less CPU with
	// fewer garbage collections, and asctl gains, too.
	os.Setenv("GOGC", "400")
	m.Run()
}

// TestAFewDaysKeepThePromises has a seed with a small project that is built, a drain, a deploy, a move and a backup.
func TestAFewDaysKeepThePromises(t *testing.T) {
	tier.Real(t)
	runSeed(t, 16778, 3, "volume backup")
}

func TestMonthsKeepThePromises(t *testing.T) {
	tier.Soak(t, "month")
	first := *firstSeed
	if first == 0 {
		first = tier.FirstNewSeed()
	}
	end := time.Now().Add(*soakTime)
	var started atomic.Uint64
	var lanes sync.WaitGroup
	for range *laneCount {
		lanes.Go(func() {
			for goesOn := true; goesOn; {
				seed := first + started.Add(1) - 1
				hasEnded := false // not if the seed is skipped, or cannot start
				t.Run(fmt.Sprint(seed), func(t *testing.T) {
					runSeed(t, seed, *stepCount, *lastSteps)
					hasEnded = true
				})
				goesOn = hasEnded && time.Now().Before(end)
			}
		})
	}
	lanes.Wait()
}

// month is the run of one seed: a user with a project, and what the promises need to remember.
type month struct {
	*world
	random   *rand.Rand
	project  project // as its files are
	older    project // before the last edit
	setAside project // the user's own, while a step has another
	serial   int     // the last number in a name or a tag

	data    ledger
	backups []backup         // the oldest first
	routes  map[string]route // by host name
	moved   groupID          // whose volume the user has moved last, until that has ended
	// drawsBuilds reports that services may get a build.
	drawsBuilds bool
	// isNested is set while a step runs in the middle of another.
	isNested bool
}

func runSeed(t *testing.T, seed uint64, drawn int, then string) {
	named := namedSteps(t, then)
	steps := drawn + len(named)
	m := &month{random: rand.New(rand.NewPCG(seed, 0)), serial: 1, data: newLedger(), routes: map[string]route{}}
	m.world = startWorld(t, seed, pick(m, 1, 1, 3))
	m.drawsBuilds = *buildPercent > 0 && m.knowsBuilds()
	m.heading("the first apply")
	m.project = m.drawProject("shop", 2+m.random.IntN(4))
	m.older = m.project
	first := m.apply(m.project)
	if first.code == exitTimedOut { // on a busy machine
		first = m.apply(m.project)
	}
	if first.failed() {
		m.Errorf("the first apply has failed:\n%s", first.output)
	}
	for m.step = 1; m.step <= steps; m.step++ {
		// With a source for each step, one that goes differently does not shift the draws of all later ones.
		m.random = rand.New(rand.NewPCG(seed, uint64(m.step)))
		if m.step > drawn && m.canBackUp() {
			m.takeStep([]step{named[m.step-drawn-1]})
		} else {
			m.takeStep(m.nextSteps())
		}
		m.checkStoppedServices()
		m.checkDiagnoses(m.project)
	}
	m.Logf("%d steps; %d markers written, and %d new containers found theirs", steps, m.data.count, m.data.handovers)
	if m.data.count == 0 {
		m.Error("no service has written any data")
	}
}

// check waits until the cluster is idle, and checks the promises that hold at all times.
func (m *month) check() {
	groups := m.settle()
	running := m.containers()
	m.checkData(running, groups)
	m.checkVisitors(running)
}

func pick[T any](m *month, choices ...T) T { return choices[m.random.IntN(len(choices))] }

func (m *month) oneIn(n int) bool { return m.random.IntN(n) == 0 }

// fresh returns the prefix with a number that the run has not used.
func (m *month) fresh(prefix string) string {
	m.serial++
	return fmt.Sprint(prefix, m.serial)
}

// within reports whether the condition becomes true in time.
func within(limit time.Duration, condition func() bool) bool {
	deadline := time.Now().Add(limit)
	for pause := 200 * time.Millisecond; time.Now().Before(deadline); pause = min(pause*3/2, 2*time.Second) {
		if condition() {
			return true
		}
		time.Sleep(min(pause, time.Until(deadline)))
	}
	return condition()
}
