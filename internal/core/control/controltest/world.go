// Package controltest drives lifecycle, upkeep, reports and control in tests. It has a
// state machine without Raft, a clock that the test moves, counted ids, a platform with
// contents that the test sets, and a world that finishes every step of an instance as a
// provider without faults would.
package controltest

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/fsm/codec"
)

// Start is when every world begins.
const Start = autoscaling.Time(1_800_000_000_000_000) // 2027-01-15T08:00:00Z

// World is a cluster's state with time and ids under the test's control.
type World struct {
	Machine  *fsm.Machine
	Ops      control.Operations
	Platform *Platform
	Now      autoscaling.Time

	// LaunchFails returns why the instance's machine cannot be created; "": it can.
	LaunchFails func(*autoscaling.Instance) string
	// Launch creates the instance's machine in place of the world, if it is set.
	Launch func(*fsm.Tx, *autoscaling.Instance, reports.Machine)
	// SlowDrains lets no pool report that a drain has ended.
	SlowDrains bool
	// ZoneFull has the zones ("a"), or types in a zone ("a/small"), without room for
	// another machine.
	ZoneFull map[string]bool

	ids   ids
	index uint64
}

// New returns an empty cluster named "test".
func New() *World {
	codec.Remember() // each commit checks all invariants
	p := NewPlatform()
	w := &World{Machine: fsm.NewMachine(), Ops: control.Operations{Platform: p}, Platform: p, Now: Start, ZoneFull: map[string]bool{}}
	w.Machine.CheckKeys()
	w.MustDo(func(tx *fsm.Tx) error {
		tx.PutCluster(&autoscaling.Cluster{ID: tx.NewUID(), Name: "test", Incarnation: tx.NewUID(), CreateTime: tx.Now()})
		tx.RaiseStateLevel(fsm.StateLevel, "test")
		return nil
	})
	return w
}

// View returns the current state.
func (w *World) View() fsm.View { return w.Machine.View() }

// Do commits what fn writes. If fn fails, nothing is written.
func (w *World) Do(fn func(*fsm.Tx) error) error {
	b := w.Machine.Begin(1, w.Now, &w.ids)
	err := b.Run(fn)
	if b.Empty() {
		w.Machine.Discard()
		return err
	}
	entry, sealing := b.Seal()
	if sealing != nil {
		return errors.Join(err, sealing)
	}
	w.index++
	if result, ok := w.Machine.Apply(&raft.Log{Index: w.index, Term: 1, Type: raft.LogCommand, Data: entry}).(fsm.Result); !ok || result.Skipped {
		return fmt.Errorf("entry %d was skipped", w.index)
	}
	if broken := w.View().CheckInvariants(); len(broken) > 0 {
		return fmt.Errorf("broken invariants: %s", strings.Join(broken, "; "))
	}
	return err
}

// MustDo is Do for functions that cannot fail.
func (w *World) MustDo(fn func(*fsm.Tx) error) {
	if err := w.Do(fn); err != nil {
		panic(err)
	}
}

// Write is MustDo for functions that refuse nothing.
func (w *World) Write(fn func(*fsm.Tx)) {
	w.MustDo(func(tx *fsm.Tx) error { fn(tx); return nil })
}

// Advance moves the clock.
func (w *World) Advance(d time.Duration) { w.Now = w.Now.Add(d) }

// Group returns a group of the namespace "default", which must exist. If it is DELETED,
// Group returns the newest one of the name.
func (w *World) Group(id string) *autoscaling.Group {
	if g := w.View().GroupByID("default", id); g != nil {
		return g
	}
	for g := range w.View().DeletedGroups("default", id) {
		return g
	}
	panic("there is no group " + id)
}

// ids counts.
type ids struct{ uids, instances uint64 }

func (c *ids) UID() autoscaling.UID {
	c.uids++
	// The first digits count as well, because tokens consist of them.
	return autoscaling.UID(fmt.Sprintf("%08x-0000-4000-8000-%012x", c.uids, c.uids))
}

func (c *ids) InstanceID() autoscaling.InstanceID {
	c.instances++
	return autoscaling.InstanceID(fmt.Sprintf("i-%017x", c.instances))
}

// IDs returns the source of the world's ids, for tests that write without Do.
func (w *World) IDs() fsm.IDs { return &w.ids }
