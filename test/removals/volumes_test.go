package removals

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/moves"
	"github.com/asctl/as/internal/fsm"
)

const afterIdleAnswer = "The keeper's wait for an idle instance is not played: a busy one has taken its task just after an idle answer."

func mountData(t *autoscaling.Template) { t.ProviderConfig = []byte(`{"volumes":["data:/data"]}`) }

func exclusively(g *autoscaling.GroupSpec) {
	g.Exclusive = true
	g.Max = 1
	g.Maintenance = autoscaling.DefaultGroupSpec().Maintenance
}

var backupByStop = cause{
	name:     "backup by stop",
	remark:   afterIdleAnswer,
	template: mountData,
	edits: []edit{exclusively, func(g *autoscaling.GroupSpec) {
		g.Backup = &autoscaling.BackupPolicy{Method: autoscaling.BackupStop}
	}},
	before: oneHost,
	prepare: func(w *world) {
		w.Write(func(tx *fsm.Tx) {
			backups.SetRepository(tx, "bucket")
			backups.RecordListing(tx, nil, nil)
		})
	},
	begin: func(w *world) {
		w.say("> a user asks for a backup, and again each minute until it is accepted")
		w.eachTick = func() { requestBackup(w) }
	},
}

func requestBackup(w *world) {
	run := backups.Run{Group: w.held.Group}
	err := w.Do(func(tx *fsm.Tx) error {
		volume := control.VolumeRequest{Namespace: "default", Volume: "data"}
		j, err := w.Ops.BackUpVolume(tx, control.BackUpVolumeRequest{VolumeRequest: volume})
		if err != nil {
			return err
		}
		run.ID = j.ID
		return run.Begin(tx)
	})
	if err != nil {
		w.track("backup", "refused: "+err.Error())
		return
	}
	w.act("the backup stops the group", run.Stop)
	w.eachTick = func() { readStopped(w, run) }
}

// readStopped ends the backup once the group has stopped, unless its job has ended before.
func readStopped(w *world, run backups.Run) {
	if run.IsStopped(w.View().Reader) {
		w.act("the backup has read the volume", func(tx *fsm.Tx) error { return run.Resume(tx, nil) })
		w.Write(func(tx *fsm.Tx) { run.End(tx, nil) })
	}
	j := w.View().Instance(run.Group, run.ID)
	w.track("backup", join(string(j.JobState()), j.Job.Reason.String()))
}

var volumeMove = cause{
	name:     "volume move",
	remark:   afterIdleAnswer + "\n# Only that wait holds a single-use group that shares the volume, so it has no story.",
	template: mountData,
	edits:    []edit{exclusively},
	before:   oneHost,
	prepare:  twoHosts,
	begin: func(w *world) {
		w.say("> a user asks to move the volume, and again each minute until it is accepted")
		w.eachTick = func() { requestMove(w) }
	},
}

func requestMove(w *world) {
	err := w.Do(call(w.Ops.MoveVolume, control.VolumeRequest{Namespace: "default", Volume: "data", Host: "h2"}))
	if err != nil {
		w.track("move", "refused: "+err.Error())
		return
	}
	id := moves.Of(w.View().Reader, "sim", "data").ID()
	w.eachTick = func() { advanceMove(w, id) }
	w.watch = func() {
		a := w.View().Activity(id)
		w.track("move", join(string(a.Status), a.Message.String()))
	}
}

// advanceMove reports that the hosts have done their part of the present phase.
func advanceMove(w *world, id autoscaling.ActivityID) {
	m := moves.Find(w.View().Reader, id)
	if m == nil {
		return
	}
	results := map[autoscaling.MovePhase]moves.Report{
		autoscaling.MoveChecking:  moves.Checked(moves.Content{Volumes: []string{"data"}, SizeBytes: 8 << 20}),
		autoscaling.MoveCopying:   moves.Copied,
		autoscaling.MoveSwitching: moves.Switched(true),
	}
	w.Write(func(tx *fsm.Tx) { m.Advance(tx, results[m.Phase]) })
}
