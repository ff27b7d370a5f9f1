package moves_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/inspect"
	"github.com/asctl/as/internal/core/moves"
	"github.com/asctl/as/internal/fsm"
)

func (w *world) keep(name, host string, mount autoscaling.VolumeMount, edit func(*autoscaling.VolumeHome)) {
	home := &autoscaling.VolumeHome{Provider: "sim", Name: name, Host: host, Store: "store-" + host, Kept: true, Mount: mount}
	edit(home)
	w.Write(func(tx *fsm.Tx) { tx.PutVolumeHome(home) })
}

func pathOfDB(path string) autoscaling.VolumeMount {
	return autoscaling.VolumeMount{Namespace: "default", Group: "db", Path: path}
}

func (w *world) tryBackup(volume string) (j *autoscaling.Instance, err error) {
	err = w.Do(func(tx *fsm.Tx) (err error) {
		j, err = w.Ops.BackUpVolume(tx, control.BackUpVolumeRequest{VolumeRequest: request(volume, "")})
		return err
	})
	return j, err
}

// restoredPaths returns where the writers get the volumes of all restores.
func (w *world) restoredPaths() (paths []string) {
	for _, m := range moves.All(w.View().Reader) {
		for _, source := range m.Sources {
			paths = append(paths, source.Path)
		}
	}
	return paths
}

func TestAVolumeIsSavedAndRestoredWithTheKeptOnesInIt(t *testing.T) {
	w := newWorld(t)
	w.keep("aa", "h1", pathOfDB("/data/rows"), func(home *autoscaling.VolumeHome) { home.Below = "data" })
	j, _ := w.tryBackup("data")
	w.expect(j.Job.Spec.Command, "[backup data aa]")
	w.expect(w.tryRestore("data", "", "volume=data group=db", "volume=aa group=db path=/data/rows"), "<nil>")
	w.expect(w.restoredPaths(), "[/data /data/rows]")
}

func TestAKeptVolumeInASharedOneComesBackToAGroupThatScales(t *testing.T) {
	w := newWorld(t)
	w.group("web", sharing("cc"), "cc:/app")
	w.expect(w.tryRestore("", "", "volume=cc group=web", "volume=old group=web path=/app/uploads"), "<nil>")
	w.expect(w.restoredPaths(), "/app/uploads")
}

func TestAVolumeThatItsGroupHasLeftDoesNotHideTheLossOfItsSuccessor(t *testing.T) {
	w := newWorld(t)
	w.keep("aa", "h1", pathOfDB("/rows"), func(home *autoscaling.VolumeHome) { home.Left = true })
	w.keep("lost", "gone", pathOfDB("/rows"), func(*autoscaling.VolumeHome) {})
	w.expect(w.tryRestore("", "", "volume=lost group=db path=/rows"), "<nil>")
	w.expect(w.restoredPaths(), "[/rows]")
}

func TestTheDumpOfAnEarlierImagesPathIsNotMissing(t *testing.T) {
	w := newWorld(t)
	w.editGroup(func(g *autoscaling.Group) { g.Backup = &autoscaling.BackupPolicy{Restore: []string{"load"}} })
	w.expect(w.tryRestore("", "", "volume=a group=db path=/17 method=dump", "volume=b group=db path=/18 method=dump"), "<nil>")
	w.expect(w.restoredPaths(), "[/18]")
}

func TestNamingAnotherNamespacesVolumeGivesNoWayToReadIt(t *testing.T) {
	idle := func(s *autoscaling.GroupSpec) {
		exclusively(&autoscaling.BackupPolicy{Restore: []string{"load"}})(s)
		s.Desired = 0
	}
	for _, mount := range []string{"bb:/b", "bb:/b:ro"} {
		w := newWorld(t)
		w.group("app", idle, "aa:/a", mount)
		w.keep("bb", "h1", autoscaling.VolumeMount{Namespace: "other", Group: "db", Path: "/b"}, func(*autoscaling.VolumeHome) {})
		_, err := w.tryBackup("bb")
		w.expect(err, "no group of namespace default mounts")
		w.expect(w.tryRestore("aa", "h1", "volume=aa method=dump"), "<nil>")
		_, err = inspect.RestoredVolumes(w.View().Reader, w.move(), func(string, string, []byte) (string, error) { return "", nil }, w.Now)
		w.expect(err, "volume bb on host h1 belongs to")
	}
}

func TestARestoreThatCannotPutTheOldDataBackCanBeCancelled(t *testing.T) {
	w := newWorld(t)
	w.expect(w.tryRestore("data", "", "volume=data"), "<nil>")
	for _, r := range []moves.Report{moves.Checked(moves.Content{Volumes: []string{"data"}}), nil, moves.Failed("damaged", true)} {
		w.Drive()
		w.report(r)
	}
	w.expect(moves.Of(w.View().Reader, "sim", "data"+w.move().BackupSuffix()) != nil, "true")
	w.expect(w.cancel(), "putting the old data back")
	for range 3 {
		w.report(moves.Failed("the old data was removed", true))
	}
	w.expect(w.cancel(), "<nil>")
	w.expect(w.outcome("db"), "CANCELLED")
}

func TestAReleaseEndsOnceTheGroupServesWithTheVolume(t *testing.T) {
	w := newWorld(t)
	key := backups.NameKey("default", "data")
	w.Write(func(tx *fsm.Tx) {
		tx.ChangeBackupRecord(key, func(b *autoscaling.BackupRecord) { b.Released = true })
		backups.ScheduleDue(tx.Reader, w.Now)(tx)
	})
	w.expect(w.View().BackupRecord(key).Released, "false")
}

func TestAGroupThatCouldNotStartAgainIsNotStoppedForABackup(t *testing.T) {
	for want, spoil := range map[string]func(*world){
		"could not start": func(w *world) {
			w.Gone(w.instances("db")[0]) // one that runs would keep its part of the quota
			quotas := []autoscaling.Quota{{Name: autoscaling.QuotaInstances}}
			w.Write(func(tx *fsm.Tx) {
				tx.PutNamespace(&autoscaling.Namespace{Meta: autoscaling.Meta{ID: "default"}, Quotas: quotas})
			})
		},
		"paused": func(w *world) { w.editGroup(func(g *autoscaling.Group) { g.State = autoscaling.GroupPaused }) },
	} {
		w := newWorld(t)
		spoil(w)
		_, err := w.tryBackup("data")
		w.expect(err, want)
	}
}

func TestAKeptVolumeComesBackWithTheOuterOneAfterItsGroupWasRenamed(t *testing.T) {
	saved := []string{
		"volume=cc group=former", "volume=rows group=former path=/c/rows", "volume=cache group=former path=/cache",
		"volume=logs group=stranger path=/c/logs",
	}
	for _, test := range []struct {
		volume string
		shared []string
		want   string
	}{
		{"", nil, "[/c /c/rows]"},
		{"cc", nil, "[/c /c/rows]"},
		{"", []string{"cc"}, "[/c]"},
	} {
		w := newWorld(t)
		w.group("app", exclusively(nil, test.shared...), "cc:/c")
		w.expect(w.tryRestore(test.volume, "", saved...), "<nil>")
		w.expect(w.restoredPaths(), test.want)
	}
	w := newWorld(t)
	w.group("app", exclusively(nil), "cc:/c")
	w.keep("rows", "gone", autoscaling.VolumeMount{Namespace: "default", Group: "app", Path: "/c/rows"},
		func(home *autoscaling.VolumeHome) { home.Below = "cc" })
	w.expect(w.tryRestore("", "", saved...), "<nil>")
	w.expect(w.move().HasHome("rows"), "true")
}

func TestTheActivityOfARestoreNamesTheOtherSharers(t *testing.T) {
	w := newWorld(t)
	w.group("web", sharing("cc"), "cc:/app")
	w.group("celery", sharing("cc"), "cc:/app")
	w.expect(w.tryRestore("", "", "volume=cc group=web"), "<nil>")
	r := w.View().Reader
	w.expect(moves.OtherGroups(r, r.Activity(moves.All(r)[0].ID())), "[namespaces/default/groups/web]")
}
