package server

import (
	"slices"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/fsm"
)

func TestTheStoreLearnsOfAlarmsThatReadAnotherGroup(t *testing.T) {
	w := controltest.New()
	for _, id := range []string{"db", "web"} {
		w.MustDo(func(tx *fsm.Tx) error {
			spec := autoscaling.DefaultGroupSpec()
			g, err := w.Ops.CreateGroup(tx, control.CreateGroupRequest{Namespace: "default", NewMeta: control.NewMeta{ID: id}, Spec: spec})
			if err == nil {
				metric := autoscaling.Metric{Formula: "a", Inputs: []autoscaling.MetricInput{{ID: "a", Group: "db", Source: "push", Name: "m"}}}
				tx.PutAlarmTask(&autoscaling.AlarmTask{Meta: autoscaling.Meta{ID: "of-" + id}, Group: g.UID, Metric: metric})
			}
			return err
		})
	}
	var index alarmIndex
	for group, want := range map[string][]string{"db": {"of-web", "of-db"}, "web": {"of-web"}} {
		var got []string
		for alarm := range index.reading(w.View().Reader, w.Group(group).UID) {
			got = append(got, alarm.ID)
		}
		if !slices.Equal(got, want) {
			t.Errorf("group %s is read by %v, want %v", group, got, want)
		}
	}
}
