package v1

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/fsm"
)

// BenchmarkSetDesiredCapacity is the writer's work for one SetDesiredCapacity in a batch of
// 128, on the leader (run, respond, encode, publish) and on a follower (decode, apply). Each
// round changes 1,000 paused groups, as WRITES of bench/ does.
func BenchmarkSetDesiredCapacity(b *testing.B) {
	const groups, batch = 1000, 128
	w := controltest.New()
	w.Machine = fsm.NewMachine() // the follower needs all entries
	follower := fsm.NewMachine()
	index := uint64(0)
	apply := func(m *fsm.Machine, entry []byte) {
		if r, ok := m.Apply(&raft.Log{Index: index, Term: 1, Type: raft.LogCommand, Data: entry}).(fsm.Result); !ok || r.Skipped || r.Err != nil {
			b.Fatalf("entry %d was not applied: %+v", index, r)
		}
	}
	lead := func(functions int, fn func(tx *fsm.Tx, n int) error) []byte {
		run := w.Machine.Begin(1, w.Now, w.IDs())
		for n := range functions {
			if err := run.Run(func(tx *fsm.Tx) error { return fn(tx, n) }); err != nil {
				b.Fatal(err)
			}
		}
		entry, err := run.Seal()
		if err != nil {
			b.Fatal(err)
		}
		index++
		apply(w.Machine, entry)
		return entry
	}
	apply(follower, lead(1, func(tx *fsm.Tx, _ int) error {
		tx.PutCluster(&autoscaling.Cluster{ID: tx.NewUID(), Name: "test"})
		_, _, err := w.Ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
			Namespace: "default", NewMeta: control.NewMeta{ID: "web"}, Template: autoscaling.Template{Provider: "sim"},
		})
		return err
	}))
	apply(follower, lead(groups, func(tx *fsm.Tx, n int) error {
		spec := autoscaling.DefaultGroupSpec()
		spec.Max, spec.Configuration.ID = 10, "web"
		_, err := w.Ops.CreateGroup(tx, control.CreateGroupRequest{
			Namespace: "default", NewMeta: control.NewMeta{ID: fmt.Sprintf("g%d", n)}, Spec: spec, Paused: true,
		})
		return err
	}))

	var leading, following time.Duration
	b.ReportAllocs()
	for done := 0; done < b.N; done += batch {
		w.Now++
		start := cpuTime()
		entry := lead(min(batch, b.N-done), func(tx *fsm.Tx, n int) error {
			call := done + n
			a, err := w.Ops.SetDesiredCapacity(tx, control.SetDesiredCapacityRequest{
				Name:    control.GroupName{Namespace: "default", ID: fmt.Sprintf("g%d", call%groups)},
				Desired: int32(1 + call/groups%9),
			})
			if err != nil {
				return err
			}
			_, err = startedActivity.of(tx, a)
			return err
		})
		middle := cpuTime()
		apply(follower, entry)
		leading, following = leading+middle-start, following+cpuTime()-middle
	}
	b.ReportMetric(float64(leading)/float64(b.N), "leader-cpu-ns/op")
	b.ReportMetric(float64(following)/float64(b.N), "follower-cpu-ns/op")
}

// cpuTime returns the processor time of the process.
func cpuTime() time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		panic(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
