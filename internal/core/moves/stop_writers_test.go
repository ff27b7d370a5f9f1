package moves_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
)

// runTask starts a job of a group that runs only during deploys, and writes the volume.
func (w *saving) runTask(volume string) {
	w.group("task", idle(volume), volume+":/task")
	w.MustDo(func(tx *fsm.Tx) error {
		name := control.GroupName{Namespace: "default", ID: "task"}
		_, err := w.Ops.RunJob(tx, control.RunJobRequest{Group: name, Spec: autoscaling.JobSpec{Command: []string{"migrate"}}})
		task := *tx.GroupByID("default", "task")
		task.Rollout = &autoscaling.Rollout{PreDeploy: &autoscaling.JobSpec{OwnCommand: true}}
		tx.PutGroup(&task)
		return err
	})
}

func TestAStopCountsOnlyIfNobodyElseHasWrittenItsVolumes(t *testing.T) {
	for name, test := range map[string]struct {
		meanwhile func(*saving)
		want      string
	}{
		"a task in the outer volume": {func(w *saving) { w.runTask("aa") }, "may have written"},
		"a task in a live copy":      {func(w *saving) { w.runTask("live") }, "<nil>"},
		"a new writer":               {func(w *saving) { w.group("new", sharing("aa"), "aa:/a") }, "another writer"},
		"a new reader":               {func(w *saving) { w.group("new", sharing("aa"), "aa:/a:ro") }, "<nil>"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newSaving(t)
			w.group("app", exclusively(nil, "aa", "live"), "aa:/a", "live:/live")
			w.group("web", sharing("live"), "live:/live")
			w.keepIn("aa", "app", "/a/rows")
			w.list()
			saved := []backups.Volume{w.volume("rows"), w.volume("live")}
			test.meanwhile(w)
			app := w.instances("app")[0]
			w.expect(w.Do(func(tx *fsm.Tx) error {
				run := backups.Run{Group: app.Group, ID: backups.Start(tx, saved, "", false).ID}
				w.expect(run.Stop(tx), "<nil>")
				reports.RecordMachineParked(tx, reports.Machine{Group: app.Group, Instance: app.ID})
				return run.Resume(tx, saved[:1])
			}), test.want)
		})
	}
}

func TestTheVolumeOfAnIdleDatabaseIsALiveCopyBesideAnotherWriter(t *testing.T) {
	w := newSaving(t)
	w.group("app", func(s *autoscaling.GroupSpec) {
		idle("aa")(s)
		s.Backup = builtIn
	}, "aa:/a")
	w.group("web", sharing("aa"), "aa:/a")
	w.expect(w.volume("aa").MethodNow(w.View().Reader), "files")
}
