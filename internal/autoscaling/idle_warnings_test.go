package autoscaling

import (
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
