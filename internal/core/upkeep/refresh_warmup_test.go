package upkeep_test

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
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

// warmingDeployment has begun a refresh to the image, without other waits than a warm-up of 4 minutes.
func warmingDeployment(t *testing.T, group, image string) deployment {
	d := newDeployment(t, group, func(r *autoscaling.Rollout) { r.OnChange, r.CheckpointDelay, r.BakeTime = false, 0, 0 })
	d.apply(image)
	d.run("advance 4m")
	d.refreshWithWarmup(4 * time.Minute)
	return d
}

func TestAWaveWaitsForTheRelaunchOfALostInstance(t *testing.T) {
	d := warmingDeployment(t, "desired=6 min-healthy=50 max-healthy=100", "v2")
	d.run("advance 4m")
	d.run("advance 3m; remove web instances=i8,i9,ia; set-desired web 6")
	if warm := d.inServiceFor(4 * time.Minute); warm < 3 {
		t.Fatalf("%d instances are warm", warm)
	}
	d.run("advance 4m")
	d.run("advance 4m")
	d.want("1 SUCCESSFUL: 6×v2, launches v2")
}

func TestAHeavierInstanceMakesNoSurplusUntilItIsWarm(t *testing.T) {
	d := warmingDeployment(t, "desired=2 min-healthy=50 max-healthy=100", "v2 types=two:2")
	d.want("1 CANARY: 1×v1 1×v2, launches v1")
	d.run("advance 4m")
	d.want("1 SUCCESSFUL: 1×v2, launches v2")
}

func TestScaleInSparesAProtectedInstanceThatWarmsUp(t *testing.T) {
	d := warmingDeployment(t, "desired=2 min-healthy=50 max-healthy=100", "v2")
	d.run("advance 4m")
	d.run("protect web i4; set-desired web 1")
	if i := d.InstanceNamed("i4"); i.State != autoscaling.InService {
		t.Fatalf("it is %s", i.State)
	}
	d.run("advance 4m")
	d.want("1 SUCCESSFUL: 1×v2, launches v2")
}

func TestCancellingKeepsAProtectedInstanceThatWarmsUp(t *testing.T) {
	d := newDeployment(t, "desired=2", func(r *autoscaling.Rollout) { r.OnChange = false })
	d.apply("v2")
	d.edit(func(g *autoscaling.GroupSpec) { g.NewInstancesProtected = true })
	d.run("advance 1m")
	d.refreshWithWarmup(time.Minute)
	d.wantReason(d.call(d.Ops.CancelRefresh), "")
	d.run("advance 10m")
	d.want("1 CANCELLED: 1×v1 1×v2, launches v1, not rolled out")
}
