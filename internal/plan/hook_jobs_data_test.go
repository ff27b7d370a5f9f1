package plan_test

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
	"github.com/asctl/as/internal/volumes/backups"
	"github.com/asctl/as/internal/volumes/moves"
	"github.com/asctl/as/test/tier"
)

// addTerminatingJob gives the group a hook with the default timeouts.
func (w *simulation) addTerminatingJob(group, jobGroup string, job autoscaling.JobSpec) {
	req := control.CreateChildRequest[autoscaling.LifecycleHook]{Parent: groupNamed(group), NewMeta: control.NewMeta{ID: "save"}}
	req.Record = autoscaling.DefaultLifecycleHook()
	req.Record.Transition = autoscaling.TransitionTerminating
	req.Record.Job = &job
	req.Record.JobGroup = jobGroup
	w.do("hook", func(tx *fsm.Tx) error { return errorOf(w.ops.CreateLifecycleHook(tx, req)) })
}

// The world fails if a host is deleted under a container.
func TestARentedHostWaitsForAJobInItsInstance(t *testing.T) {
	w := newHostWorld(t, 1)
	w.play("idle; hosts; web n=1; 5m")
	w.addTerminatingJob("web", "", autoscaling.JobSpec{Command: []string{"20m"}, InInstance: true})
	w.play("delete hosts force; 25m; ? hosts [1]; 10m; ? job SUCCEEDED, machines []")
}

func TestAMoveLetsATerminatingJobUseItsVolume(t *testing.T) {
	tier.Long(t)
	for _, jobGroup := range []string{"", "tools"} {
		w := newVolumeWorld(t, 1, 6, map[string]int{})
		w.play("default/db mount=data share=data; 1m; default/tools n=0 mount=data share=data; ? starts [db@h0]")
		w.addTerminatingJob("db", jobGroup, autoscaling.JobSpec{Command: []string{"save"}, Timeout: time.Minute})
		w.do("move", func(tx *fsm.Tx) error {
			return errorOf(w.ops.MoveVolume(tx, control.VolumeRequest{Namespace: "default", Volume: "data", Host: "h3"}))
		})
		move := func() *moves.Move { return moves.All(w.view().Reader)[0] }
		w.do("check", func(tx *fsm.Tx) error {
			move().Advance(tx, moves.Checked(moves.Content{Volumes: []string{"data"}}))
			return nil
		})
		w.play("40s; ? IN_SERVICE on h0, db serves 0")
		if move().Due(w.view().Reader, w.now) != nil {
			t.Error("the move goes on while the job runs")
		}
		w.play("2m; ? db serves 0")
		w.do("copy", func(tx *fsm.Tx) error { move().Advance(tx, nil); return nil })
		if phase := move().Phase; phase != autoscaling.MoveCopying {
			t.Errorf("the move is %s: %s", phase, w.describe())
		}
	}
}

// stopForBackup starts a backup, which stops the group unless it sees another job.
func (w *jobWorld) stopForBackup(tx *fsm.Tx) error {
	j := lifecycle.StartBackup(tx, w.group(), autoscaling.Job{
		Spec:   autoscaling.JobSpec{Command: []string{"backup"}, Timeout: time.Hour, InInstance: true},
		Backup: &autoscaling.BackupRun{},
	})
	run := backups.Run{Group: j.Group, ID: j.ID}
	if run.HasOtherJob(tx.Reader) {
		return autoscaling.Errorf(autoscaling.InUse, "another job")
	}
	return run.Stop(tx)
}

func TestHookJobsOfAGroupWithData(t *testing.T) {
	tier.Long(t)
	playAll(t, 6, withJobGroup+"create exclusive; 1m", map[string]string{
		"a deploy during a backup": "hook a inside; back-up; 1m; deploy; 5m; ? serving [v2], hooks [a:DEPLOY]",
		"a backup during a launch": "desired 0; 1m; hook up twin; quota 1; desired 1; 30s; back-up; ! another job",
	})
	playAll(t, 6, "unanswered; last 1m; volume; deploy; create exclusive empty; hook up1 inside; hook up2 inside", map[string]string{
		"a reboot between two jobs": "desired 1; 3s; for-reboot; 30s; complete CONTINUE; ? ready=false; 3m; ? ready=true",
	})
}
