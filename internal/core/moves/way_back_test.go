package moves_test

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/dumps"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/fsm"
)

var builtIn = &autoscaling.BackupPolicy{Dump: dumps.Postgres.Dump(), Restore: dumps.Postgres.Restore()}

func own(dump, restore string) *autoscaling.BackupPolicy {
	return &autoscaling.BackupPolicy{Dump: strings.Fields(dump), Restore: strings.Fields(restore)}
}

func TestADumpIsReadByWhatFitsItOrRefused(t *testing.T) {
	counterpart := fmt.Sprint(dumps.Postgres.Load(dumps.Options{}))
	for _, c := range []struct {
		then, now     *autoscaling.BackupPolicy
		refusal, load string
	}{
		{builtIn, nil, "", counterpart},
		{builtIn, own("pg_dump", "psql"), "", counterpart},
		{own("pg_dump", "psql"), own("pg_dump", "psql -1"), "", "[psql -1]"},
		{own("pg_dump hunter2", "psql"), own("pg_dump rotated", "psql"), "", "[psql]"},
		{own("pg_dump", "psql -p$PORT"), builtIn, `["psql" "-p$PORT"]`, "[psql -p$PORT]"},
		{own("pg_dump hunter2", "psql hunter2"), builtIn, "No command is stored", counterpart},
		{own("dump", "load --password=literal"), nil, "No command is stored", counterpart},
		{own("dump", "curl -u admin:literal"), nil, "No command is stored", counterpart},
		{own("dump", "curl -H Authorization: Bearer literal"), nil, "No command is stored", counterpart},
	} {
		w := newSaving(t)
		w.setPolicy(c.then)
		w.save("data")
		w.setPolicy(c.now)
		req := plainly
		req.Load.Command = "0123"
		got := w.restore(req, "data")
		w.expect(got, c.refusal)
		if c.refusal != "" {
			req.Load.Command = regexp.MustCompile(`--run-command (\w+)`).FindStringSubmatch(got)[1]
			got = w.restore(req, "data")
		}
		w.expect(got, "<nil>")
		w.expect(w.move().Sources[0].Load, c.load)
	}
}

func TestTheVolumesOfOneStopComeBackTogetherWithTheirHostName(t *testing.T) {
	w := newSaving(t)
	w.group("app", exclusively(nil), "aa:/a", "bb:/b")
	w.save("aa")
	w.save("data")
	w.catalog[0].Hostnames = "app/rabbit"
	w.expect(w.restore(plainly, "aa"), "[/a=aa0 volume bb was saved in the same stop as aa")
	w.finishRestore()
	w.Drive()
	w.expect(w.volume("bb").Home.Hostnames.Of("app"), "rabbit")
	w.expect(w.restore(plainly, "data", "bb", "aa", "bb"), "[/data=data2 /b=bb1 /a=aa0] <nil>")
	w.expect(len(w.move().Sources), "2")
}

// try ends the trial that is due with the failure, and returns its backup.
func (w *saving) try(failure error) string {
	trial := backups.NextTrial(w.View().Reader, w.Now)
	if trial == nil {
		return "none"
	}
	w.MustDo(func(tx *fsm.Tx) error {
		trial.Begin(tx)
		_, err := trial.Choose(tx, w.catalog)
		return err
	})
	w.expect(backups.BeingRestored(w.View().Reader), trial.Backup.ID)
	w.Write(func(tx *fsm.Tx) { trial.End(tx, failure) })
	return trial.Backup.ID
}

func TestDumpsAreTriedAtFirstAfterAChangeAndWeekly(t *testing.T) {
	w := newSaving(t)
	w.setPolicy(builtIn)
	w.expect(w.try(nil), "none")
	w.save("data")
	w.expect(w.try(nil), "data0")
	w.save("data")
	w.expect(w.try(nil), "none")
	w.setPolicy(own("pg_dump", "psql"))
	w.expect(w.try(nil)+w.try(nil), "data1none")
	w.save("data")
	w.expect(w.try(nil), "data2")

	w.Now = w.Now.Add(7 * 24 * time.Hour)
	w.save("data")
	w.expect(w.try(errors.New("no such function"))+w.try(nil), "data3none")
	w.expect(fmt.Sprint(w.findings(), w.catalog.InUse(w.View().Reader)), "[BACKUP_DOES_NOT_RESTORE] [data2]")
	w.save("data")
	w.expect(w.try(nil), "data4")
	w.expect(w.findings(), "[]")
}

func TestATrialWithoutRoomIsANoticeAndARequestedOneRunsForAnyPolicy(t *testing.T) {
	w := newSaving(t)
	w.setPolicy(builtIn)
	w.save("data")
	w.Now = w.Now.Add(time.Minute)
	w.Write(func(tx *fsm.Tx) { backups.NextTrial(tx.Reader, w.Now).GiveUp(tx, errors.New("the disk is full")) })
	w.expect(fmt.Sprintln(w.findings(), w.try(nil)), "[BACKUP_NOT_TRIED] none")
	w.Now = w.Now.Add(time.Hour)
	w.setPolicy(&autoscaling.BackupPolicy{Dump: builtIn.Dump, Restore: builtIn.Restore, Try: new(false)})
	w.expect(fmt.Sprintln(w.findings(), w.try(nil)), "[] none")
	w.MustDo(func(tx *fsm.Tx) error {
		names, err := w.Ops.TryBackup(tx, request("data", ""))
		w.expect(slices.Equal(names, []string{"data"}), "true")
		return err
	})
	w.expect(w.try(nil)+w.try(nil), "data0none")
}

func TestADumpIsTriedOnlyWhereItsNeedFits(t *testing.T) {
	w := newSaving(t)
	w.setPolicy(builtIn)
	w.save("data")
	for _, id := range []string{"h1", "h2"} {
		w.editHost(id, func(h *autoscaling.Host) { h.Capacity.MemoryMiB = 1000 })
	}
	for need, want := range map[int32]string{400: "[h1 h2]", 600: "[h2]"} {
		w.Write(func(tx *fsm.Tx) {
			tx.ChangeGroup(w.Group("db").UID, func(g *autoscaling.Group) bool { g.MemoryReservationMiB = need; return true })
		})
		trial := backups.NextTrial(w.View().Reader, w.Now)
		trial.Backup.Method = autoscaling.BackupDump
		w.expect(trial.Hosts(w.View().Reader, w.Now), want)
	}
}

func TestTheDumpThatHasRestoredStaysAfterTheBucketGetsANewAddress(t *testing.T) {
	w := newSaving(t)
	w.setPolicy(builtIn)
	w.save("data")
	w.try(nil)
	w.setRepository("the bucket's new address")
	w.save("data")
	w.expect(w.try(errors.New("no such function")), "data1")
	w.expect(w.catalog.InUse(w.View().Reader), "[data0]")
}

func TestTheLastCopyOfTheFilesStaysUntilADumpHasRestored(t *testing.T) {
	w := newSaving(t)
	w.save("data")
	w.setPolicy(builtIn)
	w.save("data")
	w.try(errors.New("no such function"))
	w.expect(w.catalog.InUse(w.View().Reader), "[data0]")
	w.save("data")
	w.try(nil)
	w.expect(w.catalog.InUse(w.View().Reader), "[data2]")
}

func TestARestoreWarnsOfAKeptVolumeWhoseBackupsHaveAllFailed(t *testing.T) {
	w := newSaving(t)
	w.keepIn("data", "db", "/data/rows")
	w.save("data")
	w.catalog = w.catalog[:1]
	w.expect(w.nextCluster().restore(plainly, "data"), "in a kept volume that has no backup")
	w.expect(w.restore(plainly, "data"), "the files at /data/rows stay as they are")
}

func TestABackupFromBeforeItsKeptVolumeIsRestoredWithAWarning(t *testing.T) {
	w := newSaving(t)
	w.save("data")
	w.keepIn("data", "db", "/data/rows")
	w.save("data")
	w.expect(w.restore(w.atFirstBackup(), "data"), "[/data=data0 the files at /data/rows stay as they are")
}

func TestARepeatedStopSavesAllVolumesAgain(t *testing.T) {
	w := newSaving(t)
	w.group("app", exclusively(nil), "aa:/a", "bb:/b")
	w.save("aa")
	j, err := w.tryBackup("aa")
	w.expect(err, "<nil>")
	run := backups.Run{Group: j.Group, ID: j.ID}
	for n, want := range []string{"[volume aa volume bb] <nil>", "[] <nil>"} {
		w.MustDo(func(tx *fsm.Tx) error { return run.Saved(tx, w.catalog, w.catalog[n], "") })
		cold, _, err := run.Volumes(w.View().Reader)
		w.expect(fmt.Sprint(cold, err), want)
	}
}
