package upkeep_test

import (
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/outcome"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

// pairInService returns a group of two, the one that the default policy takes, and the other.
func pairInService(t *testing.T) (d deployment, first, second autoscaling.InstanceID) {
	d = newDeployment(t, "desired=2", nil)
	both := slices.Collect(d.View().Instances(d.Group("web").UID))
	return d, both[0].ID, both[1].ID
}

// failAlone makes the instance the group's failing one, and starts its successor.
func (d deployment) failAlone(id autoscaling.InstanceID) {
	d.Write(func(tx *fsm.Tx) {
		upkeep.RecordFailing(tx, d.Group("web").UID, &outcome.Outlier{Instance: id, Kind: outcome.Requests})
	})
	d.decide(plan.Outside{})
}

func (d deployment) giveDeadline(ids ...string) {
	d.MustDo(func(tx *fsm.Tx) error {
		_, err := d.Ops.RemoveInstances(tx, control.RemoveInstancesRequest{Group: webGroup, Instances: ids, Within: new(time.Hour)})
		return err
	})
}

func (d deployment) wantOnlyStaying(id autoscaling.InstanceID) {
	d.t.Helper()
	d.decide(plan.Outside{})
	for i := range d.View().Instances(d.Group("web").UID) {
		if i.State.Staying() != (i.ID == id) || i.Warm {
			d.t.Errorf("%s is %s, and only %s should stay", i.ID, i.State, id)
		}
	}
}

func TestAScaleInTakesTheInstanceThatFailsAlone(t *testing.T) {
	d, sound, failing := pairInService(t)
	d.failAlone(failing)
	d.Exec("set-desired web 1")
	d.wantOnlyStaying(sound)
}

func TestALateScaleInTakesTheInstanceThatFailsAlone(t *testing.T) {
	d, sound, failing := pairInService(t)
	d.failAlone(failing)
	d.ExecAll("pause web; set-desired web 1; resume web")
	for range 3 {
		d.decide(plan.Outside{})
		d.Advance(time.Minute)
	}
	d.wantOnlyStaying(sound)
}

func TestAWarmPoolKeepsNoInstanceThatFailsAlone(t *testing.T) {
	d, _, failing := pairInService(t)
	d.failAlone(failing)
	d.edit(func(g *autoscaling.GroupSpec) {
		g.WarmPool = &autoscaling.WarmPoolSpec{Size: 2, Mode: autoscaling.ParkStopped, Reuse: true}
	})
	d.Exec("set-desired web 1")
	if i := d.View().Instance(d.Group("web").UID, failing); !i.State.LeavingForGood() {
		t.Errorf("it is %s", i.State)
	}
}

func TestAScaleInTakesTheInstanceWithADeadline(t *testing.T) {
	d, lasting, doomed := pairInService(t)
	d.giveDeadline(string(doomed))
	d.Exec("set-desired web 1")
	d.wantOnlyStaying(lasting)
}

func TestAScaleInKeepsOneInstanceWithADeadlineIfNoOtherServes(t *testing.T) {
	d, first, second := pairInService(t)
	d.giveDeadline(string(first), string(second))
	d.Exec("set-desired web 1")
	if n := d.View().Counts(d.Group("web").UID).Serving; n != 1 {
		t.Errorf("%d serve", n)
	}
}
