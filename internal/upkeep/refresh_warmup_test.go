package upkeep_test

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/control"
	"github.com/asctl/as/internal/fsm"
)

func TestOnlyWarmInstancesTakeThePlaceOfOldOnes(t *testing.T) {
	for name, c := range map[string]struct {
		group      string
		warmup     time.Duration
		least      int
		rollBackAt int // in steps of a quarter of the warm-up; 0: never
		want       string
	}{
		"leaves first":   {"desired=4 min-healthy=50 max-healthy=100", time.Minute, 2, 0, "1 SUCCESSFUL: 4×v2, launches v2"},
		"launches first": {"desired=5 min-healthy=100 max-healthy=150", time.Minute, 5, 0, "1 SUCCESSFUL: 5×v2, launches v2"},
		"beyond a stall": {"desired=2", 2 * time.Hour, 2, 0, "1 SUCCESSFUL: 2×v2, launches v2"},
		"back, leaves first": {
			"desired=4 min-healthy=50 max-healthy=100", time.Minute, 2, 10, "1 ROLLED_BACK: 4×v1, launches v1, not rolled out",
		},
		"back, launches first": {
			"desired=4 min-healthy=100", time.Minute, 4, 10, "1 ROLLED_BACK: 4×v1, launches v1, not rolled out",
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDeployment(t, c.group, func(r *autoscaling.Rollout) { r.OnChange, r.CheckpointDelay, r.BakeTime = false, 0, 0 })
			d.apply("v2")
			d.run("advance " + c.warmup.String())
			d.refreshWithWarmup(c.warmup)
			for step := 1; step < 30; step++ {
				if step == c.rollBackAt {
					d.wantReason(d.call(d.Ops.RollbackGroup), "")
				}
				if warm := d.inServiceFor(c.warmup); warm < c.least {
					t.Fatalf("at step %d, %d instances are warm: %s", step, warm, d.Group("web").Refresh.Message())
				}
				d.run("advance " + (c.warmup / 4).String())
			}
			d.want(c.want)
		})
	}
}

// Terraform does so when a file changes during a refresh.
func TestARefreshAfterACancelledOneWaitsForItsRelaunches(t *testing.T) {
	d := newDeployment(t, "desired=2 min-healthy=50 max-healthy=100", func(r *autoscaling.Rollout) { r.OnChange = false })
	d.apply("v2")
	d.run("advance 1m")
	d.refreshWithWarmup(time.Minute)
	d.run("advance 10s")
	d.wantReason(d.call(d.Ops.CancelRefresh), "")
	d.refreshWithWarmup(time.Minute)
	d.want("2 CANARY: 2×v1, launches v1", "warm-up")
	d.run("advance 1m")
	d.want("2 CANARY: 1×v1 1×v2, launches v1")
}

func (d deployment) refreshWithWarmup(warmup time.Duration) {
	d.wantReason(d.call(func(tx *fsm.Tx, _ control.GroupRequest) (*autoscaling.Group, error) {
		return d.Ops.RefreshGroup(tx, control.RefreshGroupRequest{Name: webGroup, Warmup: warmup})
	}), "")
}

func (d deployment) inServiceFor(least time.Duration) (count int) {
	for i := range d.View().Instances(d.Group("web").UID) {
		if i.State == autoscaling.InService && d.Now.Sub(i.StateTime) >= least {
			count++
		}
	}
	return count
}
