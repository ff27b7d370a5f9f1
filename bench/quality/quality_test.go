package main

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/simulate"
	"github.com/asctl/as/test/tier"
)

func TestBaselinesAreOverloadedByTheStepAsDescribed(t *testing.T) {
	tier.Long(t)
	results, err := stepRuns()
	if err != nil {
		t.Fatal(err)
	}
	for n, want := range []float64{102, 14, 10, 11} {
		if r := results[n]; math.Abs(r.OverloadedMinutes-want) > 0.5 {
			t.Errorf("%s is overloaded for %v minutes, want %v", r.Name, r.OverloadedMinutes, want)
		}
	}
}

func TestHourlyFloorRisesBeforeTheBusyHourOfEarlierDays(t *testing.T) {
	tier.Long(t)
	floor := newHourlyFloor(setting{workload: &simulate.Workload{LaunchSteps: 10 * stepsPerMinute}, target: 0.5})
	var changes []string
	var last int32
	for k := range 2 * hoursPerDay * stepsPerHour {
		load := 1.0
		if k/stepsPerHour%hoursPerDay == 9 {
			load = 7
		}
		if size := floor.add(k, load); size != last {
			changes, last = append(changes, fmt.Sprint(time.Duration(k+1)*simulate.DefaultStep, " ", size)), size
		}
	}
	if want := []string{"23h50m0s 2", "32h50m0s 14", "34h0m0s 2"}; !slices.Equal(changes, want) {
		t.Errorf("the floor changes at %q, want %q", changes, want)
	}
}

func TestNoScheduleIsCheaperThanTheCheapest(t *testing.T) {
	tier.Long(t)
	const launchSteps, sizes = 2, 3
	loads := []float64{2.5, 0.5, 2.9, 1.2, 0.1, 1, 0.3, 2.2}
	for _, price := range []float64{1.5, 4, 50} {
		want := math.Inf(1)
		for schedule := range int(math.Pow(sizes, float64(len(loads)))) {
			cost, before := 0.0, float64(sizes)
			for _, load := range loads {
				size := float64(minSize + schedule%sizes)
				cost += size + launchSteps*max(0, size-before) + price*max(0, load-size)
				schedule, before = schedule/sizes, size
			}
			want = min(want, cost)
		}
		if billed, unserved := cheapestSchedule(loads, launchSteps, price); math.Abs(billed+price*unserved-want) > 1e-9 {
			t.Errorf("at a price of %v the schedule costs %v, want %v", price, billed+price*unserved, want)
		}
	}
}

func TestBaselineIsChargedTheFixedSizeAtMost(t *testing.T) {
	tier.Long(t)
	o := outcome{rule: simulate.Result{InstanceHours: 50}, hours: map[string]float64{"fixed": 100, "HPA": 80, "KPA": math.Inf(1)}}
	if hpa, kpa := o.ratio("HPA"), o.ratio("KPA"); hpa != 0.625 || kpa != 0.5 {
		t.Errorf("the ratios are %v and %v, want 0.625 and 0.5", hpa, kpa)
	}
}

func writeTrace(t *testing.T, name, rows string) (dir string) {
	t.Helper()
	dir = t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, name), []byte("time,load\n"+rows), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

// No headroom prepares for a load that is suddenly 500 times as high.
func TestMissedBarFailsTheRun(t *testing.T) {
	tier.Long(t)
	const rows = "2030-01-01T00:00:00Z,1\n2030-01-03T00:30:00Z,1\n2030-01-03T00:30:15Z,500\n2030-01-03T01:00:00Z,500\n"
	var out strings.Builder
	err := run(&out, writeTrace(t, "jump.csv", rows), true)
	if err == nil || strings.Count(out.String(), "MISSED") != 1 {
		t.Errorf("the error is %v, want one missed bar in\n%s", err, out.String())
	}
}

func TestUnfitTracesAreRefused(t *testing.T) {
	tier.Long(t)
	for want, dir := range map[string]string{
		"TRACES=DIR":     "",
		"no file":        t.TempDir(),
		"has a gap":      writeTrace(t, "a.csv", "2030-01-01T00:00:00Z,7\n2030-01-02T00:00:00Z,\n2030-01-06T00:00:00Z,7\n"),
		"leaves nothing": writeTrace(t, "a.csv", "2030-01-01T00:00:00Z,7\n2030-01-02T00:00:00Z,7\n"),
	} {
		if _, err := readTraces(dir); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the error is %v, want %q", err, want)
		}
	}
}
