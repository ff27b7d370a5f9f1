package moves_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
)

// nextCluster returns another cluster with the same repository.
func (w *saving) nextCluster() *saving {
	catalog := slices.Clone(w.catalog)
	for n := range catalog {
		catalog[n].Cluster += "-earlier"
	}
	return newSaving(w.t, catalog...)
}

func (w *saving) deleteVolume(name string) {
	w.Write(func(tx *fsm.Tx) {
		was := tx.VolumeHome("sim", name)
		tx.DeleteVolumeHome("sim", name)
		backups.ReleaseDeleted(tx, "default", name, was)
	})
}

func (w *saving) atFirstBackup() (req control.RestoreVolumesRequest) {
	req.Choice.NotAfter = w.catalog[0].Time
	return req
}

func in(outer string) func(*autoscaling.VolumeHome) {
	return func(home *autoscaling.VolumeHome) {
		home.Below = outer
		home.Within = "rows"
	}
}

// newGoneBack has a volume that was deleted, started empty, was saved as data1, and has got data0 back.
func newGoneBack(t *testing.T) *saving {
	w := newSaving(t)
	w.save("data")
	w.deleteGroup()
	w.deleteVolume("data")
	w.group("next", exclusively(nil), "data:/data")
	w.save("data")
	w.expect(w.restore(w.atFirstBackup(), "data"), "[/data=data0]")
	w.finishRestore()
	w.Drive()
	return w
}

func TestAnEarlierBackupComesWithTheKeptVolumeOfItsTime(t *testing.T) {
	w := newSaving(t)
	w.keepIn("data", "db", "/data/rows")
	w.save("data")
	w.deleteVolume("rows")
	w.keep("empty", "h1", pathOfDB("/data/rows"), in("data"))
	w.save("data")
	w.expect(w.restore(w.atFirstBackup(), "data"), "[/data=data0 /data/rows=rows1] <nil>")
	w.finishRestore()
	w.expect(w.volume("empty").Key == w.catalog[1].Key, "true")
	kept := backups.IndexOf(w.View().Reader, "default").Newest()[0].Newest
	w.expect(kept.Volume == "rows" && !kept.Left, "true")
}

func newWithoutKept(t *testing.T) *saving {
	w := newSaving(t)
	w.keepIn("data", "db", "/data/rows")
	w.save("data")
	w.deleteVolume("rows")
	w.save("data")
	return w
}

func TestARemovedKeptVolumeStaysAwayOnceAnotherClusterSaves(t *testing.T) {
	w := newWithoutKept(t).nextCluster()
	w.save("data")
	w.expect(w.restore(plainly), "[] <nil>")
	w.expect(w.awaited("db"), "[/data]")
}

func TestACopyDoesNotGetARemovedKeptVolume(t *testing.T) {
	w := newWithoutKept(t)
	w.group("copy", exclusively(nil), "aa:/a")
	w.keep("bb", "h1", autoscaling.VolumeMount{Namespace: "default", Group: "copy", Path: "/a/rows"}, in("aa"))
	w.expect(w.restore(control.RestoreVolumesRequest{To: "default/aa"}, "data"), "[/a=data2 the files at /a/rows stay")
}

func TestARemovedKeptVolumeWithoutAnIDStaysAway(t *testing.T) {
	w := newWithoutKept(t)
	kept := w.catalog[1]
	tags := slices.DeleteFunc(kept.Tags(), func(tag string) bool { return tag == "id="+backups.IDOf(kept.Key) })
	w.catalog[1] = backups.ParseSnapshot(kept.ID, kept.Time, 1, append(tags, "good"))
	w.expect(w.nextCluster().restore(plainly, "data"), "[/data=data2]")
}

func TestAnUnsavedVolumeThatStartsEmptyGetsANewID(t *testing.T) {
	w := newSaving(t)
	w.save("data")
	w.setPolicy(&autoscaling.BackupPolicy{Method: autoscaling.BackupNone})
	startAnew := func() func(*fsm.Tx) {
		r := w.View().Reader
		return backups.Needs(r, w.Group("db"), assess.ConfigurationOf(r, w.Group("db")))[0].StartAnew()
	}
	w.Write(startAnew())
	w.expect(startAnew() == nil, "true")
	w.setPolicy(nil)
	w.save("data")
	w.expect(w.catalog[0].Key == w.catalog[1].Key, "false")
}

func TestTheStatusNamesTheLineToWhichAVolumeHasGoneBack(t *testing.T) {
	w := newGoneBack(t)
	newest := backups.IndexOf(w.View().Reader, "default").Newest()
	w.expect(len(newest) == 1 && newest[0].Key == w.catalog[0].Key, "true")
}

func TestARestoreTakesTheNewestBackupOfAnyLine(t *testing.T) {
	w := newGoneBack(t)
	w.group("copy", exclusively(nil), "aa:/a")
	w.expect(w.restore(control.RestoreVolumesRequest{To: "default/aa"}, "data"), "[/a=data1]")
	w.expect(w.restore(plainly, "data"), "[/data=data1]")
}

func TestAnAdminReclaimsTheBackupsOfANamespaceThatWasDeletedTwice(t *testing.T) {
	w := newSaving(t)
	w.group("other", exclusively(nil), "aa:/a")
	for _, name := range []string{"data", "aa"} {
		w.save(name)
		w.Write(func(tx *fsm.Tx) { backups.RecordDeletion(tx, "default") })
	}
	w.MustDo(func(tx *fsm.Tx) error {
		return backups.Reclaim(tx, "default", []string{backups.IDOf(w.catalog[0].Key)}, true)
	})
	w.list()
	w.expect(w.awaited("db"), "[/data]")
}

func TestAVolumeThatIsDeletedBeforeAListingIsNotAwaited(t *testing.T) {
	w := newSaving(t)
	w.save("data")
	w.deleteGroup()
	w.Write(func(tx *fsm.Tx) { backups.SetRepository(tx, "the bucket's new address") })
	w.deleteVolume("data")
	w.list()
	w.group("next", idle(), "data:/data")
	w.expect(w.awaited("next"), "[]")
}

func TestATrialOfFilesProvesNothingAboutTheNextDump(t *testing.T) {
	w := newSaving(t)
	w.setPolicy(builtIn)
	w.save("data")
	w.try(errors.New("no such function"))
	w.save("data")
	w.catalog[1].Method = autoscaling.BackupStop // as for a group of size 0
	w.expect(w.try(nil), "data1")
	w.save("data")
	w.expect(w.try(nil), "data2")
}

func TestATrialIsNotRepeatedForABackupThatSomeoneHasRemoved(t *testing.T) {
	w := newSaving(t)
	w.setPolicy(builtIn)
	w.save("data")
	w.save("data")
	w.catalog = w.catalog[:1]
	w.expect(w.try(errors.New("no such function"))+w.try(nil), "data0none")
}
