package upkeep_test

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest/story"
)

func TestRefreshDoesNotWaitForReplacementsOfExpiredInstances(t *testing.T) {
	d := newDeployment(t, "desired=6", nil)
	d.edit(func(g *autoscaling.GroupSpec) { g.MaxInstanceLifetime = 2 * time.Hour })
	d.Drive()
	oldLaunches := map[autoscaling.InstanceID]bool{}
	d.LaunchFails = func(i *autoscaling.Instance) string {
		if d.image(i) == "v1" {
			oldLaunches[i.ID] = true
		}
		return ""
	}
	d.run("advance 2h; update-configuration web ports=80 image=v2")
	d.want("1 CANARY: 6×v1 1×v2, launches v1")
	for range 3 {
		d.run("advance 30s")
	}
	d.want("1 SUCCESSFUL: 6×v2, launches v2")
	if len(oldLaunches) > 0 {
		t.Errorf("%d instances of the old version were launched during the refresh", len(oldLaunches))
	}
}

// newExpiringDeployment returns 12 instances that have all expired, and are replaced one at a time. A hook holds each launch.
func newExpiringDeployment(t *testing.T, policy string, edit func(*autoscaling.Rollout)) deployment {
	d := newDeployment(t, "desired=12 lifetime=2h "+policy, edit)
	d.run("hook web/in LAUNCHING timeout=12h; advance 2h")
	return d
}

const (
	launchOneFirst = "min-healthy=100 max-healthy=105"
	removeOneFirst = "min-healthy=91 max-healthy=100"
)

// completeLaunches lets the instances that wait for their hook enter service.
func (d deployment) completeLaunches() {
	for i := range d.View().Instances(d.Group("web").UID) {
		if i.State == autoscaling.PendingWait {
			d.Exec("complete web CONTINUE hook=in instance=" + story.Short(i.ID))
		}
	}
	d.Drive()
}

func (d deployment) wantRefreshState(state autoscaling.RefreshState) {
	d.t.Helper()
	if f := d.Group("web").Refresh; f.State != state {
		d.t.Fatalf("the refresh is %s (%s), want %s", f.State, f.Message(), state)
	}
}

func TestRollbackOfAFullGroupDoesNotWaitForAnotherLaunch(t *testing.T) {
	d := newExpiringDeployment(t, launchOneFirst, nil)
	d.apply("v2")
	d.wantReason(d.call(d.Ops.RollbackGroup), "")
	d.want("1 ROLLED_BACK: 12×v1, launches v1, not rolled out")
}

func TestRollbackEndsBetweenReplacementsOfExpiredInstances(t *testing.T) {
	d := newExpiringDeployment(t, removeOneFirst, nil)
	d.apply("v2")
	d.wantReason(d.call(d.Ops.RollbackGroup), "")
	d.wantRefreshState(autoscaling.RefreshRollingBack)
	d.completeLaunches()
	d.wantRefreshState(autoscaling.RefreshRolledBack)
}

func TestRefreshReachesItsCheckpointBetweenReplacementsOfExpiredInstances(t *testing.T) {
	d := newExpiringDeployment(t, launchOneFirst, func(r *autoscaling.Rollout) { r.Checkpoints = []int32{15} })
	d.apply("v2")
	d.completeLaunches() // the replacement that was under way
	d.completeLaunches()
	d.want("1 CANARY: 12×v1 1×v2, launches v1")
	d.run("advance 30s")
	d.completeLaunches()
	d.want("1 CHECKPOINT: 10×v1 2×v2, launches v1")
}
