package upkeep_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
)

// addDatabase creates a group with a service name, without which no shortage stands.
func (d deployment) addDatabase() {
	spec := autoscaling.DefaultGroupSpec()
	spec.ServiceNames = []string{"db"}
	request := control.CreateGroupRequest{Namespace: "default", NewMeta: control.NewMeta{ID: "db"}, Spec: spec}
	d.MustDo(func(tx *fsm.Tx) error {
		_, err := d.Ops.CreateGroup(tx, request)
		return err
	})
}

// recordShortage records that the group's database is full, or with "" that it no longer is.
func (d deployment) recordShortage(message note.Note) {
	low := autoscaling.Condition{Reason: autoscaling.ConnectionsUsedUp, Message: message}
	d.Write(func(tx *fsm.Tx) { reports.RecordConnections(tx, d.Group("web").UID, autoscaling.Condition{}, low) })
}

func TestRollbackNamesTheFullDatabaseAndTheErrorOfTheVersion(t *testing.T) {
	for _, by := range []autoscaling.HealthType{autoscaling.HealthProvider, autoscaling.HealthBalancer} {
		t.Run(string(by), func(t *testing.T) {
			d := newDeployment(t, "desired=3", nil)
			d.edit(func(g *autoscaling.GroupSpec) { g.HealthCheck.Types = []autoscaling.HealthType{by} })
			d.addDatabase()
			d.recordShortage(note.ConnectionsUsedUp(25, "db"))
			d.apply("v2")
			d.check("v2", false)
			d.run("advance 10s")
			d.recordShortage("") // the canary's connections are free again
			d.want("1 ROLLED_BACK: 3×v1, launches v1, not rolled out", "25 connections that db takes", "status 500")
			d.wantAdvice("NOT_ROLLED_OUT", "add a pooler")
			d.wantAdvice("NOT_ROLLED_OUT", "if that is not the cause, apply a corrected manifest")
		})
	}
}
