package main

import (
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/test/tier"
)

const (
	siteObjective  = 600 * time.Millisecond
	allowedPercent = 5
	busyRate       = 55
	dearerCost     = 1.4
	notFromLoad    = "LATENCY_NOT_FROM_LOAD"
)

// Each thing happens at the end of its minute.
const (
	fixedMinutes   = 3
	eventMinute    = 6 // the deploy, and the dependencies become slow
	goalMinute     = 10
	killMinute     = 10
	recoveryMinute = 11
	lastMinute     = 23
)

// TestLatencyRule runs all its cases at the same time, as groups of one cluster of three real nodes.
func TestLatencyRule(t *testing.T) {
	tier.Long(t)
	bin := os.Getenv("BENCH_LATENCY_BIN")
	if bin == "" {
		t.Skip("takes 25 minutes: make bench-latency")
	}
	busy := func(name string, start int32, outage map[string]float64) *site {
		return &site{name: name, start: start, rate: busyRate, cost: 1, outage: outage}
	}
	fromOne, fromThree, deploy := busy("from-one", 1, nil), busy("from-three", 3, nil), busy("deploy", 3, nil)
	slowPath := busy("slow-path", 3, map[string]float64{"/slow": 0.4})
	slowAll := busy("slow-all", 3, map[string]float64{"/slow": 0.6, "/fast": 0.6})
	single := &site{name: "single", start: 1, rate: 5, cost: 1}
	quiet := &site{name: "quiet", start: 1, rate: 0.05, cost: 1}
	unreachable := &site{name: "unreachable", start: 1, rate: 3, cost: 3}
	cheap, dear := fixedSites("cheap", 1, 3, 4), fixedSites("dear", dearerCost, 4, 5, 6)
	ruled := []*site{fromOne, fromThree, deploy, slowPath, slowAll, single, quiet, unreachable}

	r := startLatencyRun(t, bin, slices.Concat(ruled, cheap, dear))
	r.play(map[int]func(){
		eventMinute:    func() { r.apply(r.configuration(deploy.name, dearerCost)) },
		killMinute:     func() { r.wantBeliefsSurviveLeader(fromOne, fromThree) },
		recoveryMinute: func() { r.wantNotFromLoad(slowPath, slowAll, unreachable) },
	})

	r.wantMet(fromOne, goalMinute, r.needed(cheap))
	r.wantMet(fromThree, goalMinute, r.needed(cheap))
	r.wantMet(deploy, lastMinute, r.needed(dear))
	r.wantRecovered(slowPath, slowAll)
	r.wantAtMost(slowPath, slowPath.after(eventMinute).size+3)
	r.wantAtMost(slowAll, slowAll.after(eventMinute).size+3)
	r.wantAtMost(single, 2)
	r.wantAtMost(quiet, 1)
	r.wantAtMost(unreachable, 3)
	if belief := quiet.after(lastMinute).belief; !strings.Contains(belief, "too few requests") {
		t.Errorf("quiet: the rule says %q", belief)
	}
}

func fixedSites(name string, cost float64, sizes ...int32) (sites []*site) {
	for _, n := range sizes {
		sites = append(sites, &site{name: fmt.Sprint(name, "-", n), start: n, rate: busyRate, cost: cost, isFixed: true})
	}
	return sites
}

func (r *latencyRun) play(events map[int]func()) {
	began := time.Now()
	for minute := 1; minute <= lastMinute; minute++ {
		r.sleep(time.Duration(minute)*time.Minute - time.Since(began))
		for _, s := range r.sites {
			if !s.isFixed || minute <= fixedMinutes {
				r.record(s)
			}
			if s.isFixed && minute == fixedMinutes {
				s.stopLoad()
			}
		}
		if event := events[minute]; event != nil {
			event()
		}
	}
}

// needed returns the smallest fixed size that met the objective. The first must have missed it.
func (r *latencyRun) needed(fixed []*site) int32 {
	at := slices.IndexFunc(fixed, func(s *site) bool { return slowPercent(s.minutes...) <= allowedPercent })
	if at < 1 {
		r.Errorf("the sizes from %s on do not enclose the need", fixed[0].name)
	}
	return fixed[max(at, 0)].start
}

// wantMet judges the two minutes that end with the given one.
func (r *latencyRun) wantMet(s *site, minute int, needed int32) {
	slow, size := slowPercent(s.after(minute-1), s.after(minute)), s.after(minute).size
	r.Logf("%s after %d min: %.1f %% slow, size %d, largest %d, needed %d",
		s.name, minute, slow, size, s.largest(), needed)
	if slow > allowedPercent {
		r.Errorf("%s misses the objective", s.name)
	}
	if float64(size) > 1.5*float64(needed) {
		r.Errorf("%s has over 1.5 times the instances needed", s.name)
	}
}

func (r *latencyRun) wantRecovered(sites ...*site) {
	for _, s := range sites {
		if slowPercent(s.after(lastMinute-1), s.after(lastMinute)) > allowedPercent {
			r.Errorf("%s misses the objective after its dependency has recovered", s.name)
		}
		if s.after(lastMinute).notFromLoad {
			r.Errorf("%s still has the condition %s", s.name, notFromLoad)
		}
	}
}

func (r *latencyRun) wantAtMost(s *site, size int32) {
	if s.largest() > size {
		r.Errorf("%s grew to %d instances, want at most %d", s.name, s.largest(), size)
	}
}

func (r *latencyRun) wantBeliefsSurviveLeader(sites ...*site) {
	leader, err := r.bed.Leader(r.Context())
	r.must(err)
	leader.Kill()
	r.sleep(10 * time.Second)
	r.must(leader.Start())
	r.sleep(30 * time.Second) // two evaluations, and no judgment yet
	for _, s := range sites {
		before, after := s.after(killMinute).target, r.ruleStatus(s).GetLearnedTarget()
		r.Logf("%s: target %.1f before the leader was killed, %.1f after", s.name, before, after)
		if before == 0 || math.Abs(after-before) > 0.05*before {
			r.Errorf("%s has lost what it learned", s.name)
		}
	}
}

func (r *latencyRun) wantNotFromLoad(sites ...*site) {
	out, err := r.asctl("doctor").CombinedOutput()
	r.Logf("asctl doctor (error: %v):\n%s", err, out)
	for _, s := range sites {
		if !s.after(recoveryMinute).notFromLoad {
			r.Errorf("%s lacks the condition %s", s.name, notFromLoad)
		}
		if !slices.ContainsFunc(strings.Split(string(out), "\n"), func(line string) bool {
			return strings.Contains(line, s.name) && strings.Contains(line, notFromLoad)
		}) {
			r.Errorf("doctor does not report %s for %s", notFromLoad, s.name)
		}
	}
}
