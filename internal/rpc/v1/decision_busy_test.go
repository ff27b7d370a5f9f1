package v1_test

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestAWaitFailsForAnInheritedHealthCheckOnceTheWorkerAnswers(t *testing.T) {
	worker := &askedWorker{}
	c := rpctest.Start(t, 1, func(cfg *rpctest.Config) { cfg.V1.Busy = worker })
	rpctest.SetUp(t, c.Nodes[0])
	c.Do(func(tx *fsm.Tx) error {
		g := *tx.GroupByID("default", "web")
		g.BusyCheck = &autoscaling.BusyCheck{Command: []string{"busy"}, MaxBusyTime: time.Hour}
		tx.PutGroup(&g)
		v := assess.ConfigurationOf(tx.Reader, &g)
		tx.PutInstance(&autoscaling.Instance{
			InstanceSpec: &autoscaling.InstanceSpec{
				Group: g.UID, Provider: "sim", Configuration: v.Configuration, Version: v.Version, HeedsCheck: true,
			},
			ID: "i-00000000000000009", State: autoscaling.InService, CreateTime: tx.Now(),
			Served: true, MachineRunning: true, Check: autoscaling.CheckFailing,
		})
		return nil
	})
	api := pb.NewDecisionServiceClient(c.Nodes[0].Conn)
	request := &pb.ExplainGroupRequest{Name: "namespaces/default/groups/web", Demand: pb.Readiness_NAMES, Applied: true}
	for _, state := range []autoscaling.BusyState{autoscaling.BusyUnknown, autoscaling.Idle} {
		worker.mu.Lock()
		worker.next = autoscaling.BusyAnswer{State: state, AskTime: c.Nodes[0].Now()}
		worker.mu.Unlock()
		r := rpctest.OK[*pb.Explanation](t)(api.ExplainGroup(t.Context(), request)).Readiness
		fails := r.State == pb.Readiness_FAILED && strings.Contains(r.String(), "healthcheck: false")
		if fails != (state == autoscaling.Idle) {
			t.Errorf("with the answer %s: %v", state, r)
		}
	}
}
