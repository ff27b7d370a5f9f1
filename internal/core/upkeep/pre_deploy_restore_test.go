package upkeep_test

import (
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/versions"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

func TestATaskOfAnOlderStateRunsAtTheNextRefresh(t *testing.T) {
	for _, eachChange := range []bool{true, false} {
		w := controltest.New()
		w.MustDo(func(tx *fsm.Tx) error {
			_, _, err := w.Ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
				Namespace: "default", NewMeta: control.NewMeta{ID: "task"}, Template: autoscaling.Template{Provider: "sim"},
			})
			return err
		})
		w.MustDo(func(tx *fsm.Tx) error {
			spec := autoscaling.DefaultGroupSpec()
			spec.Configuration.ID = "task"
			_, err := w.Ops.CreateGroup(tx, control.CreateGroupRequest{Namespace: "default", NewMeta: control.NewMeta{ID: "task"}, Spec: spec})
			return err
		})
		g := *w.Group("task")
		g.Rollout = &autoscaling.Rollout{OnChange: true, PreDeploy: &autoscaling.JobSpec{OwnCommand: true, EachChange: eachChange}}
		lifecycle.PassPreDeploy(&g, assess.ConfigurationOf(w.View().Reader, &g).Digest)
		w.Write(func(tx *fsm.Tx) { tx.PutGroup(&g) })

		older := upkeep.Recovered(w.View(), w.Now, w.IDs())
		if got := older.Group(g.UID); got.PreDeploys.Stale != eachChange || versions.PendingPreDeploy(older.Reader, got) != nil {
			t.Fatalf("each_change %t: after the recovery: %+v", eachChange, got.PreDeploys)
		}
		older.Draft(w.Now, w.IDs()).Do(func(tx *fsm.Tx) {
			_, err := w.Ops.RefreshGroup(tx, control.RefreshGroupRequest{Name: control.GroupName{Namespace: "default", ID: "task"}})
			got := tx.Group(g.UID)
			if runs := versions.PendingPreDeploy(tx.Reader, got) != nil; runs != eachChange || got.PreDeploys.Stale {
				t.Errorf("each_change %t: after the refresh: %+v, %v", eachChange, got.PreDeploys, err)
			}
		})
	}
}
