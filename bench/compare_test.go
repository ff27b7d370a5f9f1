package main

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/test/tier"
)

func TestCompareNamesWhatBecameWorse(t *testing.T) {
	tier.Long(t)
	before := &report{Start: time.Date(2026, 1, 2, 0, 0, 0, 0, time.UTC)}
	now := &report{}
	both := func(what, unit string, was, is row) {
		was.Goal, was.What, was.Unit = "TEST", what, unit
		is.Goal, is.What, is.Unit = "TEST", what, unit
		before.add(was)
		now.add(is)
	}
	alone := func(x float64) row { return row{OurRuns: []float64{x}} }
	beside := func(x, peer float64) row { return row{OurRuns: []float64{x}, Peers: []float64{peer}} }
	both("slower", "ms", alone(10), alone(13))
	both("fewer", "/s", alone(13), alone(10))
	both("failed calls", "", alone(0), alone(2))
	both("no failed calls", "", alone(0), alone(0))
	both("behind the peer", "ms", beside(10, 10), beside(10, 7))
	both("noise", "ms", alone(10), alone(12))
	both("busy machine", "ms", beside(10, 10), beside(20, 20))
	both("faster", "/s", alone(10), alone(30))
	now.add(row{Goal: "TEST", What: "new", OurRuns: []float64{1}})
	small := shape{Groups: 1, Each: 10}
	before.Costs = []cost{{small, "launch", "s", 1}, {small, "removal", "s", 1}}
	now.Costs = []cost{{small, "launch", "s", 2}, {small, "removal", "s", 1}}

	dir := t.TempDir()
	old := &report{Start: before.Start.AddDate(0, -1, 0)} // replaced by before
	old.add(row{Goal: "TEST", What: "noise", Unit: "ms", OurRuns: []float64{1}})
	for _, r := range []*report{old, before} {
		if err := r.save(dir); err != nil {
			t.Fatal(err)
		}
	}
	last, err := readEarlier(dir)
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	now.compare(&out, last)
	text := out.String()
	for what, want := range map[string]bool{
		"slower": true, "fewer": true, "failed calls": true, "behind the peer": true,
		"noise": false, "busy machine": false, "faster": false, "new": false, "no failed calls": false,
		"launch, 10 instances in one group": true, "removal, 10 instances in one group": false,
	} {
		if strings.Contains(text, " "+what+":") != want {
			t.Errorf("%q named: %v, want %v in\n%s", what, !want, want, text)
		}
	}
}

func TestCommittedResultsAreComparedUnderPlainNames(t *testing.T) {
	tier.Long(t)
	last, err := readEarlier("results")
	if err != nil {
		t.Fatal(err)
	}
	last.add(&report{Rows: []row{{Goal: "G6", What: "from a file with ids"}}})
	id := regexp.MustCompile(`^[FG][0-9]`)
	for key := range last {
		if id.MatchString(key) {
			t.Errorf("%q has no plain name", key)
		}
	}
	now := &report{}
	now.add(row{Goal: "FROZEN-LEADER", What: "SIGSTOP of the leader to the next accepted write", Unit: "s", OurRuns: []float64{60}})
	var out strings.Builder
	now.compare(&out, last)
	if !strings.Contains(out.String(), "FROZEN-LEADER SIGSTOP") {
		t.Errorf("a failover of a minute is not reported:%s", out.String())
	}
}
