package autoscaling

import (
	"strings"
	"testing"
	"time"
)

func TestOnlyALiteralStarInAQuietPathGetsAWarning(t *testing.T) {
	for path, want := range map[string]int{"/up": 0, "/a/*": 0, "/*": 1, "/health*": 1, "/*/a/*": 1} {
		g := GroupSpec{ScaleToZero: &ScaleToZero{IdleTime: time.Minute, QuietPaths: []string{path}}}
		if got := GroupWarnings(&g); len(got) != want {
			t.Errorf("%s: %q", path, got)
		}
	}
}

func TestWarmWorkersWithABusyCheckNeedNoProtection(t *testing.T) {
	for _, check := range []*BusyCheck{nil, {Metric: "busy"}} {
		g := GroupSpec{WarmPool: &WarmPoolSpec{Size: 1, Reuse: true}, BusyCheck: check}
		got := strings.Join(idleWarnings(&g), "\n")
		if !strings.Contains(got, "AS_WARM_FILE") || strings.Contains(got, "protect") != (check == nil) {
			t.Errorf("with the check %v: %q", check, got)
		}
	}
}
