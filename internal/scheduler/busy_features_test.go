package scheduler

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/providers"
)

func (w *taskGroup) edit(change func(*autoscaling.GroupSpec)) {
	w.must(func(tx *fsm.Tx) error {
		_, err := w.ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, taskGroupName, change))
		return err
	})
}

func (w *taskGroup) wantDeployed() {
	w.t.Helper()
	w.wantRefresh(autoscaling.RefreshSuccessful)
}

func (w *taskGroup) wantRefresh(state autoscaling.RefreshState) {
	w.t.Helper()
	if f := w.View().Group(w.uid).Refresh; f.State != state {
		w.t.Fatalf("the deploy is %s: %s %s\n%s", f.State, f.Progress, f.Cause, w.dump())
	}
}

func withLongTasks(s *autoscaling.GroupSpec) { s.BusyCheck.MaxBusyTime = 3 * time.Hour }

func withStoppedPool(s *autoscaling.GroupSpec, size int32) {
	s.WarmPool = &autoscaling.WarmPoolSpec{Size: size, Mode: autoscaling.ParkStopped}
}

func TestBusyGroupRefusesWhatWouldCutTasks(t *testing.T) {
	withTaskGroup(t, 1, nil, func(t *testing.T, w *taskGroup) {
		for want, change := range map[string]func(*autoscaling.GroupSpec){
			"warm_pool.reuse":  warmPool(1, true),
			"warm_pool.mode":   warmPool(1, false),
			"has no instances": singleUseInZoneA,
			"warm_pool: needs": func(s *autoscaling.GroupSpec) {
				singleUseInZoneA(s)
				withStoppedPool(s, 1)
			},
		} {
			err := w.Do(t.Context(), func(tx *fsm.Tx) error {
				_, err := w.ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, taskGroupName, change))
				return err
			})
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%v, want %q", err, want)
			}
		}
	})
}

func TestBusyLaunchForTheWarmPoolIsNotParked(t *testing.T) {
	withTaskGroup(t, 1, nil, func(_ *testing.T, w *taskGroup) {
		w.edit(func(s *autoscaling.GroupSpec) {
			withStoppedPool(s, 2)
			s.Max = 3
			s.MinUptime = new(10 * time.Second)
		})
		time.Sleep(5 * time.Second)
		warming := slices.Collect(w.View().WarmInstances(w.uid))
		w.give("task", warming...)
		time.Sleep(20 * time.Second)
		w.give("", warming[0])
		w.after(5*time.Minute, 1, 1, 0)
		w.give("", warming[1])
		w.waitForPool(w.uid, 1, 2)
	})
}

func TestBusyInstanceFinishesIfItLeavesBeforeItsStartIsRecorded(t *testing.T) {
	for name, c := range map[string]struct {
		isWarm, isLost bool
		lag            time.Duration
	}{
		"create": {false, false, 20 * time.Millisecond}, "lost create": {false, true, 20 * time.Millisecond},
		"start": {false, false, 200 * time.Millisecond}, "lost start": {false, true, 200 * time.Millisecond},
		"resume": {true, false, 10 * time.Second}, "lost resume": {true, true, 10 * time.Second},
	} {
		change := func(s *autoscaling.GroupSpec) {
			if c.isWarm {
				withStoppedPool(s, 1)
			}
			s.Max = 1
		}
		t.Run(name, func(t *testing.T) {
			withTaskGroup(t, 0, change, func(t *testing.T, w *taskGroup) {
				w.startLag.Store(int64(c.lag))
				w.setDesired("work", 1)
				for n := 0; w.starting.Load() == 0; n++ {
					if n > 60_000 {
						t.Fatal("no machine starts")
					}
					time.Sleep(time.Millisecond)
				}
				time.Sleep(c.lag / 2)
				i := w.instances(w.uid)[0]
				t.Log("it leaves at step", i.Step)
				w.give("task", i)
				w.setDesired("work", 0)
				if c.isLost {
					time.Sleep(c.lag / 4)
					w.otherNodeLeads()
				}
				w.after(3*time.Minute, 0, 1, 0)
				w.give("", i)
				w.after(time.Minute, 0, 0, 0)
			})
		})
	}
}

func TestBusyExclusiveInstanceHoldsItsSuccessor(t *testing.T) {
	exclusive := func(s *autoscaling.GroupSpec) {
		withLongTasks(s)
		s.Exclusive = true
	}
	withTaskGroup(t, 1, exclusive, func(_ *testing.T, w *taskGroup) {
		w.give("task", w.first...)
		w.deploy("v2")
		w.after(70*time.Minute, 0, 1, 0)
		w.give("", w.first...)
		w.after(5*time.Minute, 1, 0, 0)
		w.wantDeployed()
	})
}

func TestBusySurplusIsDeployed(t *testing.T) {
	for _, desired := range []int32{1, 0} {
		withTaskGroup(t, 3, nil, func(_ *testing.T, w *taskGroup) {
			w.give("task", w.first...)
			w.setDesired("work", desired)
			w.after(time.Minute, 3, 0, 0)
			w.deploy("v2")
			w.after(8*time.Minute, int(desired), 3, 0)
			w.wantDeployed()
		})
	}
}

func TestBusyCheckStaysWithTheOldVersion(t *testing.T) {
	for _, next := range []*autoscaling.BusyCheck{nil, {Metric: "busy", MaxBusyTime: time.Minute}} {
		withTaskGroup(t, 2, nil, func(_ *testing.T, w *taskGroup) {
			w.give("task", w.first...)
			w.deploy("v2")
			w.edit(func(s *autoscaling.GroupSpec) { s.BusyCheck = next })
			w.after(5*time.Minute, 2, 2, 0)
			w.give("", w.first...)
			w.after(10*time.Second, 2, 0, 0)
		})
	}
}

func TestBusyStandbyFinishesAfterItsHookAndInItsAccessList(t *testing.T) {
	withTaskGroup(t, 1, withPoolAndList, func(t *testing.T, w *taskGroup) {
		ids := []string{string(w.first[0].ID)}
		w.give("task", w.first...)
		w.must(func(tx *fsm.Tx) error {
			_, err := w.ops.CreateLifecycleHook(tx, control.CreateChildRequest[autoscaling.LifecycleHook]{
				Parent: taskGroupName, NewMeta: control.NewMeta{ID: "save"},
				Record: autoscaling.LifecycleHook{
					Transition: autoscaling.TransitionTerminating, HeartbeatTimeout: time.Minute, DefaultResult: autoscaling.ResultAbandon,
				},
			})
			return err
		})
		w.accepted(func(tx *fsm.Tx) (*autoscaling.Activity, error) {
			return w.ops.EnterStandby(tx, control.EnterStandbyRequest{Group: taskGroupName, Instances: ids, Decrement: true})
		})
		w.after(time.Minute, 0, 0, 0)
		w.remove(w.first[0], false)
		w.after(50*time.Second, 0, 0, 0)
		w.after(3*time.Minute, 0, 1, 0)
		if got := w.lists.members("db"); !slices.Equal(got, ids) {
			t.Errorf("the list has %v", got)
		}
	})
}

func TestBusyInstanceIsAwaitedWithoutASignal(t *testing.T) {
	withTaskGroup(t, 1, nil, func(_ *testing.T, w *taskGroup) {
		w.resign()
		w.scheduler.Compute["sim"] = struct {
			providers.Compute
			providers.Executor
		}{w.taskCloud, w.taskCloud}
		w.lead()
		w.give("task", w.first...)
		w.remove(w.first[0], false)
		w.after(5*time.Minute, 1, 1, 0)
		w.give("", w.first...)
		w.after(10*time.Second, 1, 0, 0)
	})
}

func TestBusyInstanceFinishesThroughARestoreOfTheState(t *testing.T) {
	withTaskGroup(t, 1, nil, func(t *testing.T, w *taskGroup) {
		w.give("task", w.first...)
		w.remove(w.first[0], false)
		w.after(time.Minute, 1, 1, 0)
		saved := w.View()
		time.Sleep(time.Minute)
		w.replace(upkeep.Restore(saved))
		w.replace(upkeep.ConfirmRestore(true, w.scheduler.ListHeld(t.Context(), w.View())))
		w.lead()
		w.after(5*time.Minute, 1, 1, 0)
		w.give("", w.first...)
		w.after(10*time.Second, 1, 0, 0)
	})
}

func TestBusyCanaryOutlastsAScaleInAndARollback(t *testing.T) {
	withTaskGroup(t, 2, nil, func(_ *testing.T, w *taskGroup) {
		w.deploy("v2")
		time.Sleep(5 * time.Second)
		w.give("task", w.instances(w.uid)...)
		w.setDesired("work", 0)
		w.after(5*time.Second, 3, 0, 0)
		w.must(func(tx *fsm.Tx) error {
			_, err := w.ops.RollbackGroup(tx, control.GroupRequest{Name: taskGroupName})
			return err
		})
		w.after(3*time.Minute, 2, 1, 0)
	})
}

func TestBusyCommandIsLockedLikeAnyCommand(t *testing.T) {
	withTaskGroup(t, 1, nil, func(t *testing.T, w *taskGroup) {
		w.ops.Ownership.Locked = map[string]bool{"sim": true}
		for command, isAllowed := range map[string]bool{"busy": true, "other": false} {
			err := w.Do(t.Context(), func(tx *fsm.Tx) error {
				tx.LimitedToGroups = true
				_, err := w.ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, taskGroupName, func(s *autoscaling.GroupSpec) {
					s.BusyCheck = &autoscaling.BusyCheck{Command: []string{command}, MaxBusyTime: time.Hour}
				}))
				return err
			})
			if (err == nil) != isAllowed {
				t.Errorf("%s: %v", command, err)
			}
		}
	})
}

func TestBusyCanaryIsWatchedUntilItAnswers(t *testing.T) {
	for _, answers := range []bool{true, false} {
		withTaskGroup(t, 2, nil, func(t *testing.T, w *taskGroup) {
			w.deploy("v2")
			time.Sleep(5 * time.Second)
			canaries := slices.DeleteFunc(w.instances(w.uid), func(i *autoscaling.Instance) bool { return !i.Canary })
			w.give("load", canaries...)
			time.Sleep(2 * time.Minute)
			if state := w.View().Group(w.uid).Refresh.State; state != autoscaling.RefreshCanary {
				t.Fatalf("the refresh is %s while its canary loads", state)
			}
			if !answers {
				time.Sleep(6 * time.Minute)
				w.wantRefresh(autoscaling.RefreshRolledBack)
				return
			}
			w.give("", canaries...)
			time.Sleep(2 * time.Minute)
			w.wantDeployed()
		})
	}
}

// idleFor has the queue stay empty.
func (w *taskGroup) idleFor(d time.Duration) {
	for range d / (5 * time.Second) {
		if _, err := w.scheduler.Samples.Put(w.uid, []metrics.Sample{{Metric: "tasks"}}); err != nil {
			w.t.Fatal(err)
		}
		time.Sleep(5 * time.Second)
	}
}

func TestBusyGroupTriesAVersionAtSizeZero(t *testing.T) {
	for doing, want := range map[string]autoscaling.RefreshState{"": autoscaling.RefreshSuccessful, "load": autoscaling.RefreshRolledBack} {
		withTaskGroup(t, 0, func(s *autoscaling.GroupSpec) { s.Max = 1 }, func(t *testing.T, w *taskGroup) {
			w.must(func(tx *fsm.Tx) error {
				_, err := w.ops.CreateRule(tx, control.CreateChildRequest[autoscaling.Rule]{
					Parent: taskGroupName, NewMeta: control.NewMeta{ID: "tasks"},
					Record: autoscaling.Rule{Load: &autoscaling.LoadRule{
						Metric:      autoscaling.Metric{Source: "push", Name: "tasks", Statistic: autoscaling.StatisticAverage},
						PerInstance: 1, Period: 15 * time.Second, ScaleInWindow: time.Minute, IdleAfter: time.Minute,
					}},
				})
				return err
			})
			w.edit(func(s *autoscaling.GroupSpec) {
				s.Rollout = new(autoscaling.DefaultRollout())
				s.Rollout.OnChange = true
			})
			w.idleFor(2 * time.Minute)
			w.deploy("v2")
			w.idleFor(5 * time.Second)
			tried := w.instances(w.uid)
			if len(tried) != 1 || !tried[0].Canary {
				t.Fatal(w.dump())
			}
			w.give(doing, tried...)
			w.idleFor(7 * time.Minute)
			w.wantRefresh(want)
			w.give("", tried...)
			w.idleFor(3 * time.Minute)
			w.after(0, 0, 0, 0)
			if want == autoscaling.RefreshSuccessful && w.answered() == nil {
				t.Error("the answer of the canary has left with it")
			}
		})
	}
}

func TestBusyVersionWithoutACanaryMustAnswer(t *testing.T) {
	withTaskGroup(t, 0, func(s *autoscaling.GroupSpec) { s.Max = 1 }, func(_ *testing.T, w *taskGroup) {
		w.resign()
		w.setDesired("work", 1)
		w.deploy("v2")
		w.lead()
		time.Sleep(15 * time.Second) // the old version may launch first, and is then replaced after 10 s
		w.give("load", w.instances(w.uid)...)
		time.Sleep(9 * time.Minute)
		w.wantRefresh(autoscaling.RefreshRolledBack)
	})
}

func TestBusyInstanceThatTakesNoSignalEndsAtMaxBusyTime(t *testing.T) {
	withTaskGroup(t, 1, nil, func(_ *testing.T, w *taskGroup) {
		w.refusesSignals.Store(true)
		w.give("task", w.first...)
		w.remove(w.first[0], false)
		w.after(19*time.Minute, 1, 1, 0)
		w.after(7*time.Minute, 1, 0, 1)
	})
}

func TestBusySurplusDoesNotRaiseADesiredThatFollows(t *testing.T) {
	follows := func(s *autoscaling.GroupSpec) { s.DesiredMode = autoscaling.DesiredFollows }
	withTaskGroup(t, 3, follows, func(_ *testing.T, w *taskGroup) {
		w.give("task", w.first...)
		w.setDesired("work", 1)
		w.after(time.Minute, 3, 0, 0)
		w.give("", w.first...)
		w.after(2*time.Minute, 1, 0, 0)
	})
}

type guestCloud struct{ *taskCloud }

func (guestCloud) SignalsGuests() {}

func TestGuestGetsItsShutdownAgainWithinItsStopTimeout(t *testing.T) {
	withTaskGroup(t, 1, nil, func(t *testing.T, w *taskGroup) {
		w.resign()
		w.scheduler.Compute["sim"] = guestCloud{w.taskCloud}
		w.lead()
		w.give("task", w.first...)
		w.remove(w.first[0], false)
		time.Sleep(autoscaling.DefaultStopTimeout - time.Second)
		w.taskCloud.mu.Lock()
		defer w.taskCloud.mu.Unlock()
		if n := w.signals[string(w.first[0].ID)]; n < 2 {
			t.Errorf("%d shutdowns", n)
		}
	})
}

func TestBusyGuestGetsItsShutdownAgain(t *testing.T) {
	withTaskGroup(t, 1, nil, func(t *testing.T, w *taskGroup) {
		w.resign()
		w.scheduler.Compute["sim"] = guestCloud{w.taskCloud}
		w.lead()
		w.give("task", w.first...)
		w.remove(w.first[0], false)
		time.Sleep(10 * time.Minute)
		w.taskCloud.mu.Lock()
		defer w.taskCloud.mu.Unlock()
		if n := w.signals[string(w.first[0].ID)]; n < 5 || n > 20 {
			t.Errorf("%d shutdowns in ten minutes", n)
		}
	})
}
