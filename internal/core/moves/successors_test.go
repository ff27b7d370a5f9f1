package moves_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
)

func (w *saving) setRepository(id string) {
	w.Write(func(tx *fsm.Tx) { backups.SetRepository(tx, id) })
}

// startEmpty does what the check of a launch does before it creates the group's first volume.
func (w *saving) startEmpty(group string) {
	r := w.View().Reader
	if change := backups.Needs(r, w.Group(group), assess.ConfigurationOf(r, w.Group(group)))[0].StartAnew(); change != nil {
		w.Write(change)
	}
}

// pushedOut saves a volume, and returns the backups that expire if only the newest is kept.
func (w *saving) pushedOut(name string) []string {
	w.save(name)
	return w.catalog.Expired(w.catalog.Of(w.volume(name).Key).Newest(), autoscaling.BackupKeep{})
}

func TestOnlyAVolumeThatHasLastedWhileBackupsWereOffPushesOutItsBackups(t *testing.T) {
	for name, test := range map[string]struct {
		meanwhile    func(*saving)
		volume, want string
	}{
		"untouched": {func(*saving) {}, "data", "[data0]"},
		"removed":   {func(w *saving) { w.startEmpty("db") }, "data", "[]"},
		"removed with its record": {func(w *saving) {
			w.deleteGroup()
			w.Write(func(tx *fsm.Tx) { tx.DeleteVolumeHome("sim", "data") })
			w.group("next", exclusively(nil), "data:/data")
		}, "data", "[]"},
		"kept and removed": {func(w *saving) {
			w.Write(func(tx *fsm.Tx) { tx.DeleteVolumeHome("sim", "rows") })
			w.keep("empty", "h1", pathOfDB("/data/rows"), in("data"))
		}, "empty", "[]"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newSaving(t)
			w.keepIn("data", "db", "/data/rows")
			w.save("data")
			w.setRepository("")
			test.meanwhile(w)
			w.setRepository("bucket")
			w.expect(w.pushedOut(test.volume), test.want)
		})
	}
}

func TestACopyInThePlaceOfADeletedVolumeDoesNotPushOutItsBackups(t *testing.T) {
	w := newSaving(t)
	w.group("other", exclusively(nil), "aa:/a")
	w.save("data")
	w.save("aa")
	w.deleteGroup()
	w.deleteVolume("data")
	w.group("next", idle(), "data:/data")
	w.expect(w.restore(control.RestoreVolumesRequest{To: "default/data"}, "aa"), "<nil>")
	w.finishRestore()
	w.expect(w.pushedOut("data"), "[]")
}

func TestOneReleaseCoversAllLinesOfAVolume(t *testing.T) {
	w := newGoneBack(t)
	w.catalog[1].Group = "renamed"
	w.list()
	w.Write(func(tx *fsm.Tx) { backups.ReleaseGroup(tx, "default", "next") })
	w.startEmpty("next")
	w.expect(w.awaited("next"), "[]")
}

func TestABackupThatWaitsForTheFirstListingFollowsItsVolumesNewID(t *testing.T) {
	w := newSaving(t)
	w.save("data")
	w.setRepository("")
	w.startEmpty("db")
	w.setRepository("bucket")
	j, err := w.tryBackup("data")
	w.expect(err, "<nil>")
	w.list()
	cold, _, err := backups.Run{Group: j.Group, ID: j.ID}.Volumes(w.View().Reader)
	w.expect(err, "<nil>")
	w.expect(cold[0].Key == w.catalog[0].Key, "false")
}
