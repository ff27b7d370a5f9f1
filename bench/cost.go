package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster/backup"
	"github.com/asctl/as/internal/fsm"
)

const (
	costGoal = "COST"
	// The most that a year of costs may take for 10,000 groups, and that asctl and the leader may need to list them.
	costMemoryBar = 100 << 20
	costCPUBar    = 2 * time.Second
)

// costYear is a state whose groups have had one priced machine each since a year ago.
type costYear struct {
	machine *fsm.Machine
	ids     countedIDs
	entries uint64
}

// measureCost measures the records of a year's costs, and asctl cost on a cluster that has taken them over. It runs
// only if it is named.
func measureCost(ctx context.Context, o options, dir string, r *report) error {
	if !o.only[costGoal] {
		return nil
	}
	groups := o.size(idleGroups)
	add := func(what, unit string, runs ...float64) {
		r.add(row{Goal: costGoal, What: fmt.Sprintf("%d groups: %s", groups, what), Unit: unit, OurRuns: runs})
	}
	var view fsm.View
	for _, c := range []struct {
		name  string
		every int // days between changes of the price
	}{{"steady", 366}, {"changed each week", 7}} {
		year, err := newCostYear(groups, c.every)
		if err != nil {
			return err
		}
		view = year.machine.View()
		size, err := accountBytes(view)
		if err != nil {
			return err
		}
		add("log entries in a year, "+c.name, "entries", float64(year.entries-1))
		add("memory for a year, "+c.name, "MiB", float64(size)/(1<<20))
		if size > costMemoryBar {
			return fmt.Errorf("a year of costs takes %d MiB", size>>20)
		}
	}
	return measureCostCommand(ctx, o, dir, view, add)
}

// newCostYear lets the leader update each account daily, as its hourly sweep would.
func newCostYear(groups, every int) (*costYear, error) {
	y := &costYear{machine: fsm.NewMachine()}
	start := autoscaling.TimeOf(time.Now().AddDate(0, 0, -365))
	setPrice := func(tx *fsm.Tx, day int) {
		types := []autoscaling.MachineType{{Name: "small", HourlyPrice: 0.05 + float64(day)/1e4}}
		tx.PutProviderStore(&autoscaling.ProviderStore{Provider: "cloud", Catalog: &autoscaling.Catalog{Currency: "EUR", Types: types}})
	}
	err := y.commit(start, func(tx *fsm.Tx) {
		tx.PutCluster(&autoscaling.Cluster{ID: tx.NewUID(), Incarnation: tx.NewUID(), Name: "main"})
		setPrice(tx, 0)
		for n := range groups {
			g := &autoscaling.Group{State: autoscaling.GroupActive}
			g.Meta = autoscaling.Meta{UID: tx.NewUID(), Namespace: "default", ID: fmt.Sprint("g", n)}
			g.Max = 1
			g.Desired = 1
			tx.PutGroup(g)
			i := checkedInstance(tx, g.UID)
			i.InstanceSpec = &autoscaling.InstanceSpec{Group: g.UID, Provider: "cloud", InstanceType: "small"}
			tx.PutInstance(i)
		}
	})
	accounts := y.machine.View().Accounts()
	for day := 1; day < 365 && err == nil; day++ {
		err = y.commit(start.Add(time.Duration(day)*autoscaling.CostDayLength), func(tx *fsm.Tx) {
			if day%every == 0 {
				setPrice(tx, day)
			}
			for _, group := range accounts {
				tx.UpdateAccount(group)
			}
		})
	}
	return y, err
}

func (y *costYear) commit(now autoscaling.Time, fn func(*fsm.Tx)) error {
	b := y.machine.Begin(1, now, &y.ids)
	err := b.Run(func(tx *fsm.Tx) error {
		fn(tx)
		return nil
	})
	if err != nil || b.Empty() {
		return err
	}
	entry, err := b.Seal()
	if err != nil {
		return err
	}
	y.entries++
	y.machine.ApplyBatch([]*raft.Log{{Index: y.entries, Term: 1, Data: entry}})
	return nil
}

// accountBytes returns by how much the state's accounts enlarge the heap of a node that has read it.
func accountBytes(with fsm.View) (int64, error) {
	without := with.Draft(with.Stamp(), &countedIDs{})
	without.KeepAccounts(fsm.NewMachine().View())
	var heaps []int64
	for _, v := range []fsm.View{with, without.View()} {
		var snapshot bytes.Buffer
		if err := v.Encode(&snapshot); err != nil {
			return 0, err
		}
		read, err := fsm.ReadView(&snapshot)
		if err != nil {
			return 0, err
		}
		snapshot = bytes.Buffer{}
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		heaps = append(heaps, int64(stats.HeapAlloc))
		runtime.KeepAlive(read)
	}
	runtime.KeepAlive(with)
	return heaps[0] - heaps[1], nil
}

func measureCostCommand(ctx context.Context, o options, dir string, state fsm.View, add func(string, string, ...float64)) error {
	t, err := openTestbed(ctx, o, dir)
	if err != nil {
		return err
	}
	defer t.close()
	var saved bytes.Buffer
	if err := backup.Write(ctx, &saved, state, 1, nil); err != nil {
		return err
	}
	file := filepath.Join(dir, "year.snapshot")
	if err := os.WriteFile(file, saved.Bytes(), 0o600); err != nil {
		return err
	}
	if _, _, err := t.timeAsctl(ctx, o, "snapshot", "restore", file, "--take-over", "--yes", "--timeout", "5m"); err != nil {
		return err
	}
	for _, line := range []string{"cost -A", "cost -A --since 365d -o csv"} {
		var runs []float64
		for range o.repeat {
			rows, cpu, err := t.timeAsctl(ctx, o, strings.Fields(line)...)
			if err != nil {
				return err
			}
			if rows <= state.GroupCount() {
				return fmt.Errorf("asctl %s has printed only %d lines", line, rows)
			}
			runs = append(runs, cpu.Seconds())
		}
		add("CPU time of asctl and the leader for "+line, "s", runs...)
		if median(runs) > costCPUBar.Seconds() {
			return fmt.Errorf("asctl %s took %.1f s of CPU time", line, median(runs))
		}
	}
	return nil
}

// timeAsctl runs the asctl that is beside asserver. It returns the lines of its output, and its CPU time with the leader's.
func (t *testbed) timeAsctl(ctx context.Context, o options, args ...string) (lines int, cpu time.Duration, err error) {
	command := exec.CommandContext(ctx, filepath.Join(filepath.Dir(o.asserver), "asctl"), append(args, "--addr", t.leader.GRPC)...)
	var stderr strings.Builder
	command.Stderr = &stderr
	before, err := cpuTime(t.leader.Pid())
	if err != nil {
		return 0, 0, err
	}
	out, err := command.Output()
	if err != nil {
		return 0, 0, fmt.Errorf("asctl %s: %w: %s", args[0], err, &stderr)
	}
	after, err := cpuTime(t.leader.Pid())
	return bytes.Count(out, []byte("\n")), after - before + command.ProcessState.UserTime() + command.ProcessState.SystemTime(), err
}
