package moves_test

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
)

// startTask lets the instance of db protect itself.
func (w *world) startTask() error {
	req := control.SetInstanceProtectionRequest{
		Group: control.GroupName{Namespace: "default", ID: "db"}, Instances: []string{string(w.instances("db")[0].ID)},
		Protected: true, ExpireAfter: new(time.Hour), BySelf: true,
	}
	return w.Do(func(tx *fsm.Tx) error {
		_, err := w.Ops.SetInstanceProtection(tx, req)
		return err
	})
}

func TestNoTaskStartsAheadOfAMove(t *testing.T) {
	w := newWorld(t)
	w.moveUntil(autoscaling.MoveChecking, "data")
	w.expect(w.startTask(), "should take no task")
	w.expect(w.cancel(), "<nil>")
	w.expect(w.startTask(), "<nil>")
}

func TestNoTaskStartsWhileABackupStopsItsInstance(t *testing.T) {
	w := newSaving(t)
	saved := []backups.Volume{w.volume("data")}
	w.Write(func(tx *fsm.Tx) {
		run := backups.Run{Group: saved[0].Group.UID, ID: backups.Start(tx, saved, "", false).ID}
		w.expect(run.Stop(tx), "<nil>")
	})
	w.expect(w.startTask(), "should take no task")
}
