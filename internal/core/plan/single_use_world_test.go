package plan_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	script "github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/providers"
)

// runners is the single-use group web with its queue. Each instance in service takes one task, and then powers off.
type runners struct {
	*script.Story
	t     *testing.T
	rules *plan.Rules

	waiting []time.Duration
	running map[autoscaling.InstanceID]autoscaling.Time // until when
	done    int
	sample  metrics.Level
	// broken has the versions whose machines take no task, and how long after their launch they power off.
	broken map[int32]time.Duration
	began  map[autoscaling.InstanceID]autoscaling.Time
}

var runnersName = control.GroupName{Namespace: "default", ID: "web"}

// newRunners returns a group of at most 10, with a load rule whose metric is read every 7 s.
func newRunners(t *testing.T, edit func(*autoscaling.GroupSpec)) *runners {
	w := &runners{
		Story: script.After("configuration web; group web min=0 max=10 configuration=web"), t: t,
		running: map[autoscaling.InstanceID]autoscaling.Time{}, began: map[autoscaling.InstanceID]autoscaling.Time{},
		broken: map[int32]time.Duration{},
	}
	w.rules = plan.NewRules(w.Now)
	err := w.edit(func(g *autoscaling.GroupSpec) {
		g.SingleUse = true
		g.MaxInstanceLifetime = 3 * time.Hour
		g.MinUptime = new(5 * time.Second)
		g.Rollout = new(autoscaling.DefaultRollout())
		g.Rollout.OnChange = true
		if edit != nil {
			edit(g)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	w.MustDo(func(tx *fsm.Tx) error {
		_, err := w.Ops.CreateRule(tx, control.CreateChildRequest[autoscaling.Rule]{
			Parent: runnersName, NewMeta: control.NewMeta{ID: "tasks"},
			Record: autoscaling.Rule{Load: &autoscaling.LoadRule{
				Metric: autoscaling.Metric{Source: "push", Name: "tasks", Statistic: autoscaling.StatisticAverage}, PerInstance: 1,
				Period: 15 * time.Second, ScaleInWindow: time.Minute, IdleAfter: 5 * time.Minute,
			}},
		})
		return err
	})
	return w
}

func (w *runners) edit(edit func(*autoscaling.GroupSpec)) error {
	return w.Do(func(tx *fsm.Tx) error {
		_, err := w.Ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, runnersName, edit))
		return err
	})
}

func (w *runners) Datapoints(autoscaling.UID, metrics.Window) []autoscaling.Datapoint { return nil }

func (w *runners) Level(autoscaling.UID, metrics.Window) metrics.Level { return w.sample }

func (w *runners) enqueue(n int, each time.Duration) {
	w.waiting = append(w.waiting, slices.Repeat([]time.Duration{each}, n)...)
}

func (w *runners) instances() []*autoscaling.Instance {
	return slices.Collect(w.View().Instances(w.Group("web").UID))
}

// pass lets the time pass, and fails the test if a task is cut.
func (w *runners) pass(d time.Duration) {
	w.t.Helper()
	for range d / time.Second {
		w.Advance(time.Second)
		if w.Now.Sub(w.sample.Time) >= 7*time.Second {
			w.sample = metrics.Level{Present: true, Newest: float64(len(w.waiting) + len(w.running)), Time: w.Now}
		}
		w.apply(w.evaluate())
		w.work()
		w.Drive()
		for id := range w.running {
			if i := w.View().FindInstance(id); i.Finish() != nil { // the world ends such a task with the stop
				delete(w.running, id)
			} else if i.Stopped {
				w.t.Fatalf("the task of %s was cut: %s", id, i.StatusReason)
			}
		}
	}
}

func (w *runners) evaluate() plan.RuleOutcome {
	in := plan.RuleInputs{Operations: w.Ops, AlarmInputs: plan.AlarmInputs{Samples: w}}
	return w.rules.Evaluate(w.View().Reader, w.Group("web"), w.Now, in)
}

func (w *runners) apply(o plan.RuleOutcome) {
	if o.Backlog != nil {
		w.Write(o.Backlog)
	}
	if o.Change != nil {
		w.Write(func(tx *fsm.Tx) { w.Ops.ApplyRuleChange(tx, *o.Change) })
	}
}

func (w *runners) work() {
	for _, i := range w.instances() {
		if i.MachineID == "" || i.Stopped {
			continue
		}
		w.began[i.ID] = i.MachineCreateTime
		uptime, isBroken := w.broken[i.Version]
		end, hasTask := w.running[i.ID]
		switch {
		case isBroken && w.Now.Sub(i.MachineCreateTime) >= uptime:
			w.powerOff(i)
		case hasTask && w.Now >= end:
			w.done++
			w.powerOff(i)
		case !isBroken && !hasTask && i.Served && len(w.waiting) > 0:
			w.running[i.ID] = w.Now.Add(w.waiting[0])
			w.waiting = w.waiting[1:]
		}
	}
}

func (w *runners) powerOff(i *autoscaling.Instance) {
	w.list(i, providers.Machine{State: providers.MachineStopped, PoweredOff: true})
}

// list shows the instance's machine in two listings, and confirms it if it is asked for.
func (w *runners) list(i *autoscaling.Instance, m providers.Machine) {
	delete(w.running, i.ID)
	m.ID, m.Instance = i.MachineID, string(i.ID)
	v := plan.Inventory{Provider: i.Provider, Doubts: true}
	l := plan.Listing{Now: w.View(), Whole: true, Hosts: []plan.HostListing{{Before: w.View(), Machines: []providers.Machine{m}}}}
	v.Compare(l)
	facts, _ := v.Compare(l)
	for _, s := range v.Suspects() {
		if s.Instance.ID == i.ID {
			facts = append(facts, v.Confirm(s, m, nil))
		}
	}
	for _, f := range facts {
		w.Write(f)
	}
}

func (w *runners) want(done, launched, live int) {
	w.t.Helper()
	if w.done != done || len(w.began) != launched || len(w.instances()) != live {
		w.t.Fatalf("%d tasks done, %d instances launched and %d live, want %d, %d and %d",
			w.done, len(w.began), len(w.instances()), done, launched, live)
	}
}

func (w *runners) wantRefresh(state autoscaling.RefreshState) {
	w.t.Helper()
	if f := w.Group("web").Refresh; f.State != state {
		w.t.Fatalf("the refresh is %s (%s), want %s", f.State, f.Message(), state)
	}
}

// wantDoctor checks that the warnings and errors contain the texts, or without texts that there are none.
func (w *runners) wantDoctor(texts ...string) {
	w.t.Helper()
	found := slices.DeleteFunc(explain.GroupFindings(w.View().Reader, w.Group("web"), w.Now),
		func(f explain.Finding) bool { return f.Severity == explain.Notice })
	isMissing := func(text string) bool { return !strings.Contains(fmt.Sprint(found), text) }
	if slices.ContainsFunc(texts, isMissing) || len(texts) == 0 && len(found) > 0 {
		w.t.Fatalf("doctor finds %v, want %q", found, texts)
	}
}

func (w *runners) bill() {
	w.Write(func(tx *fsm.Tx) {
		tx.PutProviderStore(&autoscaling.ProviderStore{Provider: assess.ProviderOf(tx.Reader, w.Group("web")), Catalog: &autoscaling.Catalog{
			Currency: "EUR", BillingPeriod: time.Hour, Types: []autoscaling.MachineType{{Name: "default", HourlyPrice: 0.01}},
		}})
	})
}
