package upkeep_test

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/assess/replace"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
)

// startJob requests a job in an instance, and binds it as the leader does if one takes it.
func (d deployment) startJob() (id autoscaling.InstanceID) {
	d.MustDo(func(tx *fsm.Tx) error {
		spec := autoscaling.JobSpec{Command: []string{"report"}, InInstance: true}
		j, err := d.Ops.RunJob(tx, control.RunJobRequest{Group: webGroup, Spec: spec})
		if err != nil {
			return err
		}
		id = j.ID
		if i := replace.InstanceForJob(tx.Reader, j, tx.Now()); i != nil {
			lifecycle.BindJob(tx, j.Group, j.ID, i, "command")
			reports.RecordMachineRunning(tx, reports.Machine{Group: j.Group, Instance: j.ID})
		}
		return nil
	})
	return id
}

func (d deployment) endJob(id autoscaling.InstanceID) {
	d.Write(func(tx *fsm.Tx) { lifecycle.ExitJob(tx, d.Group("web").UID, id, 0, "") })
}

func TestJobsKeepTheirInstanceUntilTheLastHasEnded(t *testing.T) {
	for name, remove := range map[string]func(deployment){
		"a deploy":   func(d deployment) { d.apply("v2") },
		"a scale-in": func(d deployment) { d.run("set-desired web 0") },
		"its age": func(d deployment) {
			d.edit(func(g *autoscaling.GroupSpec) { g.MaxInstanceLifetime = 10 * time.Minute })
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := newWorkers(t, 1, 1)
			first, second := d.startJob(), d.startJob()
			remove(d)
			for _, job := range []autoscaling.InstanceID{first, second} {
				d.run("drive; advance 5m; drive; advance 5m; drive; advance 5m")
				d.wantState(autoscaling.InService, "i1")
				d.endJob(job)
			}
			d.run("drive; advance 5m; drive; advance 5m")
			d.wantState(autoscaling.Terminated, "i1")
		})
	}
}

func TestWorkerDoesNotEndTheProtectionOfAJob(t *testing.T) {
	d := newWorkers(t, 1, 1)
	job := d.startJob()
	d.wantReason(d.protectSelf("i1", time.Minute), "")
	d.run("advance 2m; set-desired web 0")
	d.wantState(autoscaling.InService, "i1")
	d.wantReason(d.protectSelf("i1", time.Hour), "")
	d.endJob(job)
	d.run("advance 2m")
	d.wantState(autoscaling.InService, "i1")
}

func TestJobDoesNotStartInAnInstanceThatIsBeingReplaced(t *testing.T) {
	d := newWorkers(t, 1, 1)
	d.run(slowStart + "; advance 1m")
	d.wantReason(d.refresh(true, true), "")
	d.run("drive")
	id := d.startJob()
	if j := d.View().Instance(d.Group("web").UID, id); j == nil || j.Job.Instance != "" {
		t.Errorf("the job is %+v", j)
	}
}

func TestJobIsNoObstacleToABackupThatWaitsForIt(t *testing.T) {
	d := newWorkers(t, 1, 1)
	d.startJob()
	if _, why := admission.ObstacleToRestart(d.View().Reader, d.Group("web")); why != "" {
		t.Errorf("the backup would fail, since %s", why)
	}
	if !(backups.Run{Group: d.Group("web").UID}).HasOtherJob(d.View().Reader) {
		t.Error("the backup would not wait")
	}
}
