package scheduler

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

func (c *taskCloud) List(ctx context.Context, host, cluster string) (providers.Listing, error) {
	l, err := c.Cloud.List(ctx, host, cluster)
	l.Machines = slices.Clone(l.Machines)
	for n := range l.Machines {
		c.addHealthCheck(&l.Machines[n])
	}
	return l, err
}

func (c *taskCloud) addHealthCheck(m *providers.Machine) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.isSick != nil && c.isSick(autoscaling.InstanceID(m.Instance)) {
		m.Check = providers.CheckFailing
	}
}

// failHealthChecks has the platform's own check fail for the instances that isSick selects.
func (w *taskGroup) failHealthChecks(isSick func(autoscaling.InstanceID) bool) {
	w.taskCloud.mu.Lock()
	defer w.taskCloud.mu.Unlock()
	w.isSick = isSick
}

func (w *taskGroup) isFirst(id autoscaling.InstanceID) bool { return id == w.first[0].ID }

func withoutGrace(s *autoscaling.GroupSpec) { s.HealthCheck.GracePeriod = 0 }

func TestUnhealthyInstanceFinishesOnlyWhileItAnswersBusy(t *testing.T) {
	for then, cut := range map[string]int{"": 0, "crash": 1, "hang": 1} {
		withTaskGroup(t, 1, withoutGrace, func(_ *testing.T, w *taskGroup) {
			w.give("task", w.first...)
			w.failHealthChecks(w.isFirst)
			w.after(5*time.Minute, 1, 1, 0)
			w.otherNodeLeads()
			w.after(5*time.Minute, 1, 1, 0)
			w.give(then, w.first...)
			w.after(time.Minute, 1, 0, cut)
		})
	}
}

func TestUnhealthyInstanceIsKilledAtMaxBusyTime(t *testing.T) {
	withTaskGroup(t, 1, withoutGrace, func(_ *testing.T, w *taskGroup) {
		w.give("task", w.first...)
		w.failHealthChecks(w.isFirst)
		w.after(19*time.Minute, 1, 1, 0)
		w.after(5*time.Minute, 1, 0, 1)
	})
}

func TestUnhealthyInstanceThatTakesNoSignalIsStopped(t *testing.T) {
	withTaskGroup(t, 1, withoutGrace, func(_ *testing.T, w *taskGroup) {
		w.give("hang", w.first...)
		w.refusesSignals.Store(true)
		w.failHealthChecks(w.isFirst)
		w.after(8*time.Minute, 1, 0, 1)
	})
}

func TestUnhealthyInstanceDoesNotFinishIfItIsExclusiveOrReported(t *testing.T) {
	exclusive := func(s *autoscaling.GroupSpec) {
		withoutGrace(s)
		s.Exclusive = true
	}
	withTaskGroup(t, 1, exclusive, func(_ *testing.T, w *taskGroup) {
		w.give("task", w.first...)
		w.failHealthChecks(w.isFirst)
		w.after(5*time.Minute, 1, 0, 1)
	})
	withTaskGroup(t, 1, withoutGrace, func(_ *testing.T, w *taskGroup) {
		w.give("task", w.first...)
		w.must(func(tx *fsm.Tx) error {
			_, err := w.ops.SetInstanceHealth(tx, control.SetInstanceHealthRequest{
				Group: taskGroupName, Instance: string(w.first[0].ID), Health: autoscaling.HealthUnhealthy,
			})
			return err
		})
		w.after(5*time.Minute, 1, 0, 1)
	})
}

func TestCanaryThatNeverPassesItsHealthCheckFinishesAfterTheRollback(t *testing.T) {
	withTaskGroup(t, 1, nil, func(t *testing.T, w *taskGroup) {
		w.failHealthChecks(func(id autoscaling.InstanceID) bool { return !w.isFirst(id) })
		w.deploy("v2")
		w.after(time.Minute, 1, 0, 0)
		for _, i := range w.instances(w.uid) {
			if i.Canary {
				w.give("task", i)
			}
		}
		w.after(15*time.Minute, 1, 1, 0)
		w.wantRefresh(autoscaling.RefreshRolledBack)
		w.failChecks.Store(true)
		w.after(time.Minute, 1, 0, 1)
	})
}
