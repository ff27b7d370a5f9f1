package upkeep_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

func TestARefreshKeepsItsDeletedSourceUntilItEnds(t *testing.T) {
	start := func() deployment {
		d := newDeployment(t, "desired=2", nil)
		d.run("configuration next ports=80 image=v2; update web configuration=next; delete-configuration web deferred")
		if v := d.View(); !d.Group("web").Refresh.Advances() || len(v.DeletedConfigurations()) != 1 ||
			len(upkeep.DueConfigurations(v.Reader, 1)) > 0 {
			t.Fatalf("%+v: %s", d.Group("web").Refresh, d.Out.String())
		}
		return d
	}
	finish := func(d deployment, want autoscaling.RefreshState, image string) {
		t.Helper()
		for range 20 {
			d.run("advance 2m")
		}
		g := d.Group("web")
		if g.Refresh.State != want {
			t.Fatalf("%+v", g.Refresh)
		}
		for i := range d.View().Instances(g.UID) {
			if d.image(i) != image {
				t.Errorf("%s has %s", i.ID, d.image(i))
			}
		}
	}
	d := start()
	if err := d.call(d.Ops.RollbackGroup); err != nil {
		t.Fatal(err)
	}
	finish(d, autoscaling.RefreshRolledBack, "v1")
	d.run("set-desired web 0; advance 10m")
	if due := upkeep.DueConfigurations(d.View().Reader, 1); len(due) > 0 {
		t.Error("it is due while the group would launch from it")
	}

	d = start()
	finish(d, autoscaling.RefreshSuccessful, "v2")
	d.wantReason(d.call(d.Ops.RollbackGroup), autoscaling.DependencyMissing) // as after the sweep
	if due := upkeep.DueConfigurations(d.View().Reader, 1); len(due) != 1 {
		t.Error("it is not due after the refresh")
	}
}

func TestOnlyANewDefaultVersionRefreshesAGroupThatNamesIt(t *testing.T) {
	d := newDeployment(t, "desired=2", nil)
	d.edit(func(g *autoscaling.GroupSpec) { g.Configuration.UseDefault = true })
	d.apply("v2")
	if f := d.Group("web").Refresh; f != nil {
		t.Fatalf("%+v", f)
	}
	d.MustDo(func(tx *fsm.Tx) error {
		name := control.ConfigurationName{Namespace: "default", ID: "web"}
		req := controltest.EditConfiguration(tx.Reader, name, func(*autoscaling.Template) {})
		req.Default = 2
		_, _, err := d.Ops.UpdateConfiguration(tx, req)
		return err
	})
	if f := d.Group("web").Refresh; !f.Advances() || f.Source.Version != 1 || f.Target.Version != 2 {
		t.Errorf("%+v", f)
	}
}
