package nemesis_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/test/tier"
)

// soakLanes is the number of lanes of a short run. A run of soakTime or more is not short.
const (
	soakLanes = 5
	soakTime  = 10 * time.Minute
)

func isSoak() bool { return tier.In("nemesis") || tier.In("amnesia") }

// isLongRun reports whether the run has all lanes, and meets each of their faults.
func isLongRun() bool { return isSoak() || *nemesisTime >= soakTime }

// TestNothingAcknowledgedIsLostUnderFaults attacks clusters of real processes
// with faults drawn from a seed, while eight callers of each keep calling. In
// the end every caller has been told the truth, and the replicas are equal.
func TestNothingAcknowledgedIsLostUnderFaults(t *testing.T) {
	tier.Real(t, "nemesis", "amnesia")
	t.Parallel()
	seed := *nemesisSeed
	if seed == 0 {
		seed = tier.FirstNewSeed()
	}
	t.Logf("seed %d", seed)
	all := &tally{faults: map[string]int{}, failOvers: map[bool][]time.Duration{}}
	t.Cleanup(func() { all.check(t) })
	for i, lane := range []struct {
		part   string // of soak; two cores cannot carry all lanes of a long run
		name   string
		size   int
		access access
		faults []fault
	}{
		{"nemesis", "network", 3, certificates, slices.Concat(networkFaults, processFaults)},
		{"nemesis", "machines", 3, inTheClear, machineFaults()},
		{"amnesia", "amnesia", 3, inTheClear, slices.Concat(wipes, forgettingFaults)},
		{"nemesis", "damage", 3, inTheClear, damageFaults},
		{"amnesia", "five", 5, certificates, fiveFaults},
		// A long run of these lanes alone would not meet each fault often enough.
		{"amnesia", "forgetting", 3, inTheClear, forgettingFaults},
		{"amnesia", "forgetting again", 3, certificates, forgettingFaults},
		{"nemesis", "damage and hanging disks", 3, inTheClear, slices.Concat(damageFaults[:5], allDisksHang, allDisksHang)},
	} {
		if i >= soakLanes && !isLongRun() {
			break
		}
		if isSoak() && !tier.In(lane.part) {
			continue
		}
		all.planned = append(all.planned, lane.faults...)
		t.Run(lane.name, func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(seed, uint64(i)))
			l := newLane(t, i+1, lane.size, lane.access, random)
			l.startAll()
			defer all.add(l)
			l.attack(lane.faults, seed, all)
		})
	}
}

// machineFaults has those of clocks and hanging disks only in a long run, because they need a second compilation of
// everything.
func machineFaults() []fault {
	if !isLongRun() {
		return slices.Concat(processFaults, diskFaults)
	}
	return slices.Concat(processFaults, clockFaults, diskFaults, hangingDisks, allDisksHang)
}

// attack runs the faults in shuffled order, again and again, until the time is
// over. Then it goes on with those that the run has met too seldom, as on a busy
// machine. The cluster must recover from each one before the next begins.
func (l *lane) attack(faults []fault, seed uint64, all *tally) {
	observer := l.observe()
	callers := l.newCallers()
	if l.TLS != nil {
		callers.checkWorkflow()
	}
	callers.run(seed)
	defer callers.end()
	defer func() {
		var lines []string
		for _, name := range slices.Sorted(maps.Keys(l.counts)) {
			lines = append(lines, fmt.Sprintf("%4d × %s", l.counts[name], name))
		}
		l.Logf("faults:\n%s", strings.Join(lines, "\n"))
	}()
	end := time.Now().Add(*nemesisTime)
	wanted := func(f fault) bool { return time.Now().Before(end) || all.lacks(f.name) }
	for slices.ContainsFunc(faults, wanted) {
		for _, i := range l.random.Perm(len(faults)) {
			f := faults[i]
			if !wanted(f) {
				continue
			}
			l.step("%s", f.name)
			f.run(l)
			l.counts[f.name]++
			all.met(f.name)
			l.awaitWhole()
			l.pause(0, 500*time.Millisecond)
		}
	}
	l.step("callers end")
	callers.end()
	callers.check()
	if err := observer.end(); err != nil {
		l.Error(err)
	}
}

// fiveFaults are for a cluster of five: two may forget at once.
var fiveFaults = []fault{
	{"two of five wiped at once", func(l *lane) {
		_, i := l.leader()
		a := l.another(i)
		b := l.another(i, a)
		l.Nodes[a].Kill()
		l.Nodes[b].Kill()
		l.wipe(l.Nodes[a])
		l.wipe(l.Nodes[b])
		l.start()
	}},
	{"leader and another of five wiped at once", func(l *lane) {
		n, i := l.leader()
		other := l.Nodes[l.another(i)]
		n.Kill()
		other.Kill()
		l.wipe(n)
		l.wipe(other)
		l.start()
	}},
	{"two of five killed", func(l *lane) {
		n, i := l.leader()
		n.Kill()
		l.killed(l.Nodes[l.another(i)])
	}},
	{"two of five isolated", func(l *lane) {
		_, i := l.leader()
		l.network.isolate(i, len(l.Nodes))
		l.network.isolate(l.another(i), len(l.Nodes))
		l.hold()
	}},
}
