package moves_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

func TestATakeoverKeepsTrialsAndDeletions(t *testing.T) {
	w := newSaving(t)
	w.setPolicy(builtIn)
	w.save("data")
	w.try(errors.New("no such function"))
	w.Write(func(tx *fsm.Tx) { backups.RecordDeletion(tx, "default") })

	next := controltest.New().View().Draft(w.Now, w.IDs())
	next.Do(func(tx *fsm.Tx) {
		cluster := *tx.Cluster()
		cluster.ID = "next"
		tx.PutCluster(&cluster)
	})
	running := next.View()
	_, finish, err := upkeep.TakeOver(w.View(), nil)(running, w.Now, w.IDs())
	w.expect(err, "<nil>")
	next = running.Draft(w.Now, w.IDs())
	next.Do(func(tx *fsm.Tx) { w.expect(finish(tx), "<nil>") })
	r := next.View().Reader
	backup := w.catalog.Filed(r, w.Now)[0]
	w.expect(fmt.Sprintln(backup.Former, r.BackupRecord(backup.Key).Trial.Failure), "true no such function")
}
