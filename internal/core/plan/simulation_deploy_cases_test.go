package plan_test

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

// newDeployCase returns a simulation without faults in which the group "web" runs version 2, which is the template.
func newDeployCase(t *testing.T, template autoscaling.Template, edit func(*autoscaling.GroupSpec)) *deploys {
	d := newDeploys(t, 1, map[string]int{})
	template.Provider, template.Ports = "sim", []int32{80}
	d.apply(template)
	spec, rollout := autoscaling.DefaultGroupSpec(), autoscaling.DefaultRollout()
	rollout.OnChange = true
	spec.Max, spec.Configuration, spec.Balancers, spec.Rollout = simulatedMax, autoscaling.ConfigurationRef{ID: "app"}, thePools, &rollout
	edit(&spec)
	d.create("web", spec)
	d.run(12)
	return d
}

func (d *deploys) run(ticks int) {
	for range ticks {
		d.tick()
	}
}

func (d *deploys) web() *autoscaling.Group { return d.view().GroupByID("default", "web") }

func (d *deploys) wantEnd(state autoscaling.RefreshState) {
	d.t.Helper()
	d.settle(d.runningRefresh)
	if f := d.web().Refresh; !f.Is(state) {
		d.fail("the refresh is %s, want %s: %s", f.State, state, f.Message())
	}
}

func TestRefreshReplacesInstancesWhoseWeightsUseUpTheSurge(t *testing.T) {
	tier.Long(t)
	heavy := autoscaling.Template{Image: good, InstanceTypes: []autoscaling.InstanceType{{Type: "large", Weight: 2}}}
	d := newDeployCase(t, heavy, func(g *autoscaling.GroupSpec) { g.Desired = 5 })
	d.weighted = true
	heavy.Provider, heavy.Ports, heavy.Args = "sim", []int32{80}, []string{"new"}
	d.apply(heavy)
	d.wantEnd(autoscaling.RefreshSuccessful)
}

func TestScaleOutLaunchesTheSourceWhileACanaryWaitsForRoom(t *testing.T) {
	tier.Long(t)
	d := newDeployCase(t, autoscaling.Template{Image: good}, func(g *autoscaling.GroupSpec) { g.Desired = 2 })
	d.tight = true
	d.setQuotas(autoscaling.Quota{Name: autoscaling.QuotaInstances, Limit: 2})
	d.deploy(good)
	d.run(1)
	d.setQuotas()
	d.setDesired(d.web(), 6)
	d.run(10)
	versions := map[int32]int{}
	for i := range d.view().Instances(d.web().UID) {
		versions[i.Version]++
	}
	if versions[2] != 5 || versions[3] != 1 {
		d.fail("instances by version: %v; want five of the source and one canary", versions)
	}
}

func TestRefreshWithoutRoomEndsAlthoughOldInstancesCrashInALoop(t *testing.T) {
	tier.Long(t)
	d := newDeployCase(t, autoscaling.Template{Image: crashes}, func(g *autoscaling.GroupSpec) {
		g.Desired, g.Maintenance = 1, autoscaling.Maintenance{MinHealthyPercent: 100, MaxHealthyPercent: 200}
	})
	d.setQuotas(autoscaling.Quota{Name: autoscaling.QuotaInstances, Limit: 1})
	d.deploy(good)
	d.wantEnd(autoscaling.RefreshRolledBack)
}

func TestCanaryWaitsForTheRoomThatIsBeingFreed(t *testing.T) {
	tier.Long(t)
	for name, takeRoom := range map[string]func(*deploys){
		"canary of the refresh before": func(d *deploys) { d.deploy(good) },
		"warm instance": func(d *deploys) {
			d.edit(d.web(), "warm pool", func(g *autoscaling.GroupSpec) {
				g.WarmPool = &autoscaling.WarmPoolSpec{Size: 1, Mode: autoscaling.ParkPaused}
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDeployCase(t, autoscaling.Template{Image: good}, func(g *autoscaling.GroupSpec) { g.Desired = 2 })
			d.setQuotas(autoscaling.Quota{Name: autoscaling.QuotaInstances, Limit: 3})
			takeRoom(d)
			d.run(12)
			d.deploy(exits)
			d.wantEnd(autoscaling.RefreshRolledBack) // checkDip fails if an old instance leaves
		})
	}
}

func TestRefreshOfASleepingGroupWithoutRoomIsNotSuccessful(t *testing.T) {
	tier.Long(t)
	d := newDeployCase(t, autoscaling.Template{Image: good}, func(g *autoscaling.GroupSpec) {
		g.Desired, g.ScaleToZero = 0, &autoscaling.ScaleToZero{IdleTime: time.Minute, HoldTimeout: time.Minute}
	})
	d.setQuotas(autoscaling.Quota{Name: autoscaling.QuotaInstances})
	d.deploy(exits)
	d.run(10)
	d.setQuotas()
	d.wantEnd(autoscaling.RefreshRolledBack)
}

func TestFrozenRefreshOwesNothingAfterAScaleIn(t *testing.T) {
	tier.Long(t)
	d := newDeployCase(t, autoscaling.Template{Image: good}, func(g *autoscaling.GroupSpec) { g.Desired = 2 })
	d.tight = true
	d.setQuotas(autoscaling.Quota{Name: autoscaling.QuotaInstances, Limit: 2})
	d.deploy(good)
	d.run(1)
	d.suspend(d.web(), autoscaling.ProcessRefresh)
	d.setDesired(d.web(), 1)
	d.run(10)
	if v := assess.ConfigurationOf(d.view().Reader, d.web()); v.Version != 2 {
		d.fail("the group launches version %d, of which no canary has passed", v.Version)
	}
}

func TestACanaryThatAFrozenNodeBlocksIsReplaced(t *testing.T) {
	tier.Long(t)
	d := newDeployCase(t, autoscaling.Template{Image: good}, func(g *autoscaling.GroupSpec) { g.Desired = 2 })
	d.deploy(good)
	for range 5 {
		for _, due := range plan.Look(d.view().Reader, d.web().UID, d.now, plan.Outside{}).Decisions {
			d.do(due.Name, func(tx *fsm.Tx) error { return due.Apply(tx, d.ops) })
		}
	}
	for i := range d.view().Instances(d.web().UID) {
		if m, ok, _ := plan.MachineOf(i, d.now); ok {
			fact, _ := m.Outcome(providers.Machine{}, providers.Errorf(providers.Conflict, "lock: %w", providers.ErrFrozen))
			d.do("frozen", func(tx *fsm.Tx) error { fact(tx); return nil })
		}
	}
	if d.web().LaunchFailures != 1 {
		d.fail("%d launches have failed, want that of the canary", d.web().LaunchFailures)
	}
	d.wantEnd(autoscaling.RefreshSuccessful)
}
