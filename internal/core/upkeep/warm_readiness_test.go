package upkeep_test

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/fsm"
)

const lacksReadiness = "a warm pool of provider cloud needs a probe, a load balancer or a launch hook"

// withCloud has the configurations "vm" on a provider that needs readiness, and "web" on one that does not.
func withCloud(t *testing.T) deployment {
	d := deployment{story.Run("configuration web ports=80 image=v1"), t}
	d.Platform.Compute["cloud"] = nil
	d.Platform.Parks["cloud"] = []autoscaling.ParkMode{autoscaling.ParkStopped}
	d.Ops.NeedsReadiness = func(provider string) bool { return provider == "cloud" }
	d.run("configuration vm ports=80 provider=cloud")
	return d
}

func (d deployment) wantLackOfReadiness(command string, isRefused bool) {
	d.t.Helper()
	if got := d.Result(command); strings.Contains(got, lacksReadiness) != isRefused {
		d.t.Errorf("%s: %q", command, got)
	}
}

func TestCloudWarmPoolCannotLoseItsLastLaunchHook(t *testing.T) {
	d := withCloud(t)
	d.wantLackOfReadiness("group web min=0 max=10 configuration=vm warm=1 park=STOPPED", true)
	d.run("group web min=0 max=10 configuration=vm; hook web/leave TERMINATING")
	d.wantLackOfReadiness("update web warm=1 park=STOPPED", true)
	d.run("hook web/first LAUNCHING; hook web/second LAUNCHING; update web warm=1 park=STOPPED")
	d.wantLackOfReadiness("delete-hook web/first", false)
	d.wantLackOfReadiness("delete-hook web/second", true)
	d.wantLackOfReadiness("update-hook web/second TERMINATING", true)
	d.wantLackOfReadiness("update-hook web/second timeout=5m", false)
	d.wantLackOfReadiness("delete-hook web/leave", false)
	d.run("update web warm=0")
	d.wantLackOfReadiness("delete-hook web/second", false)
}

func TestCloudWarmPoolCannotLoseItsLastCheck(t *testing.T) {
	d := withCloud(t)
	d.run("group web min=0 max=10 configuration=vm pools=edge/web warm=1 park=STOPPED")
	update := func(change func(*autoscaling.GroupSpec)) error {
		spec := d.Group("web").GroupSpec
		change(&spec)
		return d.Do(func(tx *fsm.Tx) error {
			_, err := d.Ops.UpdateGroup(tx, control.UpdateGroupRequest{Name: control.GroupName{Namespace: "default", ID: "web"}, Spec: spec})
			return err
		})
	}
	for _, step := range []struct {
		name      string
		change    func(*autoscaling.GroupSpec)
		isRefused bool
	}{
		{"no balancer", func(s *autoscaling.GroupSpec) { s.Balancers = nil }, true},
		{"a probe in its place", func(s *autoscaling.GroupSpec) {
			s.Balancers = nil
			s.HealthCheck.Types = []autoscaling.HealthType{autoscaling.HealthProbe}
			s.HealthCheck.Probe = &autoscaling.Probe{Port: 80, Interval: 1e9, Timeout: 1e9, HealthyThreshold: 1, UnhealthyThreshold: 1}
		}, false},
		{"a probe that is not used", func(s *autoscaling.GroupSpec) { s.HealthCheck.Types = nil }, true},
	} {
		err := update(step.change)
		if (err != nil) != step.isRefused || err != nil && !strings.Contains(err.Error(), lacksReadiness) {
			t.Errorf("%s: %v", step.name, err)
		}
	}
}

func TestWarmPoolThatMovesToACloudWaitsForReadiness(t *testing.T) {
	d := withCloud(t)
	d.run("group web min=0 max=10 desired=0 cooldown=0s configuration=web warm=1 park=STOPPED reuse")
	d.wantPool("0 serve, 1 warmed, 1 ever")
	d.run("update-configuration web ports=80 provider=cloud")
	d.run("advance 1h; set-desired web 1")
	d.run("update web max=9; set-desired web 0")
	d.wantPool("0 serve, 0 warmed, 2 ever READINESS_UNKNOWN")
}
