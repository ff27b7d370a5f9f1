package explain

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/fsm"
)

func TestConfigurationAddressesANameOnlyAsAHost(t *testing.T) {
	g := &autoscaling.GroupSpec{ServiceNames: []string{"worker", "d.b"}}
	addresses := func(v *autoscaling.ConfigurationVersion) bool {
		return slices.ContainsFunc(hostsIn(v), g.HasServiceName)
	}
	for value, want := range map[string]bool{
		"worker": true, "postgres://u:p@worker/x": true, "http://Worker": true, "a:1,worker:2": true, "d.b:5432": true,
		"celery worker": false, "http://worker.example.com": false, "my-worker:80": false, "dxb": false,
		"//u@worker": true, "//Server=worker x": true, "//worker?x": true, "//worker;x": false, "x worker:y": false, "x/worker:1": false,
	} {
		v := &autoscaling.ConfigurationVersion{Template: autoscaling.Template{Env: map[string]string{"DB_HOST": value}}}
		if got := addresses(v); got != want {
			t.Errorf("%s: %t", value, got)
		}
	}
	if v := (&autoscaling.ConfigurationVersion{Template: autoscaling.Template{Args: []string{"celery", "worker"}}}); addresses(v) {
		t.Error("an argument counts as a host")
	}
}

func TestAWorkerThatNobodyConnectsToNeedsNoPort(t *testing.T) {
	s := newStory(t)
	s.run(func(tx *fsm.Tx) error {
		name := control.ConfigurationName{Namespace: "default", ID: "app"}
		edit := func(t *autoscaling.Template) { t.Ports = nil }
		_, _, err := s.Ops.UpdateConfiguration(tx, controltest.EditConfiguration(tx.Reader, name, edit))
		return err
	})
	s.want(1)
	s.Drive()
	s.alter(func(g *autoscaling.Group, i *autoscaling.Instance) {
		g.ServiceNames = []string{"worker"}
		i.NameUse = autoscaling.NamesServed
	})
	if said := fmt.Sprintf("%+v", Group(s.View().Reader, s.Group("web"), s.Now)); strings.Contains(said, "refused") {
		t.Errorf("the explanation says %s", said)
	}
}
