package plan_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

// attached is a world with an attached instance at its first step, and the group.
func attached(t *testing.T, entrusted bool) (*controltest.World, autoscaling.UID, *autoscaling.Instance) {
	t.Helper()
	w := controltest.New()
	w.Platform.Machines["sim/m-1"] = assess.MachineStatus{Running: true, Addresses: []string{"10.9.0.1"}, CreateTime: w.Now}
	var group autoscaling.UID
	w.MustDo(func(tx *fsm.Tx) error {
		_, _, err := w.Ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
			Namespace: "default", NewMeta: control.NewMeta{ID: "app"}, Template: autoscaling.Template{Provider: "sim", StopTimeout: 7 * time.Second},
		})
		if err != nil {
			return err
		}
		spec := autoscaling.DefaultGroupSpec()
		spec.Max, spec.Configuration = 5, autoscaling.ConfigurationRef{ID: "app"}
		g, err := w.Ops.CreateGroup(tx, control.CreateGroupRequest{Namespace: "default", NewMeta: control.NewMeta{ID: "web"}, Spec: spec})
		group = g.UID
		return err
	})
	w.MustDo(func(tx *fsm.Tx) error {
		a, err := w.Ops.AttachInstances(tx, control.AttachInstancesRequest{
			Group: control.GroupName{Namespace: "default", ID: "web"}, MachineIDs: []string{"m-1"}, Entrusted: entrusted,
		})
		if err == nil && a.Status != autoscaling.ActivityInProgress {
			t.Fatalf("refused: %s", a.Message)
		}
		return err
	})
	one := func() *autoscaling.Instance { return slices.Collect(w.View().Instances(group))[0] }
	w.Write(func(tx *fsm.Tx) {
		upkeep.BeginLaunches(tx, group, []autoscaling.InstanceID{one().ID}, upkeep.Survey{})
	})
	return w, group, one()
}

// only is the group's one effect.
func only(t *testing.T, w *controltest.World, group autoscaling.UID, action plan.Action) plan.Machine {
	t.Helper()
	effects := plan.Look(w.View().Reader, group, w.Now, plan.Outside{}).Machines
	if len(effects) != 1 || effects[0].Action != action {
		t.Fatalf("effects %v, want %s", effects, action)
	}
	return effects[0]
}

func TestWhatAnAnswerToAdoptMeans(t *testing.T) {
	tier.Long(t)
	running := providers.Machine{ID: "m-1", State: providers.MachineRunning, Addresses: []string{"10.9.0.1"}}
	for name, c := range map[string]struct {
		answer  providers.Machine
		err     error
		state   autoscaling.InstanceState
		step    autoscaling.Step
		unknown bool
	}{
		"it is ours":                 {answer: running, state: autoscaling.InService},
		"it does not run":            {answer: providers.Machine{ID: "m-1", State: providers.MachineStopped}, state: autoscaling.TerminatingProceed, step: autoscaling.StepRelease},
		"it is another one's":        {err: providers.Errorf(providers.Conflict, "taken"), state: autoscaling.TerminatingProceed, step: autoscaling.StepRelease},
		"there is none":              {err: providers.Errorf(providers.NotFound, "gone"), state: autoscaling.TerminatingProceed, step: autoscaling.StepRelease},
		"we may not":                 {err: providers.Errorf(providers.Unauthorized, "no"), state: autoscaling.TerminatingProceed, step: autoscaling.StepRelease},
		"the provider was not there": {err: providers.Errorf(providers.Unavailable, "later"), state: autoscaling.Pending, step: autoscaling.StepCreate},
		"the outcome is unknown":     {err: fmt.Errorf("time-out"), state: autoscaling.Pending, step: autoscaling.StepCreate, unknown: true},
	} {
		t.Run(name, func(t *testing.T) {
			w, group, i := attached(t, false)
			m := only(t, w, group, plan.Adopt)
			fact, unknown := m.Outcome(c.answer, c.err)
			if unknown != c.unknown {
				t.Errorf("unknown is %t", unknown)
			}
			w.Write(fact)
			if i = w.View().Instance(group, i.ID); i.State != c.state || i.Step != c.step {
				t.Errorf("it is %s at %s, want %s at %s", i.State, i.Step, c.state, c.step)
			}
			if c.state == autoscaling.TerminatingProceed { // the next one has only its mark to take off
				only(t, w, group, plan.Release)
				if g := w.View().Group(group); len(g.Backoffs) != 0 || g.LaunchFailures != 0 {
					t.Errorf("an attachment that failed holds launches: %+v", g.Backoffs)
				}
			}
		})
	}
}

func TestAdoptSpecIsThatOfTheMachineThatWasLookedAt(t *testing.T) {
	tier.Long(t)
	w, _, i := attached(t, true)
	want := providers.AdoptSpec{
		Instance: string(i.ID), Group: "namespaces/default/groups/web", MachineID: "m-1", CreateTime: w.Now.Std(), StopTimeout: 7 * time.Second, Entrusted: true,
	}
	if got := plan.AdoptSpec(w.View().Reader, i); got != want {
		t.Errorf("spec %+v, want %+v", got, want)
	}
}

// Listings confirm an attached machine whose adoption got no response, and report
// attached machines that are missing.
func TestListingsOfAttachedMachines(t *testing.T) {
	tier.Long(t)
	w, group, i := attached(t, false)
	inventory := plan.Inventory{Provider: "sim", Lag: time.Second}
	compare := func(at time.Duration, machines ...providers.Machine) (facts []plan.Fact, strangers []providers.Machine) {
		v := w.View()
		return inventory.Compare(plan.Listing{Hosts: []plan.HostListing{{Machines: machines, Before: v, Began: at}}, Now: v})
	}
	// The machine is not adopted yet, so its absence from a listing means nothing.
	for at := range 3 {
		if facts, _ := compare(time.Duration(at) * time.Minute); len(facts) != 0 {
			t.Fatal("a machine is missed that was not adopted yet")
		}
	}
	ours := providers.Machine{ID: "m-1", Instance: string(i.ID), State: providers.MachineRunning, Addresses: []string{"10.9.0.1"}}
	ours.Type = "large"
	facts, _ := compare(4*time.Minute, ours)
	if len(facts) != 1 {
		t.Fatalf("%d facts of a machine that bears our mark, want 1", len(facts))
	}
	w.Write(facts[0])
	if i = w.View().Instance(group, i.ID); i.State != autoscaling.InService || !i.Adopted || i.Addresses[0] != "10.9.0.1" {
		t.Fatalf("it is %s, adopted %t, at %v", i.State, i.Adopted, i.Addresses)
	}
	if i.InstanceType != "large" {
		t.Errorf("it has the type %q, and so not the price of its machine", i.InstanceType)
	}
	if facts, _ = compare(5*time.Minute, ours); len(facts) != 0 {
		t.Errorf("%d facts of what is known", len(facts))
	}
	// From here on it is missed like any other.
	compare(6 * time.Minute)
	if facts, _ = compare(7 * time.Minute); len(facts) != 1 {
		t.Errorf("%d facts of a machine that vanished, want 1", len(facts))
	}
	// Our mark may be off already while we wait to hear so.
	w.MustDo(func(tx *fsm.Tx) error {
		_, err := w.Ops.DetachInstances(tx, control.DetachInstancesRequest{Group: control.GroupName{Namespace: "default", ID: "web"}, Instances: []string{string(i.ID)}})
		return err
	})
	only(t, w, group, plan.Release)
	for at := range 3 {
		if facts, _ := compare(time.Duration(8+at) * time.Minute); len(facts) != 0 {
			t.Fatal("a machine is missed that is being released")
		}
	}
}

func TestMachinesOfAnAdoptedIncarnationAreOurs(t *testing.T) {
	tier.Long(t)
	w, group, i := attached(t, true)
	w.Drive()
	machine := providers.Machine{ID: "m-1", Instance: string(i.ID), Incarnation: "before", State: providers.MachineRunning}
	stranger := func() bool { return plan.IsStranger(w.View(), "sim", machine, string(w.View().Cluster().Incarnation)) }
	w.Write(func(tx *fsm.Tx) {
		ended := *tx.Instance(group, i.ID)
		ended.State, ended.Step, ended.Deadline, ended.EndTime = autoscaling.Terminated, autoscaling.StepNone, 0, tx.Now()
		tx.PutInstance(&ended)
	})
	if stranger() {
		t.Error("a machine of another incarnation is taken for ours")
	}
	w.Write(func(tx *fsm.Tx) {
		c := *tx.Cluster()
		c.AcceptedIncarnations = []autoscaling.UID{"before"}
		tx.PutCluster(&c)
	})
	if !stranger() {
		t.Error("the machine of an instance that has ended stays")
	}
	if machine.Instance = "i-other"; stranger() {
		t.Error("a machine that the state does not know is taken for ours")
	}
}

func TestStrangersAreNotThoseThatWereLetGo(t *testing.T) {
	tier.Long(t)
	w, group, i := attached(t, false)
	incarnation := string(w.View().Cluster().Incarnation)
	ours := providers.Machine{ID: "m-1", Instance: string(i.ID), Incarnation: incarnation, State: providers.MachineRunning}
	stranger := func() bool { return plan.IsStranger(w.View(), "sim", ours, incarnation) }
	if stranger() {
		t.Error("an instance's own machine is a stranger")
	}
	w.Drive()
	w.MustDo(func(tx *fsm.Tx) error {
		_, err := w.Ops.DetachInstances(tx, control.DetachInstancesRequest{
			Group: control.GroupName{Namespace: "default", ID: "web"}, Instances: []string{string(i.ID)}, Decrement: true,
		})
		return err
	})
	w.Drive()
	if w.View().Released("sim", "m-1") == nil || stranger() {
		t.Error("a released machine that still bears our mark is a stranger")
	}
	// The instance is forgotten after a week, the machine is not.
	w.Write(func(tx *fsm.Tx) { tx.DeleteInstance(group, i.ID) })
	if stranger() {
		t.Error("a released machine is a stranger when its instance is forgotten")
	}
	if ours.ID = "m-2"; !stranger() {
		t.Error("a machine of no instance is no stranger")
	}
}
