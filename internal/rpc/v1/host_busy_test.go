package v1_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/outcome"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// askedWorker shows its next answer only after a check. If that answer has no state, the check hangs.
type askedWorker struct {
	mu         sync.Mutex
	last, next autoscaling.BusyAnswer
}

func (*askedWorker) Failures(autoscaling.UID) outcome.Report { return outcome.Report{} }

func (*askedWorker) Progress(autoscaling.UID) autoscaling.Progress { return autoscaling.Progress{} }

func (*askedWorker) Signals(string) bool { return true }

func (w *askedWorker) BusyAnswer(*autoscaling.Instance) autoscaling.BusyAnswer {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.last
}

func (w *askedWorker) CheckBusy(ctx context.Context, _ []*autoscaling.Instance) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.next.State == "" {
		<-ctx.Done()
		return
	}
	w.last = w.next
}

func TestReadingAHostAsksTheWorkersThatStayForItsReboot(t *testing.T) {
	worker := &askedWorker{}
	c := rpctest.Start(t, 1, func(cfg *rpctest.Config) { cfg.V1.Busy = worker })
	rpctest.SetUp(t, c.Nodes[0])
	c.AddHosts()
	c.Do(func(tx *fsm.Tx) error {
		g := *tx.GroupByID("default", "web")
		g.BusyCheck = &autoscaling.BusyCheck{Metric: "busy", MaxBusyTime: time.Hour}
		tx.PutGroup(&g)
		tx.PutInstance(&autoscaling.Instance{
			InstanceSpec: &autoscaling.InstanceSpec{Group: g.UID, Provider: "sim"},
			ID:           "i-00000000000000009", State: autoscaling.InService, Host: "h1", CreateTime: tx.Now(),
			Protected: true, Served: true, MachineRunning: true,
		})
		return nil
	})
	const name = "hosts/sim/h1"
	api := pb.NewHostServiceClient(c.Nodes[0].Conn)
	host := rpctest.OK[*pb.Host](t)
	if h := host(api.DrainHost(t.Context(), &pb.DrainHostRequest{Name: name, ForReboot: true})); h.Drain.ReadyForReboot {
		t.Errorf("ready before any check: %v", h)
	}
	for _, step := range []struct {
		what    string
		after   time.Duration
		state   autoscaling.BusyState
		isReady bool
	}{
		{"the first check", 0, autoscaling.Idle, true},
		{"a task since the idle answer", 3 * time.Second, autoscaling.Busy, false},
		{"too soon for another check", time.Second, autoscaling.Idle, false},
		{"a check that fails", 3 * time.Second, autoscaling.BusyUnknown, false},
		{"idle again", 3 * time.Second, autoscaling.Idle, true},
		{"a check that hangs", time.Minute, "", false},
		{"beyond max_busy_time", time.Hour, autoscaling.Busy, true},
	} {
		c.Now.Add(step.after.Microseconds())
		worker.mu.Lock()
		worker.next = autoscaling.BusyAnswer{State: step.state, Time: c.Nodes[0].Now()}
		worker.mu.Unlock()
		if d := host(api.GetHost(t.Context(), &pb.GetHostRequest{Name: name})).Drain; d.ReadyForReboot != step.isReady {
			t.Errorf("%s: %v, want ready=%t", step.what, d, step.isReady)
		}
	}
}
