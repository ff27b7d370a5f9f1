package control_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/fsm"
)

func TestSettingsOfQueueAndAffinityNeedABuiltInPoolInModeHTTP(t *testing.T) {
	type ref = autoscaling.BalancerRef
	type pool = assess.PoolStatus
	for _, c := range []struct {
		ref  ref
		pool pool
		want string
	}{
		{ref{}, pool{}, "<nil>"},
		{ref{Concurrency: 8, QueueTimeout: time.Hour}, pool{}, "<nil>"},
		{ref{Concurrency: 8}, pool{CannotHold: true}, "concurrency: needs a balancer of type builtin"},
		{ref{Concurrency: 8, SlowStart: time.Second}, pool{TCP: true}, "concurrency: needs a pool in mode http"},
		{ref{QueueTimeout: time.Second}, pool{TCP: true}, "queue_timeout: needs a pool in mode http"},
		{ref{QueueTimeout: -time.Second}, pool{}, "queue_timeout: must be between"},
		{ref{Concurrency: -3}, pool{}, "concurrency: must be auto, unlimited or"},
		{ref{Affinity: autoscaling.AffinityInstance}, pool{}, "<nil>"},
		{ref{Affinity: autoscaling.AffinityNone}, pool{CannotHold: true}, "<nil>"},
		{ref{Affinity: autoscaling.AffinityNone}, pool{TCP: true}, "<nil>"},
		{ref{Affinity: autoscaling.AffinityVersion}, pool{CannotHold: true}, "affinity: needs a balancer of type builtin"},
		{ref{Affinity: autoscaling.AffinityInstance}, pool{TCP: true}, "affinity: needs a pool in mode http"},
		{ref{HealthTimeout: 3 * time.Second}, pool{}, "<nil>"},
		{ref{HealthTimeout: 3 * time.Second}, pool{CannotHold: true}, "health_timeout: needs a balancer of type builtin"},
		{ref{RequestHeaders: true}, pool{}, "<nil>"},
		{ref{RequestHeaders: true}, pool{CannotHold: true}, "request_headers: needs a balancer of type builtin"},
		{ref{RequestHeaders: true}, pool{TCP: true}, "request_headers: needs a pool in mode http"},
		{ref{Affinity: "CLIENT"}, pool{}, "affinity: must be version, instance or none"},
	} {
		s := story.Run()
		s.Platform.Pools["edge/web"] = c.pool
		s.ExecAll("group web min=0 max=1")
		c.ref.Provider = "edge"
		c.ref.Pool = "web"
		c.ref.Port = 80
		err := s.Do(func(tx *fsm.Tx) error {
			name := control.GroupName{Namespace: "default", ID: "web"}
			_, err := s.Ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, name, func(g *autoscaling.GroupSpec) {
				g.Balancers = []ref{c.ref}
			}))
			return err
		})
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
