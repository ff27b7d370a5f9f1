package upkeep_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

func TestWarmPoolKeepsQuotaThatAnotherGroupCouldNotUse(t *testing.T) {
	d := withWarmPool(t, "desired=1 warm=2")
	d.Platform.Compute["small"] = nil
	d.Write(func(tx *fsm.Tx) {
		tx.PutHost(&autoscaling.Host{Provider: "small", ID: "h1", Zone: "a", Capacity: autoscaling.Resources{Instances: 1}})
	})
	d.run("quotas instances=4; configuration api provider=small; group api max=5 desired=2 configuration=api zones=a")
	for range 60 {
		d.run("advance 10s")
	}
	d.wantPool("1 serve, 2 warmed, 3 ever")
}

func TestWarmInstanceIsNoCanary(t *testing.T) {
	d := newDeployment(t, "desired=2 warm=1 min-healthy=50 max-healthy=100", nil)
	d.run("quotas instances=3; hook web/save TERMINATING; suspend web REFRESH")
	d.apply("v2")
	d.run("unsuspend web REFRESH")
	if f := d.Group("web").Refresh; f.Owed != 1 {
		t.Fatalf("the refresh is %+v", f)
	}
	d.run("suspend web REFRESH; drive; set-desired web 1; quotas instances=10; advance 10m")
	for i := range d.View().WarmInstances(d.Group("web").UID) {
		if d.image(i) != "v1" {
			t.Errorf("the pool has %s of %s, which no canary has tried", i.ID, d.image(i))
		}
	}
}

func TestRollbackWithoutQuotaSaysWhyDespiteAWarmPool(t *testing.T) {
	d := newDeployment(t, "desired=2 warm=1 min-healthy=50 max-healthy=100", func(r *autoscaling.Rollout) {
		r.Checkpoints = []int32{50}
	})
	d.apply("v2")
	d.run("advance 30s")
	d.want("1 CHECKPOINT: 1×v1 1×v2, launches v1")
	d.run("quotas instances=3; hook web/save TERMINATING")
	d.wantPool("2 serve, 1 warmed, 4 ever")
	d.wantReason(d.call(d.Ops.RollbackGroup), "")
	if g := d.Group("web"); d.View().Counts(g.UID).Serving < 2 && !assess.HasCondition(g, autoscaling.ConditionBelowDesired) {
		t.Errorf("an instance is missing, and the conditions are %v", g.Conditions)
	}
}
