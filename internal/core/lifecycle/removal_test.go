package lifecycle_test

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest/story"
)

// Terminate hooks hold all machines that the service deletes, and none that it lets go.
func TestTerminateHooksHoldEntrustedMachines(t *testing.T) {
	for _, c := range []struct {
		attach string
		want   autoscaling.InstanceState
	}{
		{"", autoscaling.Detached},
		{"run-hooks", autoscaling.TerminatingWait},
		{"entrusted", autoscaling.TerminatingWait},
	} {
		t.Run(c.attach, func(t *testing.T) {
			s := story.After("configuration web; group web max=4 configuration=web; machine m-a address=10.9.0.1; attach web machines=m-a " + c.attach +
				"; drive; hook web/out TERMINATING; set-desired web 0; drive")
			if is := s.InstanceNamed("i1").State; is != c.want {
				t.Errorf("it is %s, want %s", is, c.want)
			}
		})
	}
}

// An instance that no balancer has to drain serves no longer when it begins to leave, however long
// its machine takes to end.
func TestCooldownOfRemovalsBeginsWhenInstancesAreDrained(t *testing.T) {
	for _, leave := range []string{"set-desired web 1", "remove web instances=i1 decrement", "detach web instances=i1 decrement"} {
		t.Run(leave, func(t *testing.T) {
			s := story.After("configuration web; group web max=4 desired=2 configuration=web cooldown=60s lists=files/db; drive; advance 1h; " + leave)
			begun := s.Now
			s.Advance(20 * time.Second)
			s.Drive()
			if is := s.Group("web").CooldownUntil; is != begun.Add(time.Minute) {
				t.Errorf("the cooldown ends %s after the request", is.Sub(begun))
			}
		})
	}
}
