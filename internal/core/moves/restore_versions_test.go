package moves_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/fsm"
)

func TestBackupsFollowTheInstanceAndRestoresItsSuccessor(t *testing.T) {
	w := newWorld(t)
	w.MustDo(func(tx *fsm.Tx) error {
		name := control.ConfigurationName{Namespace: "default", ID: "db"}
		edit := func(t *autoscaling.Template) { t.ProviderConfig = []byte(`{"volumes":["aa:/other"]}`) }
		_, _, err := w.Ops.UpdateConfiguration(tx, controltest.EditConfiguration(tx.Reader, name, edit))
		return err
	})
	w.Drive()
	w.expect(w.methods(), "[db:/data:stop]")
	_, err := w.tryBackup("data")
	w.expect(err, "<nil>")
	w.expect(w.tryRestore("data", "", "volume=data"), "no group of namespace default mounts")
	w.Gone(w.instances("db")[0])
	w.Drive()
	w.expect(w.methods(), "[db:/other:stop]")
}
