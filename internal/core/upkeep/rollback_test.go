package upkeep_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest/story"
)

// A replacement that was starting exceeds desired. So it is the one that leaves without lowering desired, and the other
// instance comes back by ROLLBACK.
func TestARolledBackInstanceStaysAlthoughAReplacementWasStarting(t *testing.T) {
	s := story.After("configuration web; group web max=6 desired=3 configuration=web lifetime=1h min-healthy=100 max-healthy=150 cooldown=0s; " +
		"drive; hook web/in LAUNCHING timeout=12h; advance 1h; drive; hook web/out TERMINATING timeout=12h; set-desired web 2; drive")
	for i := range s.View().Instances(s.Group("web").UID) {
		if i.State == autoscaling.TerminatingWait && i.Served {
			s.Exec("complete web ROLLBACK hook=out instance=" + story.Short(i.ID))
		}
	}
	s.Drive()
	if n := s.Group("web").Desired; n != 3 {
		t.Errorf("desired is %d\n%s", n, s.Out.String())
	}
}
