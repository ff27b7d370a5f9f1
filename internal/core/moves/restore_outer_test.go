package moves_test

import (
	"testing"

	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/moves"
	"github.com/asctl/as/internal/fsm"
)

func TestTheVolumeAroundARestoredOneGetsItsHostName(t *testing.T) {
	w := newSaving(t)
	w.keepIn("data", "db", "/data/rows")
	w.save("data")
	w.catalog[1].Hostnames = "db/rabbit"
	w.expect(w.restore(plainly, "rows"), "<nil>")
	w.finishRestore()
	w.expect(w.volume("data").Home.Hostnames.Of("db"), "rabbit")
}

func TestTheRestoreOfAMissingKeptVolumeHasNothingToPutBack(t *testing.T) {
	w := newSaving(t)
	w.keepIn("data", "db", "/data/rows")
	w.save("data")
	w.Write(func(tx *fsm.Tx) { tx.DeleteVolumeHome("sim", "rows") })
	w.expect(w.restore(plainly), "[/data/rows=rows1")
	w.report(moves.Checked(moves.Content{Volumes: []string{w.move().Sources[0].Volume}}))
	w.Drive()
	w.report(nil)
	w.expect(w.cancel(), "<nil>")
	w.expect(w.outcome("db"), "CANCELLED")
}

func TestTheSharersOfAReleasedVolumeStopForTheKeptOneInIt(t *testing.T) {
	w := newSaving(t)
	w.group("web", sharing("site"), "site:/site")
	w.group("cron", exclusively(nil, "site"), "site:/site")
	w.keepIn("site", "cron", "/site/rows")
	w.save("site")
	released := *w.volume("site").Home
	released.Released = true
	w.Write(func(tx *fsm.Tx) { tx.PutVolumeHome(&released) })
	w.expect(w.restore(control.RestoreVolumesRequest{VolumeRequest: request("", "h2")}, "rows"), "also needs volume site on host h1")
	w.expect(w.restore(plainly, "rows"), "<nil>")
	w.expect(len(w.move().Activities), "2")
}
