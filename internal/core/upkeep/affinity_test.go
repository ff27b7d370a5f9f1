package upkeep_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// poolVersions returns what the pool knows of the version of the canary, and of an old instance.
func (d deployment) poolVersions() (canary, old providers.TargetVersion) {
	for _, target := range plan.PoolShares(d.View().Reader, d.Group("web").UID)[0].Targets {
		if d.View().FindInstance(autoscaling.InstanceID(target.Instance)).Canary {
			canary = target.Version
		} else {
			old = target.Version
		}
	}
	return canary, old
}

func TestThePoolKnowsVersionsOnlyWhileARefreshRunsOrRollsBack(t *testing.T) {
	for name, start := range map[string]func(deployment){
		"a new version": func(d deployment) { d.apply("v2") },
		"refresh --all": func(d deployment) { d.wantReason(d.refresh(true, false), "") },
	} {
		d := newDeployment(t, "desired=2", nil)
		d.run("advance 1m")
		start(d)
		canary, old := d.poolVersions()
		if canary.Name == old.Name || old.Name == "" || !canary.IsGoal || old.IsGoal || canary.Created <= old.Created {
			t.Errorf("%s: the canary has %+v, the others %+v", name, canary, old)
		}
		d.MustDo(func(tx *fsm.Tx) error {
			_, err := d.Ops.RollbackGroup(tx, control.GroupRequest{Name: webGroup})
			return err
		})
		if _, back := d.poolVersions(); back.Name != old.Name || !back.IsGoal || !back.RollsBack {
			t.Errorf("%s: in the rollback, the old version has %+v", name, back)
		}
		d.Drive()
		if _, after := d.poolVersions(); after != (providers.TargetVersion{}) {
			t.Errorf("%s: afterwards, it has %+v", name, after)
		}
	}
}

func TestTheBakeTimeStartsWhenOldInstancesHaveLetTheirClientsGo(t *testing.T) {
	for affinity, wantBakes := range map[autoscaling.Affinity]bool{"": true, autoscaling.AffinityInstance: false} {
		d := newDeployment(t, "desired=1", nil)
		d.edit(func(g *autoscaling.GroupSpec) {
			g.Balancers = slices.Clone(g.Balancers)
			g.Balancers[0].Affinity = affinity
		})
		d.apply("v2")
		d.SlowDrains = true
		d.run("advance 30s")
		if f := d.Group("web").Refresh; f.Is(autoscaling.RefreshBaking) != wantBakes {
			t.Errorf("affinity %q: while the old instance drains, the refresh is %s", affinity, f.State)
		}
		if why := d.Group("web").Refresh.Progress.String(); strings.Contains(why, "to drain") == wantBakes {
			t.Errorf("affinity %q: while the old instance drains, the refresh says %q", affinity, why)
		}
		d.SlowDrains = false
		d.Drive()
		if f := d.Group("web").Refresh; !f.Is(autoscaling.RefreshBaking) {
			t.Errorf("affinity %q: after the drain, the refresh is %s", affinity, f.State)
		}
	}
}
