package plan_test

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/moves"
	"github.com/asctl/as/internal/fsm"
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
		w := newVolumeWorld(t, 1, map[string]int{})
		w.play("default/db mount=data share=data; 1m; default/tools n=0 mount=data share=data; ? starts [db@h0]")
		w.addTerminatingJob("db", jobGroup, autoscaling.JobSpec{Command: []string{"save"}, Timeout: time.Minute})
		w.do("move", func(tx *fsm.Tx) error { return beginMove(tx, w.ops) })
		move := func() *moves.Move { return moves.All(w.view().Reader)[0] }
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

func TestAMoveOutlastsAJobThatHangs(t *testing.T) {
	tier.Long(t)
	w := newVolumeWorld(t, 1, map[string]int{})
	w.play("default/db mount=data share=data; 1m")
	w.addTerminatingJob("db", "", autoscaling.JobSpec{Command: []string{"save"}, Timeout: 2 * time.Hour})
	w.do("move", func(tx *fsm.Tx) error { return beginMove(tx, w.ops) })
	w.play("1m")
	if moves.All(w.view().Reader)[0].Due(w.view().Reader, w.now.Add(time.Hour)) != nil {
		t.Error("the move gives up before the job's timeout")
	}
}

// beginMove takes a move of the volume to the phase in which its instances stop.
func beginMove(tx *fsm.Tx, o control.Operations) error {
	if _, err := o.MoveVolume(tx, control.VolumeRequest{Namespace: "default", Volume: "data", Host: "h3"}); err != nil {
		return err
	}
	moves.All(tx.Reader)[0].Advance(tx, moves.Checked(moves.Content{Volumes: []string{"data"}}))
	return nil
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
	playAll(t, withJobGroup+"create exclusive; 1m", map[string]string{
		"a deploy during a backup": "hook a inside; back-up; 1m; deploy; 5m; ? serving [v2], hooks [a:BACKUP a:DEPLOY]",
		"a backup during a launch": "desired 0; 1m; hook up twin; quota 1; desired 1; 30s; back-up; ! another job",
	})
	playAll(t, "unanswered; last 1m; volume; deploy; create exclusive empty; hook up1 inside; hook up2 inside", map[string]string{
		"a reboot between two jobs": "desired 1; 3s; for-reboot; 30s; complete CONTINUE; ? ready=false; 3m; ? ready=true",
	})
}

func TestAMoveEndsAnInspection(t *testing.T) {
	playAll(t, "unanswered; volume; deploy; create exclusive; 1m; hook look plain UNHEALTHY", map[string]string{
		"of a sick instance": "sick; 30s; ? waits 1.; move; 20s; ? machines 0",
	})
}

func TestJobsAroundTheStopForABackup(t *testing.T) {
	tier.Long(t)
	const restarted = "hooks [a:BACKUP up:BACKUP], serving [v1], records 1"
	playAll(t, withJobGroup+"create exclusive; 1m; last 1m; hook up inside; hook a inside", map[string]string{
		"only those in the instance": `hook b twin; hook c inside OTHER; hook up2 twin; hook up3 plain; hook z plain;
			back-up; 2m; end-backup; 30s; ? pool 0; 2m; ? ` + restarted,
		"failures keep the machine": "exit 1; back-up; 2m; end-backup; 2m; ? failures [job, " + restarted,
		"the backup ends in a job":  "back-up; 30s; end-backup; 3m; ? " + restarted,
		"the backup ends before":    "back-up; end-backup; 3m; ? 0 hooks, serving [v1]",
		"a removal in a job":        "back-up; 30s; desired 0; 15s; ? machines 1; 2m; ? hooks [a:BACKUP], failures [twin, machines 0",
		"a removal in the stop":     "back-up; 2m; desired 0; 1m; ? hooks [a:BACKUP], failures [twin, machines 0",
		"the start fails":           "back-up; 2m; fail-start; 1m; ? hooks [a:BACKUP, failures [twin",
		"a removal afterwards":      "unhook up; back-up; 2m; end-backup; 2m; desired 0; 2m; ? hooks [a:BACKUP a:SCALE_IN]",
		"a missed job is told":      "back-up; 2m; hook c inside; desired 0; 1m; ? failures [the machine, machines 0",
		"a job ends the program":    "back-up; 30s; crash; 2m; end-backup; 2m; ? " + restarted,
	})
}
