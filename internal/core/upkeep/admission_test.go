package upkeep_test

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest/story"
)

// Instances that are recorded when their group is paused, or LAUNCH suspended, begin after that has ended, or are
// launched again if their time is up.
func TestRecordedLaunchesWaitForPausesAndSuspendedProcesses(t *testing.T) {
	for _, c := range []struct{ hold, release string }{{"pause web", "resume web"}, {"suspend web LAUNCH", "unsuspend web LAUNCH"}} {
		for _, held := range []time.Duration{time.Minute, time.Hour} {
			t.Run(c.hold+" for "+held.String(), func(t *testing.T) {
				s := story.After("configuration web; group web max=4 desired=1 configuration=web; drive; set-desired web 3; " + c.hold + "; drive")
				s.Advance(held)
				s.Exec("drive")
				if n := s.View().Counts(s.Group("web").UID).ByState; n[autoscaling.InService] != 1 || n[autoscaling.Pending] != 0 {
					t.Errorf("while it is held: %s", s.Members())
				}
				s.Exec(c.release)
				s.Exec("drive")
				if is := s.Members(); is != "desired 3, in service 3, standby 0, unhealthy 0, registered 0" {
					t.Errorf("afterwards: %s", is)
				}
			})
		}
	}
}
