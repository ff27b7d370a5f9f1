package plan_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// The backup is from before the host joined, and the restore keeps the host's record. The world fails if a host is deleted
// under a container.
func TestARestoredLaunchThatFailsDrainsItsHost(t *testing.T) {
	for _, saved := range []autoscaling.InstanceState{autoscaling.Initial, autoscaling.Pending, autoscaling.PendingProceed} {
		t.Run(saved.String(), func(t *testing.T) {
			w := newRentalWorld(t, 1)
			w.check = func() {
				if hosts := w.instances("hosts"); len(hosts) > 0 && hosts[0].State == saved {
					w.saveBackup()
				}
			}
			w.play("hosts min=1 max=2; 20s; ? hosts [], bought 1")
			w.check = w.followService
			w.play("5m; ? hosts [0]")
			w.restoreBackup()
			w.play("web n=2")
			for range 3 { // only this group, so that the host does not join again
				w.passOver(w.named("web"))
			}
			w.play("? hosts [2]")

			launch := w.instances("hosts")[0]
			w.record("the launch fails", func(tx *fsm.Tx) { lifecycle.FailLaunch(tx, launch, "connection refused") })
			if i := w.view().FindInstance(launch.ID); i.Step != autoscaling.StepDrain {
				t.Fatalf("the host's instance is at %s %s, want DRAIN", i.State, i.Step)
			}
			w.play("20m; ? web 2/2, hosts [2], machines [a/medium], bought 2")
		})
	}
}
