package scheduler

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/sim/simtest"
	"github.com/asctl/as/internal/sys/bubble"
)

// taskCloud has workers that never exit by themselves, so that each end is a decision of the scheduler.
type taskCloud struct {
	*simtest.Cloud

	mu      sync.Mutex
	doing   map[string]string // by instance; "": nothing
	signals map[string]int
	checks  int
	output  string // of each check
	cut     []string
	isSick  func(autoscaling.InstanceID) bool // selects those whose health check fails; may be nil
	// outputOf adds to the output. It may be nil.
	outputOf func(instance string) string
	// startLag is how long a machine runs before its start or resume returns.
	startLag atomic.Int64
	starting atomic.Int32

	refusesSignals atomic.Bool
	failChecks     atomic.Bool // of all instances
}

func (c *taskCloud) lag() {
	c.starting.Add(1)
	time.Sleep(time.Duration(c.startLag.Load()))
	c.starting.Add(-1)
}

func (c *taskCloud) StartAll(ctx context.Context, fence providers.Fence, host string, instances []string) []providers.Result {
	defer c.lag()
	results := c.Cloud.StartAll(ctx, fence, host, instances)
	for n := range results {
		c.addHealthCheck(&results[n].Machine)
	}
	return results
}

func (c *taskCloud) Resume(ctx context.Context, fence providers.Fence, host, instance string) (providers.Machine, error) {
	defer c.lag()
	return c.Cloud.Resume(ctx, fence, host, instance)
}

func (c *taskCloud) Exec(ctx context.Context, _, instance string, o providers.ExecOptions) (int32, error) {
	c.mu.Lock()
	doing := c.doing[instance]
	c.checks++
	fmt.Fprint(o.Stdout, c.output)
	if c.outputOf != nil {
		fmt.Fprint(o.Stdout, c.outputOf(instance))
	}
	c.mu.Unlock()
	if c.failChecks.Load() {
		doing = "fail"
	}
	switch doing {
	case "":
		return 1, nil
	case "task":
		return 0, nil
	case "hang":
		<-ctx.Done()
	case "flood":
		for ctx.Err() == nil {
			fmt.Fprintln(o.Stdout, strings.Repeat("y", 1000))
		}
	}
	fmt.Fprintln(o.Stderr, "Traceback\nno such module")
	return 2, nil
}

func (c *taskCloud) Signal(_ context.Context, _ providers.Fence, _, instance string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.refusesSignals.Load() {
		return providers.Errorf(providers.Failed, "the domain is paused")
	}
	c.signals[instance]++
	return nil
}

func (c *taskCloud) Kill(ctx context.Context, fence providers.Fence, host, instance string) (bool, error) {
	return true, c.Stop(ctx, fence, host, instance, 0)
}

func (c *taskCloud) Stop(ctx context.Context, fence providers.Fence, host, instance string, timeout time.Duration) error {
	c.mu.Lock()
	if c.doing[instance] != "" {
		c.cut = append(c.cut, instance)
	}
	c.mu.Unlock()
	return c.Cloud.Stop(ctx, fence, host, instance, timeout)
}

type taskGroup struct {
	*fixture
	*taskCloud
	uid   autoscaling.UID
	first []*autoscaling.Instance
}

var taskGroupName = control.GroupName{Namespace: "default", ID: "work"}

func withTaskGroup(t *testing.T, size int32, change func(*autoscaling.GroupSpec), test func(*testing.T, *taskGroup)) {
	withTaskGroupOn(t, nil, size, change, test)
}

func withTaskGroupOn(t *testing.T, hosts simHosts, size int32, change func(*autoscaling.GroupSpec), test func(*testing.T, *taskGroup)) {
	bubble.Test(t, func(t *testing.T) {
		cloud := &taskCloud{Cloud: cloudWithHosts(t, hosts), doing: map[string]string{}, signals: map[string]int{}}
		w := &taskGroup{fixture: newFixture(t, options{cloud: cloud}), taskCloud: cloud}
		w.configure()
		w.lead()
		defer func() { w.resign() }()
		w.uid = w.group("work", size, func(s *autoscaling.GroupSpec) {
			s.Max = size
			s.BusyCheck = &autoscaling.BusyCheck{Command: []string{"busy"}, MaxBusyTime: 20 * time.Minute}
			if change != nil {
				change(s)
			}
		})
		w.after(time.Minute, int(size), 0, 0)
		w.first = w.instances(w.uid)
		test(t, w)
	})
}

func (w *taskGroup) give(doing string, instances ...*autoscaling.Instance) {
	w.taskCloud.mu.Lock()
	defer w.taskCloud.mu.Unlock()
	for _, i := range instances {
		w.doing[string(i.ID)] = doing
	}
}

func (w *taskGroup) after(d time.Duration, serving, finishing, cut int) {
	w.t.Helper()
	time.Sleep(d)
	w.taskCloud.mu.Lock()
	defer w.taskCloud.mu.Unlock()
	signalled := slices.DeleteFunc(w.instances(w.uid), func(i *autoscaling.Instance) bool { return !i.IsFinishing() })
	got := []int{w.inState(w.uid, autoscaling.InService), len(signalled), len(w.cut)}
	if want := []int{serving, finishing, cut}; !slices.Equal(got, want) {
		w.t.Fatalf("serving, finishing and cut are %v, want %v\n%s", got, want, w.dump())
	}
	for id, n := range w.signals {
		if n > 1 {
			w.t.Fatalf("%s got %d signals", id, n)
		}
	}
}

func (w *taskGroup) wantFinding(kind, text string) {
	w.t.Helper()
	r := w.View().Reader
	all := explain.GroupFindings(r, r.Group(w.uid), w.Now())
	all = append(all, explain.BusyFindings(r, r.Groups(""), w.scheduler.BusyAnswer, w.Now())...)
	all = append(all, explain.OutcomeFindings(r, r.Groups(""), w.scheduler.BusyAnswer, w.scheduler.Failures, w.Now())...)
	matches := func(f explain.Finding) bool {
		return f.Kind == kind && f.Severity == explain.Warning && strings.Contains(f.Cause+f.Command, text)
	}
	if !slices.ContainsFunc(all, matches) {
		w.t.Fatalf("no warning %s with %q in %+v", kind, text, all)
	}
}

func (w *taskGroup) remove(i *autoscaling.Instance, force bool) {
	w.must(func(tx *fsm.Tx) error {
		_, err := w.ops.RemoveInstances(tx, control.RemoveInstancesRequest{
			Group: taskGroupName, Instances: []string{string(i.ID)}, Force: force,
		})
		return err
	})
}

func (w *taskGroup) deploy(image string) {
	w.must(func(tx *fsm.Tx) error {
		_, _, err := w.ops.UpdateConfiguration(tx, control.UpdateConfigurationRequest{
			Name:     control.ConfigurationName{Namespace: "default", ID: "app"},
			Template: autoscaling.Template{Provider: "sim", Image: image},
		})
		if err == nil && !tx.Group(w.uid).RolloutOrDefault().OnChange {
			_, err = w.ops.RefreshGroup(tx, control.RefreshGroupRequest{Name: taskGroupName})
		}
		return err
	})
}

func TestBusyInstancesOutlastAScaleInUntilMaxBusyTime(t *testing.T) {
	withTaskGroup(t, 5, nil, func(t *testing.T, w *taskGroup) {
		if w.checks > 0 {
			t.Errorf("%d checks although nothing is to leave", w.checks)
		}
		w.give("task", w.first[:3]...)
		w.setDesired("work", 1)
		w.after(2*time.Second, 3, 2, 0)
		w.after(time.Minute, 3, 0, 0)
		_, before := w.View().LogPosition()
		w.after(5*time.Minute, 3, 0, 0)
		if _, after := w.View().LogPosition(); after != before {
			t.Errorf("the wait has written %d entries", after-before)
		}
		w.wantFinding(explain.KindScaleInHeld, "busy")
		w.otherNodeLeads()
		w.give("", w.first[1])
		w.after(13*time.Minute, 2, 0, 0)
		w.after(2*time.Minute, 1, 1, 0)
		w.otherNodeLeads()
		w.after(18*time.Minute, 1, 1, 0)
		if assess.HasCondition(w.View().Group(w.uid), autoscaling.ConditionInstanceOverdue) {
			t.Error("a finishing instance is overdue")
		}
		w.after(2*time.Minute, 1, 0, 1)
		w.wantFinding(explain.KindStopTimedOut, "--max-busy-time")
	})
}

func TestFinishingInstanceGainsTimeButLosesNone(t *testing.T) {
	withTaskGroup(t, 1, nil, func(t *testing.T, w *taskGroup) {
		w.give("task", w.first...)
		w.deploy("v2")
		w.after(15*time.Minute, 1, 1, 0)
		for _, limit := range []time.Duration{3 * time.Hour, time.Minute} {
			check := &autoscaling.BusyCheck{Command: []string{"busy"}, MaxBusyTime: limit}
			w.edit(func(s *autoscaling.GroupSpec) { s.BusyCheck = check })
			w.after(time.Second, 1, 1, 0)
		}
		w.otherNodeLeads()
		w.after(160*time.Minute, 1, 1, 0)
		if assess.HasCondition(w.View().Group(w.uid), autoscaling.ConditionInstanceOverdue) {
			t.Error("a finishing instance is overdue")
		}
		w.after(10*time.Minute, 1, 0, 1)
	})
}

func TestBusyAfterTheCheckStillFinishes(t *testing.T) {
	withTaskGroup(t, 1, nil, func(_ *testing.T, w *taskGroup) {
		w.setDesired("work", 0)
		w.after(time.Second, 0, 1, 0)
		w.give("task", w.first...)
		w.after(5*time.Minute, 0, 1, 0)
		w.give("", w.first...)
		w.after(7*time.Second, 0, 0, 0)
	})
}

func TestBusyCheckThatFailsHoldsAScaleInAndSaysWhy(t *testing.T) {
	for doing, message := range map[string]string{"hang": "did not end", "flood": "printed more", "crash": "no such module"} {
		withTaskGroup(t, 1, nil, func(_ *testing.T, w *taskGroup) {
			w.give(doing, w.first...)
			w.setDesired("work", 0)
			w.after(290*time.Second, 1, 0, 0)
			w.after(3*time.Minute, 0, 1, 0)
			w.wantFinding(explain.KindBusyCheckFailing, message)
		})
	}
}

func TestBusyInstancesHoldTheNextDeployButNoRollback(t *testing.T) {
	withTaskGroup(t, 2, nil, func(t *testing.T, w *taskGroup) {
		w.give("task", w.first...)
		w.deploy("v2")
		w.after(3*time.Minute, 2, 2, 0)
		if f := w.View().Group(w.uid).Refresh; f.State != autoscaling.RefreshSuccessful {
			t.Fatalf("the deploy is %s", f.State)
		}
		w.give("task", w.instances(w.uid)...)
		w.must(func(tx *fsm.Tx) error {
			_, err := w.ops.RollbackGroup(tx, control.GroupRequest{Name: taskGroupName})
			return err
		})
		w.after(time.Minute, 2, 4, 0)
		w.deploy("v3")
		w.after(6*time.Minute, 2, 4, 0)
		w.wantFinding(explain.KindRefreshHeld, "--force")
		w.give("", w.instances(w.uid)...)
		w.after(3*time.Minute, 2, 0, 0)
		if f := w.View().Group(w.uid).Refresh; f.State != autoscaling.RefreshSuccessful {
			t.Fatalf("the next deploy is %s", f.State)
		}
	})
}

func TestBusySurplusHoldsNoDeploy(t *testing.T) {
	withTaskGroup(t, 4, nil, func(t *testing.T, w *taskGroup) {
		w.give("task", w.first...)
		w.setDesired("work", 2)
		w.after(time.Minute, 4, 0, 0)
		w.deploy("v2")
		w.after(3*time.Minute, 2, 4, 0)
		if f := w.View().Group(w.uid).Refresh; f.State != autoscaling.RefreshSuccessful {
			t.Fatalf("the deploy is %s", f.State)
		}
	})
}

func TestBusyInstancesAreKilledOnlyByForce(t *testing.T) {
	withTaskGroup(t, 4, nil, func(_ *testing.T, w *taskGroup) {
		w.give("task", w.first...)
		w.remove(w.first[0], false)
		w.after(2*time.Minute, 4, 1, 0)
		w.remove(w.first[0], true)
		w.after(time.Second, 4, 0, 1)
		w.remove(w.first[1], true)
		w.after(10*time.Second, 4, 0, 2)
		deleteGroup := func(skipHooks bool) {
			w.must(func(tx *fsm.Tx) error {
				_, err := w.ops.DeleteGroup(tx, control.DeleteGroupRequest{Name: taskGroupName, Force: true, SkipHooks: skipHooks})
				return err
			})
		}
		deleteGroup(false)
		w.after(2*time.Minute, 0, 2, 2)
		w.remove(w.first[2], true)
		w.after(time.Second, 0, 1, 3)
		deleteGroup(true)
		w.after(time.Second, 0, 0, 4)
	})
}

func TestBusyMetricKillsOnlyOnASampleFromAfterTheStopTimeout(t *testing.T) {
	byMetric := func(s *autoscaling.GroupSpec) {
		s.BusyCheck = &autoscaling.BusyCheck{Metric: "busy", MaxBusyTime: time.Hour}
	}
	withTaskGroup(t, 3, byMetric, func(t *testing.T, w *taskGroup) {
		push := func(i *autoscaling.Instance, value float64) {
			if _, err := w.scheduler.Samples.Put(w.uid, []metrics.Sample{{Metric: "busy", Instance: i.ID, Value: value}}); err != nil {
				t.Fatal(err)
			}
		}
		push(w.first[0], 1)
		push(w.first[1], 0)
		w.setDesired("work", 0)
		w.after(45*time.Second, 2, 1, 0)
		push(w.first[1], 0)
		w.after(7*time.Second, 2, 0, 0)
	})
}

func TestBusyInstanceOutlastsAScaleInIfOnlyItsVersionHasTheCheck(t *testing.T) {
	withTaskGroup(t, 2, nil, func(_ *testing.T, w *taskGroup) {
		w.give("task", w.first[0])
		w.editApp(func(c *autoscaling.Template) { c.Image = "v2" })
		w.edit(func(s *autoscaling.GroupSpec) { s.BusyCheck = nil })
		w.setDesired("work", 1)
		w.after(2*time.Minute, 1, 0, 0)
		w.setDesired("work", 0)
		w.after(2*time.Minute, 1, 0, 0)
		w.after(20*time.Minute, 0, 1, 0)
	})
}

func TestBusyCheckStaysWhileAScaleInWaitsForIt(t *testing.T) {
	withTaskGroup(t, 1, nil, func(t *testing.T, w *taskGroup) {
		w.give("task", w.first...)
		w.setDesired("work", 0)
		w.after(2*time.Minute, 1, 0, 0)
		w.must(func(tx *fsm.Tx) error {
			removal := controltest.EditGroup(tx.Reader, taskGroupName, func(s *autoscaling.GroupSpec) { s.BusyCheck = nil })
			if _, err := w.ops.UpdateGroup(tx, removal); !strings.Contains(fmt.Sprint(err), "needs its busy_check") {
				t.Errorf("removing the check: %v", err)
			}
			return nil
		})
		w.after(2*time.Minute, 1, 0, 0)
	})
}

func TestBusyInstanceIsNotForcedOutByARefusedRequest(t *testing.T) {
	withTaskGroup(t, 1, nil, func(_ *testing.T, w *taskGroup) {
		w.edit(func(s *autoscaling.GroupSpec) {
			s.Maintenance = autoscaling.Maintenance{MinHealthyPercent: 100, MaxHealthyPercent: 200}
			s.MinUptime = new(time.Minute)
		})
		w.give("task", w.first...)
		w.remove(w.first[0], false)
		w.remove(w.first[0], true) // refused, since its successor is starting
		w.after(5*time.Minute, 1, 1, 0)
	})
}
