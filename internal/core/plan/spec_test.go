package plan_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/test/tier"
)

func TestMachinesGetTheTokenOfTheirInstance(t *testing.T) {
	tier.Long(t)
	w := controltest.New()
	key := &autoscaling.InstanceKey{Number: 1, Secret: []byte("secret")}
	w.MustDo(func(tx *fsm.Tx) error {
		tx.PutInstanceKey(key)
		_, _, err := w.Ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
			Namespace: "default", NewMeta: control.NewMeta{ID: "app"},
			Template: autoscaling.Template{Provider: "sim", UserData: "token=${AS_TOKEN} home=${HOME}"},
		})
		if err != nil {
			return err
		}
		spec := autoscaling.DefaultGroupSpec()
		spec.Max, spec.Desired, spec.Configuration = 1, 1, autoscaling.ConfigurationRef{ID: "app"}
		_, err = w.Ops.CreateGroup(tx, control.CreateGroupRequest{Namespace: "default", NewMeta: control.NewMeta{ID: "web"}, Spec: spec, DesiredNamed: true})
		return err
	})
	for i := range w.View().Instances(w.Group("web").UID) {
		s, err := plan.Spec(w.View().Reader, i)
		if token := key.Token(i.ID); err != nil || s.Token != token || s.UserData != "token="+token+" home=${HOME}" {
			t.Errorf("token %q, user data %q, %v", s.Token, s.UserData, err)
		}
		return
	}
	t.Error("the group has no instance")
}

func TestOnlyVersionsFromAfterTheUpgradeArePulledAgain(t *testing.T) {
	tier.Long(t)
	for _, upgraded := range []bool{false, true} {
		if got := plan.VersionSpec(&autoscaling.ConfigurationVersion{Version: 1, HeedsCheck: upgraded}).Version; (got != "") != upgraded {
			t.Errorf("upgraded %t: version %q", upgraded, got)
		}
	}
}
