package upkeep_test

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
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
