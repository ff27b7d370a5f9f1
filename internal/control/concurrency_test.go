package control_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/control"
	"github.com/asctl/as/internal/control/controltest"
	"github.com/asctl/as/internal/control/controltest/story"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/lifecycle"
)

func TestSettingsOfQueueAndAffinityNeedLevel4AndABuiltInPoolInModeHTTP(t *testing.T) {
	type ref = autoscaling.BalancerRef
	type pool = lifecycle.PoolStatus
	for _, c := range []struct {
		level int32
		ref   ref
		pool  pool
		want  string
	}{
		{3, ref{}, pool{}, "<nil>"},
		{4, ref{Concurrency: 8, QueueTimeout: time.Hour}, pool{}, "<nil>"},
		{3, ref{Concurrency: autoscaling.ConcurrencyAuto}, pool{}, "concurrency needs state level 4"},
		{3, ref{QueueTimeout: time.Second, SlowStart: time.Second}, pool{}, "queue_timeout needs state level 4"},
		{4, ref{Concurrency: 8}, pool{CannotHold: true}, "concurrency: needs a balancer of type builtin"},
		{4, ref{Concurrency: 8, SlowStart: time.Second}, pool{TCP: true}, "concurrency: needs a pool in mode http"},
		{4, ref{QueueTimeout: time.Second}, pool{TCP: true}, "queue_timeout: needs a pool in mode http"},
		{4, ref{QueueTimeout: -time.Second}, pool{}, "queue_timeout: must be between"},
		{4, ref{Concurrency: -3}, pool{}, "concurrency: must be auto, unlimited or"},
		{4, ref{Affinity: autoscaling.AffinityInstance}, pool{}, "<nil>"},
		{3, ref{Affinity: autoscaling.AffinityNone}, pool{}, "affinity needs state level 4"},
		{4, ref{Affinity: autoscaling.AffinityNone}, pool{CannotHold: true}, "<nil>"},
		{4, ref{Affinity: autoscaling.AffinityNone}, pool{TCP: true}, "<nil>"},
		{4, ref{Affinity: autoscaling.AffinityVersion}, pool{CannotHold: true}, "affinity: needs a balancer of type builtin"},
		{4, ref{Affinity: autoscaling.AffinityInstance}, pool{TCP: true}, "affinity: needs a pool in mode http"},
		{6, ref{HealthTimeout: 3 * time.Second}, pool{}, "<nil>"},
		{5, ref{HealthTimeout: 3 * time.Second}, pool{}, "health_timeout needs state level 6"},
		{6, ref{HealthTimeout: 3 * time.Second}, pool{CannotHold: true}, "health_timeout: needs a balancer of type builtin"},
		{5, ref{RequestHeaders: true}, pool{}, "<nil>"},
		{4, ref{RequestHeaders: true, Concurrency: 8}, pool{}, "request_headers needs state level 5"},
		{5, ref{RequestHeaders: true}, pool{CannotHold: true}, "request_headers: needs a balancer of type builtin"},
		{5, ref{RequestHeaders: true}, pool{TCP: true}, "request_headers: needs a pool in mode http"},
		{4, ref{Affinity: "CLIENT"}, pool{}, "affinity: must be version, instance or none"},
	} {
		s := story.Run()
		s.World = controltest.NewAtLevel(c.level)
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

func TestMetricsOfTheQueueNeedLevel4(t *testing.T) {
	for _, name := range []string{autoscaling.MetricQueued, autoscaling.MetricCompleted} {
		metric := autoscaling.Metric{Source: autoscaling.MetricSourceBalancer, Name: name}
		metric.Statistic = autoscaling.StatisticAverage
		rule := autoscaling.Rule{Load: &autoscaling.LoadRule{Metric: metric, PerInstance: 5, Period: time.Second}}
		for level, want := range map[int32]string{3: name + " needs state level 4", 4: "<nil>"} {
			ofAlarm := newRuleBook(level, 100).putAlarm(metric)
			ofRule := newRuleBook(level, 100).put("load", rule)
			for _, err := range []error{ofAlarm, ofRule} {
				if !strings.Contains(fmt.Sprint(err), want) {
					t.Errorf("%s at level %d: %v", name, level, err)
				}
			}
		}
	}
}
