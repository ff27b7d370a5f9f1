package scheduler

import (
	"context"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// measuredCloud has the host h1 of 1,000 MiB. Each machine uses mib, and up to jitterMiB less. A job in an instance runs until
// jobHasEnded.
type measuredCloud struct {
	*simtest.Cloud
	providers.CommandRunner
	jobHasEnded              atomic.Bool
	mib, jitterMiB, otherMiB atomic.Int64
	killTime                 atomic.Pointer[time.Time]
}

func (c *measuredCloud) HostMemory(context.Context, string, string) (providers.HostMemory, error) {
	return providers.HostMemory{OtherBytes: c.otherMiB.Load() << 20, KillTime: *c.killTime.Load()}, nil
}

func (c *measuredCloud) Usage(ctx context.Context, host, cluster string) ([]providers.Usage, error) {
	usages, err := c.Cloud.Usage(ctx, host, cluster)
	for n := range usages {
		usages[n].MemoryBytes = (c.mib.Load() - rand.Int64N(c.jitterMiB.Load()+1)) << 20
	}
	return usages, err
}

func (*measuredCloud) CreateCommand(context.Context, providers.Fence, providers.Command) (string, error) {
	return "command", nil
}

func (c *measuredCloud) StartCommand(ctx context.Context, _ providers.Fence, command providers.Command) (providers.CommandStatus, error) {
	return c.InspectCommand(ctx, command)
}

func (c *measuredCloud) InspectCommand(context.Context, providers.Command) (providers.CommandStatus, error) {
	if c.jobHasEnded.Load() {
		return providers.CommandStatus{State: providers.CommandExited, Exit: providers.Exit{Known: true}}, nil
	}
	return providers.CommandStatus{State: providers.CommandRunning}, nil
}

// measuredWorker is a group without a limit, whose only instance has used 32 MiB for two minutes.
type measuredWorker struct {
	*fixture
	*measuredCloud
	uid autoscaling.UID
}

func withMeasuredWorker(t *testing.T, test func(*testing.T, measuredWorker)) {
	bubble.Test(t, func(t *testing.T) {
		cloud := &measuredCloud{Cloud: cloudWithHosts(t, simHosts{"h1": {Zone: "a", MemoryMiB: 1000}})}
		cloud.mib.Store(32)
		cloud.killTime.Store(&time.Time{})
		f := newFixture(t, options{cloud: cloud})
		f.configure()
		f.lead()
		defer f.resign()
		uid := f.group("worker", 1, func(s *autoscaling.GroupSpec) { s.Min = 1 })
		time.Sleep(2 * time.Minute)
		test(t, measuredWorker{f, cloud, uid})
	})
}

func (w measuredWorker) awaitUse(within time.Duration, mib int64) {
	w.t.Helper()
	w.eventually(within, "the host's use", func() bool { return w.View().HostMemory("sim", "h1").TotalMiB() == mib })
}

func TestASteadyHostWritesNoLogEntryInADay(t *testing.T) {
	tier.Long(t)
	withMeasuredWorker(t, func(t *testing.T, w measuredWorker) {
		w.mib.Store(400)
		w.otherMiB.Store(100)
		time.Sleep(time.Minute)
		w.jitterMiB.Store(30)
		w.awaitUse(0, 425+106)
		_, before := w.View().LogPosition()
		time.Sleep(24 * time.Hour)
		if _, after := w.View().LogPosition(); after != before {
			t.Errorf("the log has grown from %d to %d", before, after)
		}
	})
}

func TestAJobInAnInstanceCountsInTheUseAndNotInThePeak(t *testing.T) {
	withMeasuredWorker(t, func(t *testing.T, w measuredWorker) {
		w.must(func(tx *fsm.Tx) error {
			job := autoscaling.Job{Spec: autoscaling.JobSpec{Command: []string{"sleep", "25"}, InInstance: true}}
			lifecycle.StartJobInInstance(tx, tx.Group(w.uid), assess.ConfigurationOf(tx.Reader, tx.Group(w.uid)), job)
			return nil
		})
		w.mib.Store(480)
		w.awaitUse(3*time.Second, 510)
		time.Sleep(25 * time.Second)
		w.jobHasEnded.Store(true)
		w.eventually(time.Minute, "the job ends", func() bool { return w.View().Counts(w.uid).InstancesAndJobs() == 1 })
		time.Sleep(3 * time.Second) // a slow host answers late
		w.mib.Store(32)
		w.awaitUse(65*time.Second, 36)
		if need, _ := w.need(w.uid); need != 37 {
			t.Errorf("the need is %d MiB", need)
		}
	})
}

func TestTheFirstGrowthIsSizedByABusyWorker(t *testing.T) {
	withMeasuredWorker(t, func(t *testing.T, w measuredWorker) {
		w.setDesired("worker", 10)
		time.Sleep(3 * time.Second)
		w.mib.Store(200)
		w.eventually(5*time.Second, "growth", func() bool { return len(w.instances(w.uid)) > 1 })
		time.Sleep(time.Minute)
		if n := len(w.instances(w.uid)); n != 4 {
			t.Errorf("%d instances that need 230 MiB run", n)
		}
	})
}

func TestABacklogThatHasPassedMeasuresNoGrowth(t *testing.T) {
	withMeasuredWorker(t, func(t *testing.T, w measuredWorker) {
		t.Helper()
		w.must(func(tx *fsm.Tx) error {
			name := control.GroupName{Namespace: "default", ID: "worker"}
			_, err := w.ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, name, func(s *autoscaling.GroupSpec) {
				s.BusyCheck = &autoscaling.BusyCheck{HTTPPath: "/busy", MaxBusyTime: time.Minute}
				s.Max = 10
			}))
			return err
		})
		w.createRule("worker", "queue", followsLoad(1))
		w.push(w.uid, 2, time.Second, 2*time.Second)
		w.push(w.uid, 0, time.Second, 15*time.Minute)
		w.wantDesired(w.uid, 1, "after the first backlog")
		w.push(w.uid, 10, time.Second, 3*time.Second)
		w.mib.Store(200)
		w.push(w.uid, 10, time.Second, 30*time.Second)
		if n := len(w.instances(w.uid)); n != 4 {
			t.Errorf("%d instances that need 230 MiB run", n)
		}
	})
}

func TestAHostIsUnderPressureForAMinute(t *testing.T) {
	for name, press := range map[string]func(measuredWorker){
		"a kill":           func(w measuredWorker) { w.killTime.Store(new(time.Now())) },
		"other containers": func(w measuredWorker) { w.otherMiB.Store(870) },
	} {
		withMeasuredWorker(t, func(_ *testing.T, w measuredWorker) {
			hasPressure := func() bool { return w.View().Host("sim", "h1").MemoryPressure }
			w.eventually(0, "no pressure before "+name, func() bool { return !hasPressure() })
			press(w)
			w.eventually(3*time.Second, "pressure by "+name, hasPressure)
			w.otherMiB.Store(0)
			time.Sleep(55 * time.Second)
			w.eventually(0, "lasting pressure by "+name, hasPressure)
			w.eventually(10*time.Second, "an end of the pressure by "+name, func() bool { return !hasPressure() })
		})
	}
}

func TestAnInstanceThatHasEndedUsesNothing(t *testing.T) {
	withMeasuredWorker(t, func(_ *testing.T, w measuredWorker) {
		w.setDesired("worker", 3)
		w.awaitUse(time.Minute, 3*36)
		w.setDesired("worker", 1)
		w.eventually(time.Minute, "the scale-in", func() bool { return len(w.instances(w.uid)) == 1 })
		w.awaitUse(3*time.Second, 36)
	})
}
