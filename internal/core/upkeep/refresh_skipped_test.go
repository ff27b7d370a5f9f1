package upkeep_test

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
)

func TestARefreshThatWaitsForSkippedInstancesFailsAfterAnHour(t *testing.T) {
	for name, c := range map[string]struct{ group, hold, release, want string }{
		"one is protected":   {"desired=2", "protect web i1", "unprotect web i1", "protection"},
		"all are protected":  {"desired=1", "protect web i1", "unprotect web i1", "protection"},
		"one is on standby":  {"desired=2", "enter-standby web instances=i1 decrement", "exit-standby web instances=i1", "standby"},
		"all are on standby": {"desired=1", "enter-standby web instances=i1 decrement", "exit-standby web instances=i1", "standby"},
	} {
		for _, isReleased := range []bool{false, true} {
			d := newDeployment(t, c.group, func(r *autoscaling.Rollout) {
				r.OnChange = false
				r.AutoRollback = false
			})
			pass := func(minutes int) {
				for range minutes {
					d.run("advance 1m")
				}
			}
			d.run(c.hold)
			d.apply("v2")
			d.MustDo(func(tx *fsm.Tx) error {
				_, err := d.Ops.RefreshGroup(tx, control.RefreshGroupRequest{Name: webGroup, WaitForProtected: true, WaitForStandby: true})
				return err
			})
			pass(59)
			if f := d.Group("web").Refresh; !f.Advances() || !strings.Contains(f.Message().String(), c.want) {
				t.Errorf("%s: within the hour, it is %s: %s", name, f.State, f.Message())
			}
			want := autoscaling.RefreshFailed
			if isReleased {
				d.run(c.release)
				want = autoscaling.RefreshSuccessful
			}
			pass(6)
			if f := d.Group("web").Refresh; f.State != want || isReleased && f.Skipped > 0 {
				t.Errorf("%s, released: %v: it is %s with %d skipped: %s", name, isReleased, f.State, f.Skipped, f.Message())
			}
		}
	}
}
