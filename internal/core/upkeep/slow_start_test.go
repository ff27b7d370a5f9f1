package upkeep_test

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
)

func (d deployment) setSlowStart() error {
	return d.Do(func(tx *fsm.Tx) error {
		_, err := d.Ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, webGroup, func(g *autoscaling.GroupSpec) {
			g.Balancers = []autoscaling.BalancerRef{{Provider: "edge", Pool: "web", SlowStart: time.Minute}}
		}))
		return err
	})
}

func TestWokenInstanceAndCanaryStartSlowlyFromTheirEntryIntoService(t *testing.T) {
	d := newDeployment(t, "desired=0", nil)
	d.wantReason(d.setSlowStart(), "")
	pool := autoscaling.WarmPoolSpec{Size: 1, Mode: autoscaling.ParkPaused}
	d.edit(func(g *autoscaling.GroupSpec) { g.WarmPool = &pool })
	d.run("drive; advance 1h; update web min=1")
	d.apply("v2")
	var woken, canary bool
	for _, target := range plan.PoolShares(d.View().Reader, d.Group("web").UID)[0].Targets {
		i := d.View().FindInstance(autoscaling.InstanceID(target.Instance))
		woken, canary = woken || i.Resumed(), canary || i.Canary
		if target.SlowStart != time.Minute || target.ServingSince != d.Now.Std().UnixNano() {
			t.Errorf("%+v at %s", target, d.Now)
		}
	}
	if !woken || !canary {
		t.Errorf("woken: %t, canary: %t", woken, canary)
	}
}

func TestSlowStartNeedsTheBuiltInBalancer(t *testing.T) {
	d := newDeployment(t, "desired=0", nil)
	d.Platform.Pools["edge/web"] = assess.PoolStatus{CannotHold: true}
	d.wantReason(d.setSlowStart(), autoscaling.InvalidArgument)
}
