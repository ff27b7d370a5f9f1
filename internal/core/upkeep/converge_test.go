package upkeep_test

import (
	"testing"

	"github.com/asctl/as/internal/core/control/controltest/story"
)

// What fails is made up for although an earlier activity of the system lasts, because its instances wait in hooks.
func TestAnActivityThatLastsDoesNotHoldUpWhatIsMissing(t *testing.T) {
	for name, script := range map[string]string{
		"launched instances wait in a hook": "hook web/in LAUNCHING timeout=12h; break error=broken; gone i1; drive; mend; advance 10m; drive; " +
			"break error=broken; gone i2; drive; mend",
		"a removed instance waits in a hook": "protect web i1; protect web i2; set-desired web 1; drive; hook web/out TERMINATING timeout=12h; " +
			"unprotect web i1; drive; set-desired web 2; drive; break error=broken; gone i2; drive; mend",
	} {
		t.Run(name, func(t *testing.T) {
			s := story.After("configuration web; group web max=5 desired=2 configuration=web cooldown=0s; drive; " + script)
			for range 10 {
				s.ExecAll("advance 1m; drive")
			}
			if n := s.View().Counts(s.Group("web").UID).Counted; n != 2 {
				t.Errorf("%d of 2 are there", n)
			}
		})
	}
}
