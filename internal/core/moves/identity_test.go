package moves_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
)

// keepIn records the kept volume "rows" in an outer one, or that another group has it now.
func (w *saving) keepIn(outer, group, path string) {
	was := w.View().VolumeHome("sim", "rows")
	w.keep("rows", "h1", autoscaling.VolumeMount{Namespace: "default", Group: group, Path: path}, func(home *autoscaling.VolumeHome) {
		home.Below = outer
		home.Within = "rows"
		if was != nil {
			home.ID = was.ID
		}
	})
}

func idle(shared ...string) func(*autoscaling.GroupSpec) {
	return func(s *autoscaling.GroupSpec) {
		exclusively(nil, shared...)(s)
		s.Desired = 0
	}
}

func TestARenamedGroupsVolumeIsNotMissingAndKeepsItsBackups(t *testing.T) {
	w := newSaving(t)
	w.keepIn("data", "db", "/data/rows")
	w.save("data")
	w.deleteGroup()
	w.group("postgres", exclusively(nil), "data:/data")
	w.keepIn("data", "postgres", "/data/rows")
	index := backups.IndexOf(w.View().Reader, "default")
	for _, record := range index.Newest() {
		w.expect(w.listings().Lack(index, record), "false")
	}
	w.expect(w.restore(plainly), "[] <nil>")
	w.save("data")
	w.expect(len(w.catalog.Of(w.volume("rows").Key)), "2")
}

func TestTheSharersOfAKeptVolumeHaveOneBackupAndAllWaitForIt(t *testing.T) {
	w := newSaving(t)
	w.group("web", exclusively(nil, "site"), "site:/site")
	w.group("cron", exclusively(nil, "site"), "site:/site")
	w.keepIn("site", "cron", "/site/rows")
	w.expect(w.methods(), "[cron:/site:files cron:/site/rows:files db:/data:stop]")
	w.save("site")

	w = newSaving(t, w.catalog...)
	w.group("app", idle("site"), "site:/srv")
	w.group("web", idle("site"), "site:/site")
	w.expect(fmt.Sprint(w.awaited("app"), w.awaited("web")), "[/srv /srv/rows] [/site /site/rows]")
	w.expect(w.restore(plainly), "[/srv=site0 /srv/rows=rows1] <nil>")
	w.finishRestore()
	w.expect(w.restore(plainly), "[] <nil>")
	w.save("site")
	w.expect(len(w.catalog.Of(w.catalog[1].Key)), "2")
}

func TestTheRestoreOfAKeptVolumeStopsAllWhoGetItAndStaysOnTheirHost(t *testing.T) {
	w := newSaving(t)
	w.group("web", sharing("site"), "site:/site")
	w.group("cron", exclusively(nil, "site"), "site:/site")
	w.keepIn("site", "cron", "/site/rows")
	w.save("site")
	w.expect(w.restore(control.RestoreVolumesRequest{VolumeRequest: request("", "h2")}, "rows"), "also needs volume site on host h1")
	w.expect(w.restore(plainly, "rows"), "[/site/rows=rows1] <nil>")
	w.expect(len(w.move().Activities), "2")
	w.finishRestore()
	w.expect(w.outcome("web"), "SUCCESSFUL [h1] [] volume rows is restored")
}

func TestAKeptVolumeThatWasRemovedDoesNotComeBackOverNewerFiles(t *testing.T) {
	w := newSaving(t)
	w.keepIn("data", "db", "/data/rows")
	w.save("data")
	w.Write(func(tx *fsm.Tx) { tx.DeleteVolumeHome("sim", "rows") })
	w.save("data")
	w.expect(newSaving(t, w.catalog...).restore(plainly, "data"), "[/data=data2] <nil>")
}

func TestBackupsWithoutAnIDGoOnAsThoseOfTheirVolume(t *testing.T) {
	w := newSaving(t)
	for _, group := range []string{"db", "postgres"} {
		tags := "good cluster=c namespace=default volume=rows path=/data/rows group=" + group
		w.Now = w.Now.Add(time.Hour)
		w.catalog = append(w.catalog, backups.ParseSnapshot(group, w.Now, 1, strings.Fields(tags)))
	}
	w.expect(newSaving(t, w.catalog...).restore(plainly), "[/data/rows=postgres]")
	w.keepIn("data", "db", "/data/rows")
	w.save("data")
	w.expect(fmt.Sprint(len(w.catalog.Of(w.volume("rows").Key)), len(w.catalog.History(w.View().Reader, "default", "rows"))), "2 3")
}

func TestOnlyARestoreInPlaceContinuesALineOfBackups(t *testing.T) {
	w := newSaving(t)
	w.group("copy", exclusively(nil), "aa:/a")
	w.save("data")
	first := w.volume("data")
	w.expect(w.restore(control.RestoreVolumesRequest{To: "default/aa"}, "data"), "[/a=data0]")
	w.finishRestore()
	w.expect(w.volume("aa").Key == first.Key, "false")

	w.deleteGroup()
	w.Write(func(tx *fsm.Tx) {
		w.Ops.ForgetVolume(tx, request("data", ""), control.HostName{Provider: "sim", ID: "h1"})
	})
	w.group("next", exclusively(nil), "data:/data")
	w.expect(w.awaited("next"), "[]")
	w.save("data")
	w.expect(w.volume("data").Key == first.Key, "false")
	early := control.RestoreVolumesRequest{Restorer: backups.Restorer{Choice: backups.Choice{NotAfter: w.catalog[0].Time}}}
	w.expect(w.restore(early, "data"), "[/data=data0]")
	w.finishRestore()
	w.expect(w.volume("data").Key == first.Key, "true")
}

func TestTheBackupsOfADeletedNamespaceAreOnlyForAdmins(t *testing.T) {
	w := newSaving(t)
	w.save("data")
	reclaim := func(isAdmin bool) error {
		return w.Do(func(tx *fsm.Tx) error {
			return backups.Reclaim(tx, "default", []string{backups.IDOf(w.catalog[0].Key)}, isAdmin)
		})
	}
	w.Write(func(tx *fsm.Tx) { backups.RecordDeletion(tx, "default") })
	w.expect(w.awaited("db"), "[]")
	w.expect(reclaim(false), "has no backup")
	w.expect(reclaim(true), "<nil>")
	w.expect(w.awaited("db"), "[/data]")

	w.Write(func(tx *fsm.Tx) { backups.RecordDeletion(tx, "default") })
	w.group("other", exclusively(nil), "aa:/a")
	w.save("aa")
	for _, w := range []*saving{w.nextCluster(), w} {
		w.expect(w.restore(plainly, "data"), "has no backup of volume data")
		w.expect(w.restore(control.RestoreVolumesRequest{IsAdmin: true}, "data"), "before namespace default was deleted")
	}
}

func TestOnlyANamespaceThatHasHadAVolumeGivesUpItsBackups(t *testing.T) {
	w := newSaving(t)
	hasHadData := func(since autoscaling.Time) bool {
		return backups.HasHadData(w.View().Reader, &autoscaling.Namespace{Meta: autoscaling.Meta{ID: "default", CreateTime: since}})
	}
	created := w.Group("db").CreateTime
	w.save("data")
	w.own("data", "h1", "default", "db")
	w.deleteGroup()
	w.expect(fmt.Sprint(hasHadData(created), hasHadData(w.Now.Add(time.Second))), "true false")
	w.catalog = nil
	w.list()
	w.expect(hasHadData(created), "true")
}

func TestABackupWithAFutureDateHidesNothing(t *testing.T) {
	w := newSaving(t)
	w.save("data")
	w.save("data")
	w.catalog[1].Time = w.Now.Add(1000 * time.Hour)
	w.Now = w.Now.Add(48 * time.Hour)
	w.list()
	w.expect(w.findings(), "[BACKUP_OVERDUE]")
	w.expect(w.restore(plainly, "data"), "[/data=data0]")
}

func TestAFailedBackupIsRepeatedTwice(t *testing.T) {
	w := newSaving(t)
	v := w.volume("data")
	first := v.NextRun(w.View().Reader)
	for _, want := range []string{"15m0s", "1h0m0s", "24h0m0s", "24h15m0s"} {
		due := v.NextRun(w.View().Reader)
		w.Write(func(tx *fsm.Tx) {
			tx.ChangeBackupRecord(v.Key, func(b *autoscaling.BackupRecord) {
				b.RunTime = due
				b.Retries++
			})
		})
		w.expect(v.NextRun(w.View().Reader).Sub(first), want)
	}
}
