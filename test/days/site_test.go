package days

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

const (
	siteDeploys = 8
	// refreshLimit is for a refresh with its rollback, and with the longest wait for a first success.
	refreshLimit = 15 * time.Minute
	// calmTime is longer than a warm-up and than the pause of a new leader.
	calmTime = 90 * time.Second
)

func TestNewSeedsKeepThePromiseOfDeploysOnQuietSites(t *testing.T) {
	tier.Soak(t, "days")
	runNewSeeds(func(seed uint64) { runSiteSeed(t, seed, siteDeploys) })
}

func runSiteSeed(t *testing.T, seed uint64, count int) {
	t.Run(fmt.Sprint(seed), func(t *testing.T) {
		bubble.Test(t, func(t *testing.T) {
			w := &website{
				simulation: newSimulation(t, seed), isBad: []bool{false}, visitDice: newDice(seed, 51), nextVisit: time.Now(),
				traffic: providers.Traffic{Process: "edge", Outcomes: map[string]autoscaling.TaskCounts{}},
			}
			w.draw(newDice(seed, 50))
			w.mu.Lock()
			defer w.mu.Unlock()
			defer w.saveTranscript("site")
			w.startCluster(w.equip)
			w.apply(false)
			w.resize(w.size)
			w.settle()
			r := newDice(seed, 52)
			for range count {
				step := pick(r, (*website).deployWhileServing, (*website).deployAtZero, (*website).shrinkDuringDeploy)
				step(w, newDice(seed, r.Uint64()))
				w.repair()
			}
		})
	})
}

func (w *website) mustRun(args ...string) {
	if !w.command(w.render(), args...) {
		w.t.Fatal(w.entries[len(w.entries)-1])
	}
}

func (w *website) apply(isBad bool) {
	w.isBad = append(w.isBad, isBad)
	w.served = map[autoscaling.InstanceID]int{}
	w.logf("== version %d is applied; it is bad: %t", w.version(), isBad)
	w.mustRun("apply", "-f", "-")
}

func (w *website) resize(n int) {
	if int(w.group().Desired) != n {
		w.mustRun("group", "set-desired", "web", fmt.Sprint(n))
	}
}

// empty takes the group to size 0 in one of two ways, and returns the function that brings it back.
func (w *website) empty(r dice) (restore func()) {
	if r.oneIn(2) && !w.sleeps || w.hasData { // an exclusive group keeps its maxSize
		w.resize(0)
		return func() { w.resize(w.size) }
	}
	w.mustRun("group", "override", "web", "--max", "0", "--for", "12h")
	return func() {
		w.mustRun("group", "override", "web", "--clear")
		w.resize(w.size)
	}
}

func (w *website) pass(length time.Duration) {
	for end := time.Now().Add(length); isAhead(end); {
		before := w.describeRefresh()
		w.unlocked(func() { time.Sleep(roomTick) })
		w.visit()
		for _, i := range w.serving() {
			w.served[i.ID] = int(i.Version)
		}
		if now := w.describeRefresh(); now != before {
			w.logf("%s", now)
		}
	}
}

func (w *website) describeRefresh() string {
	f := w.group().Refresh
	if f == nil {
		return "there has been no refresh"
	}
	return fmt.Sprintf("refresh %d from %s to %s is %s: %s", f.ID, f.Source, f.Target, f.State, f.Message())
}

// settle waits until no refresh has run for a while.
func (w *website) settle() {
	limit := time.Now().Add(refreshLimit)
	for calmUntil := time.Now().Add(calmTime); isAhead(calmUntil); {
		w.pass(roomTick)
		if !w.group().Refresh.Runs() {
			continue
		}
		calmUntil = time.Now().Add(calmTime)
		if !isAhead(limit) {
			w.breakf("a refresh does not end")
			return
		}
	}
}

func (w *website) mayLoseLeader(r dice) {
	if !r.oneIn(3) {
		return
	}
	w.pass(time.Duration(r.IntN(70)) * time.Second)
	w.logf("== the leader is killed")
	w.dropLeader(0)
	w.keepCluster()
}

func (w *website) deployWhileServing(r dice) {
	w.apply(r.oneIn(2))
	w.mayLoseLeader(r)
	w.settle()
	w.checkVersion()
	newer := 0
	for _, version := range w.served {
		if version == w.version() {
			newer++
		}
	}
	if w.isBad[w.version()] && w.showsFlaws() && newer > 1 {
		w.breakf("a bad version has had %d instances", newer)
	}
}

// deployAtZero may apply another version first, which is never launched.
func (w *website) deployAtZero(r dice) {
	restore := w.empty(r)
	w.pass(time.Minute)
	if r.oneIn(4) {
		w.apply(r.oneIn(2))
		w.untried = w.version()
		w.settle()
	}
	w.apply(r.oneIn(2))
	w.returnAndCheck(r, restore)
}

func (w *website) shrinkDuringDeploy(r dice) {
	w.apply(r.oneIn(2))
	w.pass(time.Duration(r.IntN(70)) * time.Second)
	w.returnAndCheck(r, w.empty(r))
}

func (w *website) returnAndCheck(r dice, restore func()) {
	w.settle()
	w.mayLoseLeader(r)
	ended := w.group().Refresh
	restore()
	w.mayLoseLeader(r)
	w.settle()
	if !w.hasData || !ended.Is(autoscaling.RefreshSuccessful) {
		w.checkVersion()
		return
	}
	if now := w.group().Refresh; now.ID != ended.ID || now.State != ended.State {
		w.breakf("a group with data is refreshed after its deploy has ended")
	}
	if w.isBad[w.version()] && w.visitGap == time.Second {
		w.command("", "doctor")
		if !strings.Contains(w.entries[len(w.entries)-1], "group rollback web") {
			w.breakf("doctor does not name the rollback of a version that only fails")
		}
	}
}

// showsFlaws reports whether a request of AS, or enough of the visitors', can tell a bad version from a good one.
func (w *website) showsFlaws() bool { return !w.rootFails || w.visitGap == time.Second }

// checkVersion judges G4 by what the group serves, or would launch if it sleeps.
func (w *website) checkVersion() {
	versions := []int{w.launchVersion()}
	for _, i := range w.serving() {
		versions = append(versions, int(i.Version))
	}
	switch {
	case !w.sleeps && len(w.serving()) != w.size:
		w.breakf("%d instances serve, of %d", len(w.serving()), w.size)
	case !w.isBad[w.version()] && slices.Min(versions) != w.version():
		w.breakf("a good version is not deployed")
	case w.showsFlaws() && slices.ContainsFunc(versions, func(v int) bool { return w.isBad[v] && v != w.untried }):
		w.breakf("a version that answers 500 is not rolled back")
	}
}

// repair deploys a fix where a bad version has stayed.
func (w *website) repair() {
	if w.isBad[w.launchVersion()] {
		w.apply(false)
		w.settle()
		w.checkVersion()
	}
}

func (w *website) breakf(format string, args ...any) {
	w.recordBreach(deploys, fmt.Sprintf(format, args...), w.describeRefresh())
	w.command("", "explain", "group", "web", "--verbose")
}
