package scheduler

import (
	"context"
	"fmt"
	"strings"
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
	"github.com/asctl/as/test/tier"
)

var taskHosts = simHosts{"h1": {Zone: "a", Instances: 9}, "h2": {Zone: "b", Instances: 9}}

func TestBusyInstanceFinishesUntilADrainIsForced(t *testing.T) {
	for _, isForReboot := range []bool{false, true} {
		withTaskGroupOn(t, taskHosts, 2, inZones("a b"), func(_ *testing.T, w *taskGroup) {
			w.give("task", w.first...)
			w.drain("h1", func(r *control.DrainHostRequest) { r.ForReboot = isForReboot })
			w.after(3*time.Minute, 2, 1, 0)
			w.drain("h1", func(r *control.DrainHostRequest) {
				r.Force = true
				r.Deadline = w.Now().Add(time.Minute)
			})
			w.after(50*time.Second, 2, 1, 0)
			w.after(20*time.Second, 2, 0, 1)
		})
	}
}

func TestBusySurplusHoldsNoDrainAndNoLifetime(t *testing.T) {
	withTaskGroupOn(t, taskHosts, 2, inZones("a b"), func(_ *testing.T, w *taskGroup) {
		w.give("task", w.first...)
		w.setDesired("work", 0)
		w.after(time.Minute, 2, 0, 0)
		w.drain("h1", nil)
		w.after(3*time.Minute, 1, 1, 0)
		w.edit(func(s *autoscaling.GroupSpec) { s.MaxInstanceLifetime = 6 * time.Minute })
		w.after(2*time.Minute, 0, 2, 0)
	})
}

func TestBusyInstanceFinishesWhenItsLostHostReturns(t *testing.T) {
	for _, wasFinishing := range []bool{true, false} {
		withTaskGroupOn(t, taskHosts, 2, inZones("a b"), func(_ *testing.T, w *taskGroup) {
			w.give("task", w.first...)
			if wasFinishing {
				w.remove(w.on(w.uid, "h1")[0], false)
				w.after(time.Minute, 2, 1, 0)
			}
			w.SwitchOff("h1", true)
			w.after(afterLoss+time.Minute, 2, 0, 0)
			w.SwitchOff("h1", false)
			w.after(3*time.Minute, 2, 1, 0)
			w.give("", w.first...)
			w.after(3*time.Minute, 2, 0, 0)
		})
	}
}

func TestBusyInstanceFinishesWithinItsMinUptime(t *testing.T) {
	young := func(s *autoscaling.GroupSpec) {
		inZones("a b")(s)
		s.Max = 1
		s.MinUptime = new(30 * time.Second)
	}
	withTaskGroupOn(t, taskHosts, 0, young, func(_ *testing.T, w *taskGroup) {
		w.setDesired("work", 1)
		w.after(15*time.Second, 0, 0, 0)
		i := w.instances(w.uid)[0]
		w.give("task", i)
		w.setDesired("work", 0)
		w.after(3*time.Minute, 0, 1, 0)
		w.SwitchOff(i.Host, true)
		w.after(afterLoss+time.Minute, 0, 0, 0)
		w.SwitchOff(i.Host, false)
		w.after(3*time.Minute, 0, 1, 0)
		w.give("", i)
		w.after(time.Minute, 0, 0, 0)
	})
}

func TestBusyInstanceOutlastsASilentHostWithinItsMinUptime(t *testing.T) {
	for _, kind := range []func(*autoscaling.GroupSpec){withLongTasks, singleUseInZoneA} {
		young := func(s *autoscaling.GroupSpec) {
			kind(s)
			inZones("a b")(s)
			s.Max = 2
			s.MinUptime = new(30 * time.Second)
		}
		for silence, stays := range map[time.Duration]bool{40 * time.Second: true, afterLoss + time.Minute: false} {
			withTaskGroupOn(t, taskHosts, 0, young, func(t *testing.T, w *taskGroup) {
				w.setDesired("work", 1)
				w.after(10*time.Second, 0, 0, 0)
				i := w.instances(w.uid)[0]
				w.SwitchOff(i.Host, true)
				time.Sleep(silence)
				w.SwitchOff(i.Host, !stays)
				w.after(time.Minute, 1, 0, 0)
				if serves := w.View().FindInstance(i.ID).State == autoscaling.InService; serves != stays {
					t.Errorf("after a silence of %s:\n%s", silence, w.dump())
				}
			})
		}
	}
}

func TestBusyInstanceDoesNotFinishBesideItsExclusiveSuccessor(t *testing.T) {
	failsOver := func(s *autoscaling.GroupSpec) {
		inZones("a b")(s)
		s.Exclusive = true
		s.Failover = true
	}
	withTaskGroupOn(t, taskHosts, 1, failsOver, func(_ *testing.T, w *taskGroup) {
		w.give("task", w.first...)
		w.remove(w.first[0], false)
		w.after(time.Minute, 0, 1, 0)
		w.SwitchOff(w.first[0].Host, true)
		w.after(afterLoss+time.Minute, 1, 0, 0)
		w.SwitchOff(w.first[0].Host, false)
		w.after(2*time.Minute, 1, 0, 1)
	})
}

func TestBusyInstanceChangesItsZoneOnceItIsIdle(t *testing.T) {
	withTaskGroupOn(t, taskHosts, 2, inZones("a"), func(t *testing.T, w *taskGroup) {
		w.give("task", w.first...)
		w.edit(func(s *autoscaling.GroupSpec) {
			inZones("a b")(s)
			s.ZoneRebalance = true
		})
		w.after(5*time.Minute, 2, 0, 0)
		w.give("", w.first[1])
		w.after(2*time.Minute, 2, 0, 0)
		if got := w.onHosts(); got != "map[h1:1 h2:1]" {
			t.Errorf("they are on %s\n%s", got, w.dump())
		}
	})
}

func TestBusyInstancesOnAFullHostFailNoDeploy(t *testing.T) {
	tier.Long(t)
	for _, room := range []int64{3, 2} {
		withTaskGroupOn(t, simHosts{"h1": {Zone: "default", Instances: room}}, 2, withLongTasks, func(_ *testing.T, w *taskGroup) {
			w.give("task", w.first...)
			w.deploy("v2")
			w.after(70*time.Minute, 1, int(room)-1, 0)
			w.give("", w.first...)
			w.after(5*time.Minute, 2, 0, 0)
			w.wantDeployed()
		})
	}
}

func forReboot(r *control.DrainHostRequest) { r.ForReboot = true }

func (w *taskGroup) wantReboot(isReady bool, text string) {
	w.t.Helper()
	if w.View().Group(w.uid).BusyCheck != nil {
		w.scheduler.CheckBusy(w.t.Context(), w.instances(w.uid))
	}
	d := explain.RebootDrainOf(w.View().Reader, w.hostIs("h1"), w.Now(), w.scheduler.BusyAnswer)
	if (len(d.Pending) == 0) != isReady || !strings.Contains(fmt.Sprint(d), text) {
		w.t.Fatalf("%+v, want ready=%t and %q", d, isReady, text)
	}
}

func TestBusyInstanceWithoutAnotherHostFinishesBeforeAReboot(t *testing.T) {
	withTaskGroupOn(t, taskHosts, 2, inZones("a"), func(_ *testing.T, w *taskGroup) {
		w.give("task", w.first[0])
		w.drain("h1", forReboot)
		w.after(3*time.Minute, 0, 1, 0)
		w.wantReboot(false, "may finish its task until")
		w.give("", w.first...)
		w.after(time.Minute, 0, 0, 0)
		w.wantReboot(true, "Group work will be down")
	})
}

func TestADrainForARebootNamesTheWorkersThatGoOnWithoutTheirDatabase(t *testing.T) {
	for zone, want := range map[string]string{
		"b": "is protected. The tasks of work may use it, and fail.",
		"a": "is protected. Group work will be down",
	} {
		withTaskGroupOn(t, taskHosts, 1, inZones(zone), func(_ *testing.T, w *taskGroup) {
			w.must(func(tx *fsm.Tx) error {
				worker := *tx.Group(w.uid)
				worker.Labels = map[string]string{autoscaling.DependsOnLabel: "db"}
				tx.PutGroup(&worker)
				_, _, err := w.ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
					Namespace: "default", NewMeta: control.NewMeta{ID: "db"},
					Template: autoscaling.Template{Provider: "sim", Image: "db", Ports: []int32{5432}},
				})
				return err
			})
			w.group("db", 1, func(s *autoscaling.GroupSpec) {
				inZones("a")(s)
				s.Configuration.ID = "db"
				s.Max = 1
				s.Exclusive = true
				s.ServiceNames = []string{"db"}
				s.NewInstancesProtected = true
			})
			time.Sleep(2 * time.Minute)
			w.drain("h1", forReboot)
			time.Sleep(2 * time.Minute)
			w.wantReboot(true, want)
		})
	}
}

func TestBusyInstanceThatHasToStayDelaysAReboot(t *testing.T) {
	protected := func(s *autoscaling.GroupSpec) {
		inZones("a")(s)
		s.NewInstancesProtected = true
	}
	withTaskGroupOn(t, taskHosts, 1, protected, func(_ *testing.T, w *taskGroup) {
		w.drain("h1", nil) // its time does not count
		time.Sleep(20 * time.Minute)
		w.give("task", w.first...)
		w.drain("h1", forReboot)
		w.after(time.Minute, 1, 0, 0)
		w.wantReboot(false, "may have a task")
		w.give("", w.first...)
		w.wantReboot(true, "cuts")
		w.give("task", w.first...)
		w.after(20*time.Minute, 1, 0, 0)
		w.drain("h1", forReboot)
		w.wantReboot(true, "cuts")
	})
}

// Signal leaves the machine running, as if it had a task.
func (*relayCloud) Signal(context.Context, providers.Fence, string, string) error { return nil }

func TestBusyInstanceFollowsServiceNamesWhileItFinishes(t *testing.T) {
	testNames(t, func(t *testing.T, f namesFixture) {
		db, web := f.withClients(0, nil)
		f.must(func(tx *fsm.Tx) error {
			if _, err := f.ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, webGroup, checkedByMetric)); err != nil {
				return err
			}
			_, err := f.ops.DeleteGroup(tx, control.DeleteGroupRequest{Name: webGroup, Force: true})
			return err
		})
		time.Sleep(3 * time.Minute)
		f.setDesired("db", 1)
		f.wantNames(0, leadsTo("db", f.serving(5*time.Second, db, 1)...))
		if f.View().Counts(web).Usage.Finishing == 0 {
			t.Error(f.dump())
		}
	})
}

// answer has the instance push its busy metric for a while.
func (s *saving) answer(value float64, d time.Duration) {
	sample := metrics.Sample{Metric: "busy", Instance: s.instance().ID, Value: value}
	for range d / (5 * time.Second) {
		if _, err := s.scheduler.Samples.Put(s.g, []metrics.Sample{sample}); err != nil {
			s.t.Fatal(err)
		}
		time.Sleep(5 * time.Second)
	}
}

func checkedByMetric(s *autoscaling.GroupSpec) {
	s.BusyCheck = &autoscaling.BusyCheck{Metric: "busy", MaxBusyTime: time.Hour}
}

func TestBusyInstanceDelaysTheStopOfABackup(t *testing.T) {
	withSaving(t, asItIs, func(t *testing.T, s *saving) {
		s.editGroup(checkedByMetric)
		s.backUp()
		for want, value := range []float64{1, 0} {
			s.answer(value, 2*time.Minute)
			if good, _ := s.cloud.backups(); len(good) != want || s.inState(s.g, autoscaling.InService) != 1 {
				t.Fatalf("busy %v: the backups are %v\n%s", value, good, s.dump())
			}
		}
	})
}

func TestATaskThatBeginsWithTheStopOfABackupMayFinish(t *testing.T) {
	for task, want := range map[time.Duration]int{3 * time.Minute: 1, assess.MaxBackupStop + time.Minute: 0} {
		withSaving(t, func(c *savingCloud) { c.ignoresSignal = true }, func(t *testing.T, s *saving) {
			s.editGroup(checkedByMetric)
			s.answer(0, 5*time.Second)
			s.backUp()
			s.eventually(time.Minute, "its stop begins", func() bool { return s.instance().State != autoscaling.InService })
			time.Sleep(time.Second)
			s.answer(1, task)
			if !s.instance().IsFinishing() || s.running() != 1 {
				t.Fatalf("a task of %s is cut\n%s", task, s.dump())
			}
			s.answer(0, 5*time.Second)
			time.Sleep(2 * time.Minute)
			if good, _ := s.cloud.backups(); len(good) != want || s.inState(s.g, autoscaling.InService) != 1 {
				t.Errorf("after a task of %s, the backups are %v\n%s", task, good, s.dump())
			}
		})
	}
}

func TestBusyInstanceFailsTheMoveOfItsVolume(t *testing.T) {
	tier.Long(t)
	withSaving(t, asItIs, func(t *testing.T, s *saving) {
		s.editGroup(checkedByMetric)
		was := s.instance()
		s.accepted(func(tx *fsm.Tx) (*autoscaling.Activity, error) { return s.ops.MoveVolume(tx, moveToH2) })
		s.answer(1, 35*time.Minute)
		if i := s.instance(); i.ID != was.ID || i.State != autoscaling.InService || !s.idle(s.g) {
			t.Error(s.dump())
		}
	})
}

func TestBusyInstancesFinishTogetherInASerialDrain(t *testing.T) {
	withTaskGroupOn(t, taskHosts, 4, inZones("a b"), func(_ *testing.T, w *taskGroup) {
		w.give("task", w.first...)
		w.drain("h1", func(r *control.DrainHostRequest) { r.Parallel = 1 })
		w.after(3*time.Minute, 4, 2, 0)
	})
}

func TestBusyInstanceWithAVolumeEndsBeforeAReboot(t *testing.T) {
	withSaving(t, asItIs, func(t *testing.T, s *saving) {
		s.editGroup(checkedByMetric)
		s.drain("h1", forReboot)
		time.Sleep(3 * time.Minute)
		d := explain.RebootDrainOf(s.View().Reader, s.hostIs("h1"), s.Now(), nil)
		if len(s.instances(s.g))+len(d.Pending) > 0 || len(d.Staying) != 1 {
			t.Fatalf("%+v\n%s", d, s.dump())
		}
		s.must(func(tx *fsm.Tx) error {
			h := *tx.Host("sim", "h1")
			h.Drain = nil
			tx.PutHost(&h)
			return nil
		})
		time.Sleep(time.Minute)
		if s.inState(s.g, autoscaling.InService) != 1 {
			t.Error(s.dump())
		}
	})
}

func TestLaunchLimitIsTheRemedyForWhatItHolds(t *testing.T) {
	limited := func(s *autoscaling.GroupSpec) {
		inZones("a b")(s)
		s.MaxLaunchesPerHour = 2
	}
	for kind, start := range map[string]func(*taskGroup){
		explain.KindRefreshHeld:   func(w *taskGroup) { w.deploy("v2") },
		explain.KindUnhealthyKept: func(w *taskGroup) { w.SwitchOff("h1", true) },
	} {
		withTaskGroupOn(t, taskHosts, 2, limited, func(_ *testing.T, w *taskGroup) {
			start(w)
			w.after(15*time.Minute, 2, 0, 0)
			w.wantFinding(kind, "--max-launches-per-hour")
		})
	}
}
