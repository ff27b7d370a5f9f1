package upkeep_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
)

// holdSize is the size of the group whose changes BenchmarkHold measures.
const holdSize = 100_000

// errMeasured undoes what a measured function has written.
var errMeasured = errors.New("measured")

// fleet is a large group that is written without the checks of a story.
type fleet struct {
	*story.Story
	index uint64
	group autoscaling.UID
}

func newFleet(t testing.TB, size int, spec string, change func(n int, i *autoscaling.Instance)) *fleet {
	f := &fleet{Story: story.Run("configuration web", "group web min=0 max=300000 desired=0 configuration=web zones=a,b,c "+spec), index: 1 << 20}
	f.group = f.Group("web").UID
	version := f.View().Group(f.group).Configuration
	f.commit(t, func(tx *fsm.Tx) error {
		tx.ChangeGroup(f.group, func(g *autoscaling.Group) bool { g.Desired = int32(size); return true })
		c := tx.ConfigurationByID("default", version.ID)
		for n := range size {
			i := &autoscaling.Instance{
				InstanceSpec: &autoscaling.InstanceSpec{
					Group: f.group, Zone: []string{"a", "b", "c"}[n%3], Configuration: c.UID, Version: c.Latest,
					Provider: "sim", Origin: autoscaling.OriginCreated, Weight: 1,
				},
				ID: tx.NewInstanceID(), State: autoscaling.InService, Health: autoscaling.HealthHealthy,
				MachineID: "m", MachineRunning: true, Served: true,
				CreateTime: tx.Now(), StateTime: tx.Now(),
				Timeline: autoscaling.NewTimeline(autoscaling.TimelineEntry{State: autoscaling.InService, Time: tx.Now()}),
			}
			if change != nil {
				change(n, i)
			}
			tx.PutInstance(i)
		}
		return nil
	})
	return f
}

func (f *fleet) commit(t testing.TB, fn func(*fsm.Tx) error) {
	batch := f.Machine.Begin(1, f.Now, f.IDs())
	if err := batch.Run(fn); err != nil {
		t.Fatal(err)
	}
	entry, err := batch.Seal()
	if err != nil {
		t.Fatal(err)
	}
	f.index++
	if result, ok := f.Machine.Apply(&raft.Log{Index: f.index, Term: 1, Type: raft.LogCommand, Data: entry}).(fsm.Result); !ok || result.Skipped {
		t.Fatal("the entry was skipped")
	}
}

// hold returns how long fn runs.
func (f *fleet) hold(fn func(*fsm.Tx) error) time.Duration {
	batch := f.Machine.Begin(1, f.Now, f.IDs())
	took := time.Duration(0)
	_ = batch.Run(func(tx *fsm.Tx) error {
		start := time.Now()
		err := fn(tx)
		took = time.Since(start)
		return errors.Join(err, errMeasured)
	})
	f.Machine.Discard()
	return took
}

// BenchmarkHold measures how long the decisions of a pass, and requests, hold the writer if
// the group has 100,000 instances.
func BenchmarkHold(b *testing.B) {
	for _, c := range []struct {
		name, spec string
		change     func(n int, i *autoscaling.Instance)
		prepare    func(*autoscaling.Group)
	}{
		{name: "overdue", change: func(n int, i *autoscaling.Instance) {
			if n%1000 == 0 {
				i.State, i.Step, i.Deadline = autoscaling.TerminatingProceed, autoscaling.StepStop, 1
			}
		}},
		{name: "unhealthy", change: func(n int, i *autoscaling.Instance) {
			if n%1000 == 0 {
				i.Health = autoscaling.HealthUnhealthy
				i.SetUnhealthy(autoscaling.SourceProvider, "", story.Run().Now)
			}
		}},
		{name: "surplus", prepare: func(g *autoscaling.Group) { g.Desired -= 10 }},
		{name: "weighted surplus", change: func(n int, i *autoscaling.Instance) {
			i.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.Weight = int32(1 + n%2) })
		}, prepare: func(g *autoscaling.Group) { g.Desired -= 10 }},
		{name: "uneven zones", change: func(n int, i *autoscaling.Instance) {
			if n < 1000 {
				i.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.Zone = "a" })
			}
		}, prepare: func(g *autoscaling.Group) { g.ZoneRebalance = true }},
		{name: "deletion", prepare: func(g *autoscaling.Group) { g.State = autoscaling.GroupDeleting }},
		{name: "deletion at its end", change: func(n int, i *autoscaling.Instance) {
			if n < holdSize-1000 {
				i.State, i.Step = autoscaling.TerminatingProceed, autoscaling.StepStop
			}
		}, prepare: func(g *autoscaling.Group) { g.State = autoscaling.GroupDeleting }},
	} {
		b.Run(c.name, func(b *testing.B) {
			f := newFleet(b, holdSize, c.spec, c.change)
			if c.prepare != nil {
				f.commit(b, func(tx *fsm.Tx) error {
					a := &autoscaling.Activity{ID: tx.NewActivityID(), Group: f.group, Kind: autoscaling.DeleteGroup, Status: autoscaling.ActivityInProgress}
					tx.PutActivity(a)
					tx.ChangeGroup(f.group, func(g *autoscaling.Group) bool { g.DeleteActivity = a.ID; c.prepare(g); return true })
					return nil
				})
			}
			holds := map[string][]time.Duration{}
			for b.Loop() {
				for _, d := range plan.Look(f.View().Reader, f.group, f.Now, plan.Outside{}).Decisions {
					holds[d.Name] = append(holds[d.Name], f.hold(func(tx *fsm.Tx) error { return d.Apply(tx, f.Ops) }))
				}
			}
			for name, all := range holds {
				slices.Sort(all)
				b.ReportMetric(1000*all[len(all)/2].Seconds(), name+"-ms")
			}
		})
	}
}
