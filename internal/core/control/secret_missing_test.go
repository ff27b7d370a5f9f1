package control_test

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/fsm"
)

func TestARefusalNamesEachMissingSecretOnce(t *testing.T) {
	w := controltest.New()
	w.Write(func(tx *fsm.Tx) { tx.PutSecret(&autoscaling.Secret{Namespace: "default", ID: "there"}) })
	err := w.Do(func(tx *fsm.Tx) error {
		_, _, err := w.Ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
			Namespace: "default", NewMeta: control.NewMeta{ID: "app"},
			Template: autoscaling.Template{
				Provider: "sim", SecretEnv: map[string]string{"A": "db", "B": "db", "C": "mail", "D": "there"},
			},
		})
		return err
	})
	if err == nil {
		t.Fatal("the configuration was created")
	}
	for id, want := range map[string]int{"db": 1, "mail": 1, "there": 0} {
		if strings.Count(err.Error(), "secret "+id+" does not exist") != want {
			t.Errorf("secret %s is not named %d times: %v", id, want, err)
		}
	}
}
