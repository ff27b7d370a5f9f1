package upkeep_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/fsm"
)

// fourLaunchingFirst returns a story with the instances i1 to i4 in a group that launches first.
func fourLaunchingFirst(script string) *story.Story {
	s := story.After("configuration web ports=80; group web min=0 max=4 desired=4 configuration=web zones=a,b pools=edge/web " +
		"min-healthy=100 max-healthy=150 cooldown=0s; drive; advance 1h")
	s.ExecAll(script)
	return s
}

func firstFourInService(s *story.Story) (n int) {
	for k := range 4 {
		if s.InstanceNamed(fmt.Sprint("i", k+1)).State == autoscaling.InService {
			n++
		}
	}
	return n
}

// A replacement takes the last of the quota while it starts, and after it has failed until it is deleted.
func TestAFailedReplacementThatTookTheLastCapacityCostsNoInstance(t *testing.T) {
	for _, cause := range []string{"health web i1 unhealthy", "update web lifetime=30m"} {
		s := fourLaunchingFirst("quotas instances=5; break error=crashed; " + cause)
		for range 5 {
			s.ExecAll("drive; advance 1m")
		}
		if n := firstFourInService(s); n != 4 || s.Group("web").LaunchFailures < 2 {
			t.Errorf("%s: %d old instances serve after %d failed launches", cause, n, s.Group("web").LaunchFailures)
		}
	}
}

func TestAnOldInstanceWaitsForTheCapacityThatTheOneBeforeFrees(t *testing.T) {
	s := fourLaunchingFirst("quotas instances=5; update web lifetime=30m")
	for s.Step() {
		if n := s.View().Counts(s.Group("web").UID).ByState[autoscaling.InService]; n < 4 {
			t.Fatalf("%d serve", n)
		}
	}
	if n := firstFourInService(s); n != 0 {
		t.Errorf("%d old instances are left", n)
	}
}

// Only host h2 has a free place. A failure closes its zone if the version is new, else the host itself.
func TestABackoffDoesNotMakeInstancesLeaveFirst(t *testing.T) {
	for _, cause := range []string{"update-configuration web image=v2", "show web"} {
		s := story.Run("configuration web")
		s.Write(func(tx *fsm.Tx) {
			tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "h1", Zone: "a", Capacity: autoscaling.Resources{Instances: 2}})
			tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "h2", Zone: "b", Capacity: autoscaling.Resources{Instances: 3}})
		})
		s.ExecAll("group web max=4 desired=4 configuration=web zones=a,b min-healthy=100 max-healthy=150; drive; advance 1h;" +
			cause + "; break error=crashed; update web lifetime=30m; drive")
		if n := firstFourInService(s); n != 4 || s.Group("web").LaunchFailures == 0 {
			t.Errorf("%s: %d old instances serve after %d failed launches", cause, n, s.Group("web").LaunchFailures)
		}
	}
}

func TestReplacementsThatEndSoonAfterTheyServeStopMaintenance(t *testing.T) {
	for _, cause := range []string{"update web lifetime=30m", "update web zones=c rebalance=on"} {
		s := fourLaunchingFirst("update web max-healthy=125; " + cause)
		for range 200 {
			s.ExecAll("step; advance 1s")
			for i := range s.View().Instances(s.Group("web").UID) {
				if i.Activity > 1 && i.State == autoscaling.InService && i.MachineRunning && s.Now.Sub(i.StateTime).Seconds() >= 3 {
					s.Gone(i)
				}
			}
		}
		if n := firstFourInService(s); n < 2 { // the second replacement starts before the first one ends
			t.Errorf("%s: %d old instances serve", cause, n)
		}
		for range 4 {
			s.ExecAll("drive; advance 5m")
		}
		if n := firstFourInService(s); n != 0 {
			t.Errorf("%s: %d old instances are left although new ones last", cause, n)
		}
	}
}

func TestReplacementsSayWhyInstancesLeaveFirst(t *testing.T) {
	for script, why := range map[string]string{
		"quotas instances=4; update web lifetime=30m":         "quota",
		"quotas instances=4; health web i1 unhealthy":         "quota",
		"update web max-healthy=100 lifetime=30m":             "max_healthy_percent is 100",
		"update web max-healthy=100; health web i1 unhealthy": "max_healthy_percent is 100",
		"suspend web LAUNCH; health web i1 unhealthy":         "LAUNCH",
	} {
		s := fourLaunchingFirst(script + "; drive")
		a := s.View().Activity(s.InstanceNamed("i1").Leaving)
		if a == nil {
			t.Errorf("%s: i1 stays", script)
		} else if notes := fmt.Sprint(a.Notes); !strings.Contains(notes, "leave before") || !strings.Contains(notes, why) {
			t.Errorf("%s: notes %s", script, notes)
		}
	}
}
