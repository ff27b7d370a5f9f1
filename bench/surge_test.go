package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/asctl/as/test/tier"
)

const (
	usualRate    = 5 // requests per second
	surgeLead    = 45 * time.Second
	surgeLength  = 4 * time.Minute
	surgeTimeout = 5 * time.Second // of the clients
	outageLength = 90 * time.Second
	outageDelay  = 2 * time.Second

	databaseSize   = 9
	databaseRate   = 30 // of which it completes 15
	databaseLength = 5 * time.Minute
)

// surgeCase is a row of the table. Its first group is the one that is judged.
type surgeCase struct {
	groups []*surgeGroup
	goals  func(g *surgeGroup) []surgeGoal
}

func surgeCases(t *testing.T) []surgeCase {
	peers := []*surgeGroup{behindHAProxy(1), behindHAProxy(2), behindHAProxy(4)}
	fixed := &surgeGroup{name: "fixed", rate: 4 * usualRate}
	database := &surgeGroup{name: "database", rate: databaseRate, hasRule: true}
	database.database = filepath.Join(t.TempDir(), "lock")
	return []surgeCase{
		{[]*surgeGroup{{name: "tenfold", rate: 10 * usualRate, hasRule: true, usesCPU: true}}, tenfoldGoals},
		{[]*surgeGroup{{name: "no-cpu", rate: 3 * usualRate, hasRule: true}}, noCPUGoals},
		{[]*surgeGroup{{name: "dependency", rate: usualRate, hasRule: true, usesCPU: true, hasOutage: true}}, outageGoals},
		{[]*surgeGroup{database}, databaseGoals},
		connectionsCase(),
		{append([]*surgeGroup{fixed}, peers...), func(g *surgeGroup) []surgeGoal { return fixedGoals(g, peers) }},
	}
}

func behindHAProxy(maxconn int) *surgeGroup {
	return &surgeGroup{name: fmt.Sprint("haproxy-maxconn-", maxconn), rate: 4 * usualRate, maxconn: maxconn}
}

// surgeGoal is a figure and its limit.
type surgeGoal struct {
	what, unit   string
	value, limit float64
	isMinimum    bool
}

func (g surgeGoal) isMet() bool {
	if g.isMinimum {
		return g.value >= g.limit
	}
	return g.value <= g.limit
}

func servedGoal(g *surgeGroup, percent float64) surgeGoal {
	return surgeGoal{what: "served", unit: "%", value: g.servedPercent(), limit: percent, isMinimum: true}
}

func tenfoldGoals(g *surgeGroup) []surgeGoal {
	return []surgeGoal{
		servedGoal(g, 80),
		{what: "first scale-out", unit: "s", value: g.firstScaleOut().Seconds(), limit: 12},
		{what: "all served again", unit: "s", value: g.lastFailure().Seconds(), limit: 70},
		{what: "largest size, for 13 needed", value: g.largestSize(), limit: 20},
	}
}

func noCPUGoals(g *surgeGroup) []surgeGoal {
	return []surgeGoal{servedGoal(g, 85), {what: "largest size, for 4 needed", value: g.largestSize(), limit: 6}}
}

func outageGoals(g *surgeGroup) []surgeGoal {
	return []surgeGoal{
		servedGoal(g, 60),
		{what: "down after its end", unit: "s", value: max(g.lastFailure()-outageLength, 0).Seconds(), limit: 20},
		{what: "largest size", value: g.largestSize(), limit: 8},
	}
}

func databaseGoals(g *surgeGroup) []surgeGoal {
	return []surgeGoal{
		{what: "largest size, from 9", value: g.largestSize(), limit: 18},
		{what: "size after five minutes", value: float64(g.sizeAt(databaseLength).desired), limit: 10},
	}
}

func fixedGoals(g *surgeGroup, peers []*surgeGroup) []surgeGoal {
	best := peers[0]
	for _, peer := range peers {
		if peer.servedPercent() > best.servedPercent() {
			best = peer
		}
	}
	what := fmt.Sprintf("served, %.1f %% against HAProxy's %.1f %% with maxconn %d",
		g.servedPercent(), best.servedPercent(), best.maxconn)
	ratio := g.servedPercent() / best.servedPercent()
	return []surgeGoal{{what: what, unit: "×", value: ratio, limit: 0.95, isMinimum: true}}
}

// TestSurge runs its cases at the same time, as groups of one cluster of three real nodes. README.md has the method.
func TestSurge(t *testing.T) {
	tier.Long(t)
	bin := os.Getenv("BENCH_SURGE_BIN")
	if bin == "" {
		t.Skip("takes 10 minutes: make bench-surge")
	}
	cases := chooseSurgeCases(t, os.Getenv("BENCH_SURGE_CASES"))
	var groups []*surgeGroup
	for _, c := range cases {
		groups = append(groups, c.groups...)
	}
	r := runSurge(t, bin, groups)
	for _, g := range groups {
		if os.Getenv("BENCH_SURGE_TIMELINE") != "" && g.maxconn == 0 {
			r.printTimeline(g)
			r.printActivities(g)
		}
		t.Logf("%s: %.1f %% served; the latest request was sent %s late", g.name, g.servedPercent(), g.longestLag())
		if failed := g.count(-surgeLead, 0).failed(); failed > 0 && g.size*connectedThreads <= maxConnections {
			t.Errorf("%s: %d requests failed before the case began", g.name, failed)
		}
	}
	if file := os.Getenv("BENCH_SURGE_SERIES"); file != "" {
		if err := os.WriteFile(file, surgeSeries(groups), 0o600); err != nil {
			t.Error(err)
		}
	}
	judgeSurge(t, cases)
}

// surgeSeries returns CSV with a row for each second of each group. A request counts in the second in which it was
// sent, and the sizes are those at the second's end.
func surgeSeries(groups []*surgeGroup) []byte {
	series := []byte("group,second,offered,served,desired,in_service\n")
	for _, g := range groups {
		for at := -surgeLead; at < g.length(); at += time.Second {
			counts := g.count(at, at+time.Second)
			size := g.sizeAt(at + time.Second)
			series = fmt.Appendf(series, "%s,%.0f,%d,%d,%d,%d\n",
				g.name, at.Seconds(), counts.offered, counts.served, size.desired, size.inService)
		}
	}
	return series
}

// chooseSurgeCases takes names that commas separate. Without any, it returns all cases.
func chooseSurgeCases(t *testing.T, names string) (chosen []surgeCase) {
	all := surgeCases(t)
	if names == "" {
		return all
	}
	var known []string
	for _, c := range all {
		known = append(known, c.groups[0].name)
	}
	for _, name := range slices.Compact(slices.Sorted(strings.SplitSeq(names, ","))) {
		at := slices.Index(known, name)
		if at < 0 {
			t.Fatalf("there is no case %q; choose from %s", name, strings.Join(known, ", "))
		}
		chosen = append(chosen, all[at])
	}
	return chosen
}

func judgeSurge(t *testing.T, cases []surgeCase) {
	table := tabwriter.NewWriter(t.Output(), 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "CASE\tMEASURE\tRESULT\tGOAL\t")
	for _, c := range cases {
		for _, goal := range c.goals(c.groups[0]) {
			bound := "at most"
			if goal.isMinimum {
				bound = "at least"
			}
			verdict := "met"
			if !goal.isMet() {
				verdict = "MISSED"
				t.Fail()
			}
			fmt.Fprintf(table, "%s\t%s\t%.3g %s\t%s %g %s\t%s\n",
				c.groups[0].name, goal.what, goal.value, goal.unit, bound, goal.limit, goal.unit, verdict)
		}
	}
	table.Flush()
}
