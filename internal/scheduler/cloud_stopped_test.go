package scheduler

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/hetznertest"
)

// stopOnStandby returns once the state has the end of the machine.
func (w *attachWorld) stopOnStandby() {
	w.must(func(tx *fsm.Tx) error {
		_, err := w.ops.EnterStandby(tx, control.EnterStandbyRequest{
			Group: theGroup, Instances: []string{string(w.instance().ID)}, Decrement: true,
		})
		return err
	})
	w.settle(0)
	w.powerOff()
	w.eventually(5*time.Minute, "the state has the end", func() bool { return w.instance().Stopped })
}

// exitStandby returns why the request is refused, or "".
func (w *attachWorld) exitStandby(req control.ExitStandbyRequest) (refusal string) {
	req.Group = theGroup
	req.Instances = []string{string(w.instance().ID)}
	w.must(func(tx *fsm.Tx) error {
		a, err := w.ops.ExitStandby(tx, req)
		if err == nil && a.Status == autoscaling.ActivityRejected {
			refusal = a.Message.String()
		}
		return err
	})
	return refusal
}

func (w *attachWorld) wantServesAlone() {
	w.t.Helper()
	w.settle(1)
	w.pass(3 * time.Minute)
	if i := w.instance(); i == nil || i.State != autoscaling.InService || w.launched(w.web) != 1 {
		w.t.Fatalf("the machine does not serve\n%s", w.dump())
	}
}

func TestCloudMachineMayBeStoppedAndStartedOnStandby(t *testing.T) {
	onBothPlatforms(t, map[string]func(*testing.T, *attachWorld){
		"it returns after its start, also under a new leader": func(_ *testing.T, w *attachWorld) {
			w.stopOnStandby()
			w.failOver()
			w.powerOn()
			w.pass(2 * time.Minute)
			if refusal := w.exitStandby(control.ExitStandbyRequest{}); refusal != "" {
				w.t.Fatal(refusal)
			}
			w.wantServesAlone()
		},
		"it returns right after its start, before a listing shows that": func(_ *testing.T, w *attachWorld) {
			w.stopOnStandby()
			w.powerOn()
			w.eventually(time.Minute, "the platform shows it running", func() bool {
				runs, _ := w.scheduler.Compute["sim"].(providers.RunChecker).Runs(w.t.Context(), w.id)
				return runs
			})
			if !w.instance().Stopped {
				w.t.Fatal("a listing was first")
			}
			if refusal := w.exitStandby(control.ExitStandbyRequest{Runs: map[autoscaling.InstanceID]bool{w.instance().ID: true}}); refusal != "" {
				w.t.Fatal(refusal)
			}
			w.wantServesAlone()
		},
		"it is refused and kept while it is off": func(t *testing.T, w *attachWorld) {
			w.stopOnStandby()
			if refusal := w.exitStandby(control.ExitStandbyRequest{}); !strings.Contains(refusal, "asctl instance remove") {
				t.Errorf("the refusal is %q", refusal)
			}
			w.pass(time.Hour)
			w.want("off, labelled")
		},
	})
}

func TestCloudStateThatIsUnknownRevivesNothing(t *testing.T) {
	inAttachWorld(t, "hetzner", func(t *testing.T, w *attachWorld) {
		w.stopOnStandby()
		w.onMachine(func(s *hetznertest.Server) { s.Status = "unknown" }, nil)
		w.pass(5 * time.Minute)
		if !w.instance().Stopped {
			t.Fatalf("the machine counts as running\n%s", w.dump())
		}
		w.powerOn()
		w.eventually(5*time.Minute, "it runs again", func() bool { return !w.instance().Stopped })
	})
}

var (
	deregistration = autoscaling.LifecycleHook{NotificationTarget: "receiver"}
	inspection     = autoscaling.LifecycleHook{Causes: []autoscaling.HookCause{autoscaling.CauseUnhealthy}}
)

func (w *attachWorld) addTerminatingHook(h autoscaling.LifecycleHook) {
	h.ID = "hook"
	h.Group = w.web
	h.Transition = autoscaling.TransitionTerminating
	h.HeartbeatTimeout = 2 * time.Hour
	h.DefaultResult = autoscaling.ResultContinue
	w.must(func(tx *fsm.Tx) error {
		tx.PutLifecycleHook(&h)
		return nil
	})
}

// crashIntoHook returns when the machine waits in the hook, and its successor serves.
func (w *attachWorld) crashIntoHook(h autoscaling.LifecycleHook) {
	w.t.Helper()
	w.addTerminatingHook(h)
	w.powerOff()
	w.pass(10 * time.Minute)
	w.want("off, labelled")
	if w.instance().State != autoscaling.TerminatingWait || w.inState(w.web, autoscaling.InService) != 1 {
		w.t.Fatalf("it does not wait beside its successor\n%s", w.dump())
	}
}

// crashServing powers off the machines of Hetzner that run.
func (w *attachWorld) crashServing() {
	w.hetzner.With(func(p *hetznertest.Project) {
		for _, s := range p.Servers {
			s.Status = "off"
		}
	})
	w.pass(10 * time.Minute)
}

func (w *attachWorld) wantStates(want ...autoscaling.InstanceState) {
	w.t.Helper()
	var got []autoscaling.InstanceState
	for _, i := range w.instances(w.web) {
		got = append(got, i.State)
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		w.t.Fatalf("the states are %v, want %v\n%s", got, want, w.dump())
	}
}

func TestCloudMachineThatIsOffPassesItsHooks(t *testing.T) {
	waitsUntilDeadline := func(h autoscaling.LifecycleHook) func(*testing.T, *attachWorld) {
		return func(_ *testing.T, w *attachWorld) {
			w.crashIntoHook(h)
			w.failOver()
			w.pass(time.Hour)
			w.want("off, labelled")
			w.pass(time.Hour)
			w.want("gone")
		}
	}
	onBothPlatforms(t, map[string]func(*testing.T, *attachWorld){
		"a hook with a target": waitsUntilDeadline(deregistration),
		"the inspection hook":  waitsUntilDeadline(inspection),
		"no hook of which nobody is told": func(_ *testing.T, w *attachWorld) {
			w.addTerminatingHook(autoscaling.LifecycleHook{})
			w.powerOff()
			w.pass(10 * time.Minute)
			w.want("gone")
		},
		"the deletion of the group ends the wait": func(_ *testing.T, w *attachWorld) {
			w.crashIntoHook(deregistration)
			w.must(func(tx *fsm.Tx) error {
				_, err := w.ops.DeleteGroup(tx, control.DeleteGroupRequest{Name: theGroup, Force: true})
				return err
			})
			w.pass(5 * time.Minute)
			w.want("gone")
		},
	})
}

func TestCloudMachineThatIsOffDelaysNoSuccessor(t *testing.T) {
	const serves, waits = autoscaling.InService, autoscaling.TerminatingWait
	for name, test := range map[string]func(*testing.T, *attachWorld){
		"one is kept for inspection": func(_ *testing.T, w *attachWorld) {
			w.crashIntoHook(inspection)
			w.crashServing()
			w.wantStates(serves, waits)
			w.want("off, labelled")
		},
		"each is deregistered": func(_ *testing.T, w *attachWorld) {
			w.crashIntoHook(deregistration)
			w.crashServing()
			w.wantStates(serves, waits, waits)
		},
		"they go if they use up the runaway bound": func(_ *testing.T, w *attachWorld) {
			w.must(func(tx *fsm.Tx) error {
				tx.ChangeGroup(w.web, func(g *autoscaling.Group) bool { g.Max = 1; return true })
				return nil
			})
			w.crashIntoHook(deregistration)
			w.crashServing()
			w.wantStates(serves)
		},
		"it goes if it uses up the cloud's quota": func(_ *testing.T, w *attachWorld) {
			w.hetzner.With(func(p *hetznertest.Project) { p.Quota = 1 })
			w.addTerminatingHook(inspection)
			w.crashServing()
			w.wantStates(serves)
		},
		"a lost one does not wait": func(_ *testing.T, w *attachWorld) {
			w.addTerminatingHook(deregistration)
			w.hetzner.With(func(p *hetznertest.Project) { p.Servers = nil })
			w.pass(10 * time.Minute)
			w.wantStates(serves)
		},
		"its deletion by others ends the wait": func(_ *testing.T, w *attachWorld) {
			w.crashIntoHook(inspection)
			w.hetzner.With(func(p *hetznertest.Project) { p.Servers = p.Servers[1:] })
			w.pass(10 * time.Minute)
			w.wantStates(serves)
		},
	} {
		t.Run(name, func(t *testing.T) { inAttachWorld(t, "hetzner", test) })
	}
}

func TestCloudRentsNothingForAnAttachThatFails(t *testing.T) {
	onBothPlatforms(t, map[string]func(*testing.T, *attachWorld){
		"the machine is off by then": func(t *testing.T, w *attachWorld) {
			w.makeFree()
			w.afterInspect = w.powerOff
			w.attachIt(true)
			w.pass(15 * time.Minute)
			if desired := w.View().Group(w.web).Desired; desired != 0 || len(w.instances(w.web)) != 0 {
				t.Fatalf("desired is %d\n%s", desired, w.dump())
			}
		},
	})
}

func TestHetznerServerWithProtectionStaysAndSaysWhy(t *testing.T) {
	inAttachWorld(t, "hetzner", func(t *testing.T, w *attachWorld) {
		protect := func(is bool) { w.onMachine(func(s *hetznertest.Server) { s.Protection.Delete = is }, nil) }
		protect(true)
		w.setDesired("web", 0)
		w.pass(10 * time.Minute)
		w.want("off, labelled")
		if i := w.instance(); !strings.Contains(i.StatusReason.String(), "hcloud server disable-protection "+w.id) {
			t.Fatalf("the reason is %q", i.StatusReason)
		}
		protect(false)
		w.pass(5 * time.Minute)
		w.want("gone")
	})
}
