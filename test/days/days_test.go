package days

import (
	"cmp"
	"flag"
	"fmt"
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

var (
	firstSeed = flag.Uint64("days.seed", 0, "the first seed; 0: a new one")
	seedCount = flag.Uint64("days.seeds", 1, "how many seeds run at least")
	soakTime  = flag.Duration("days.time", 0, "for how long further seeds start")
	runLength = flag.Duration("days.length", runTime, "the virtual time after which a seed ends")
	outputDir = flag.String("days.dir", "../../var/days", "where transcripts go")
)

const (
	day     = 24 * time.Hour
	runTime = 3 * day
	tick    = 10 * time.Second
)

func TestMain(m *testing.M) {
	// In virtual time, goroutines mostly take turns. That is faster and more repeatable on one thread.
	runtime.GOMAXPROCS(1)
	// Cobra keeps the commands of each run of asctl, about 50 MB for a seed. So the heap must not grow far beyond them.
	debug.SetGCPercent(50)
	m.Run()
}

func TestNewSeedsKeepThePromises(t *testing.T) {
	tier.Soak(t, "days")
	runNewSeeds(func(seed uint64) { runSeed(t, seed, *runLength) })
}

// runNewSeeds takes a third of the time, since there are three searches.
func runNewSeeds(run func(seed uint64)) {
	first := cmp.Or(*firstSeed, tier.FirstNewSeed())
	end := time.Now().Add(*soakTime / 3)
	for seed := first; seed < first+*seedCount || isAhead(end); seed++ {
		run(seed)
	}
}

// simulation is what the run of any seed has.
type simulation struct {
	t    *testing.T
	seed uint64
	servers

	// mu guards the transcript and the world. The test holds it except while it waits, which is when the nodes' calls to
	// providers get it.
	mu sync.Mutex
	transcript
}

func newSimulation(t *testing.T, seed uint64) *simulation {
	return &simulation{t: t, seed: seed, transcript: transcript{reported: map[string]bool{}}}
}

// days is the run of one seed with a queue and its workers.
type days struct {
	*simulation
	observation
	accidents
	busyHistory
	useHistory
	jobHistory
	program    program
	queue      queue
	workers    map[string]*worker // all that there have been
	existing   []*worker          // those with a machine, by id
	watchers   map[string]func()  // by host
	files      files
	flaws      map[int]flaw // by version
	agenda     []appointment
	isDraining bool
	isAtQuota  bool

	delays   map[string]*delay // by goal
	deploy   *deploy
	run      *scheduledRun
	override *override
	setSize  int // the last that a person or a task has chosen
}

// runSeed runs the beginning of a seed's days, or all of them.
func runSeed(t *testing.T, seed uint64, length time.Duration) {
	t.Run(fmt.Sprint(seed), func(t *testing.T) {
		bubble.Test(t, func(t *testing.T) {
			d := &days{
				simulation: newSimulation(t, seed), program: drawProgram(newDice(seed, 1)), queue: drawQueue(newDice(seed, 2)),
				workers: map[string]*worker{}, watchers: map[string]func(){}, flaws: map[int]flaw{1: works},
				delays: map[string]*delay{},
			}
			d.files = drawFiles(newDice(seed, 3), d.program)
			d.drawWork(newDice(seed, 5))
			d.drawJobs(newDice(seed, 20))
			d.drawFormulas(newDice(seed, 77))
			d.live(length)
		})
	})
}

func (d *days) live(length time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	defer d.saveTranscript("queue")
	d.unlocked(func() { time.Sleep(time.Hour + 2*time.Second) }) // no tick coincides with a schedule
	start := time.Now()
	d.startCluster(d.equip)
	d.logf("== the program is %+v", d.program)
	d.logFiles()
	d.apply()
	d.planSteps(newDice(d.seed, 4))
	d.planBusySteps(newDice(d.seed, 6))
	d.planJobSteps(newDice(d.seed, 21))
	d.planOverrides(newDice(d.seed, 40))
	d.planEpisodes(newDice(d.seed, 30), 10*time.Minute)
	for at := tick; at < length; at += tick {
		d.unlocked(func() { time.Sleep(time.Until(start.Add(at))) })
		d.passTick()
		d.keepCluster()
	}
	d.t.Logf("%d instances of %d versions have done %d tasks, and lost %d", len(d.workers), d.files.version, d.queue.done, d.queue.cut)
	d.t.Logf("hooks have run %d jobs", len(d.jobRuns))
	if d.queue.done == 0 {
		d.t.Error("no task was done")
	}
}

func (d *days) passTick() {
	d.noteDueRun()
	if d.leader != nil {
		d.observe()
		d.checkOverride()
		d.checkSchedule()
		d.checkGrowth()
		d.checkReturn()
		d.checkDeploy()
		d.checkHealth()
		d.checkBusy()
		d.checkFinished()
		d.checkHookJobs()
		d.logEvidence()
		d.keepAppointment()
	}
	d.produce()
	for _, w := range slices.Clone(d.existing) {
		d.work(w)
	}
}

// unlocked runs something that waits, and then lets the nodes do all that they can at this instant.
func (s *simulation) unlocked(wait func()) {
	s.mu.Unlock()
	defer s.mu.Lock()
	wait()
	synctest.Wait()
}

func (s *simulation) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatalf("%s: %v", clock(), err)
	}
}

func isAhead(t time.Time) bool { return time.Now().Before(t) }
