package process

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling/phrase"
	"github.com/asctl/as/internal/providers"
)

// files is everything that the directory has about one instance.
type files struct {
	record record
	run    *run
	exit   *exit
}

// read reads the files of an instance. It returns false if the machine does not exist.
func (p *Provider) read(instance string) (files, bool, error) {
	var f files
	found, err := readJSON(p.paths.instance(instance, recordFile), &f.record)
	if err != nil || !found {
		return files{}, false, err
	}
	// The order matters: when an exit was read, its run was read before.
	var e exit
	found, err = readJSON(p.paths.instance(f.record.home(), exitFile), &e)
	if err != nil && !errors.Is(err, errCorrupt) {
		return files{}, false, err
	}
	if found {
		f.exit = &e
	}
	if f.run, err = readRun(p.paths, instance); err != nil {
		return files{}, false, err
	}
	return f, true, nil
}

// readRun returns nil if no process was recorded yet. An unreadable record stands for a process that can no longer be
// found.
func readRun(p paths, instance string) (*run, error) {
	var r run
	found, err := readJSON(p.instance(instance, runFile), &r)
	if errors.Is(err, errCorrupt) {
		return &run{}, nil
	}
	if err != nil || !found {
		return nil, err
	}
	return &r, nil
}

// readExit returns nil if no node saw how the process ended.
func (p *Provider) readExit(instance string) *exit {
	var e exit
	if found, err := readJSON(p.paths.instance(instance, exitFile), &e); err != nil || !found {
		return nil
	}
	return &e
}

// awaitExit is readExit for a process that may have ended so recently that this node has yet to record it.
func (p *Provider) awaitExit(f files) *exit {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second) // another child may have its number by now
	defer cancel()
	p.children.awaitReaped(ctx, f.run.PID)
	return p.readExit(f.record.home())
}

// machine returns the current state of the instance.
func (p *Provider) machine(f files) providers.Machine {
	return f.machine(p, f.run != nil && p.alive(f.run.identity))
}

// minUptime is how long a process has to run before its instance may serve: a command that
// cannot work usually ends at once.
const minUptime = time.Second

func (f files) machine(p *Provider, alive bool) providers.Machine {
	m := providers.Machine{
		ID:         f.record.machineID(),
		Zone:       f.record.Spec.Zone,
		Host:       hostID,
		CreateTime: f.record.CreateTime,
		MinUptime:  minUptime,
	}
	if !f.record.released() {
		m.Instance, m.Cluster, m.Incarnation = f.record.Spec.Instance, f.record.Cluster, f.record.Incarnation
		if f.record.Adopted == nil {
			m.Group = f.record.Spec.Group
		}
	}
	if f.record.Address != "" {
		m.Addresses, m.Endpoints = []string{f.record.Address}, f.record.Endpoints
	}
	m.MemoryKills = f.record.memoryKills()
	switch {
	case f.run == nil && f.record.Halted:
		m.State, m.Message = providers.MachineStopped, "stopped before it was started"
	case f.run == nil:
		m.State = providers.MachineCreated
	case alive && f.record.Parked != nil:
		m.State, m.Message = providers.MachineParked, "parked"
	case alive:
		m.State = providers.MachineRunning
	default:
		m.State, m.Message = providers.MachineStopped, "not running"
		if f.record.Spec.Job != nil {
			f.exit = cmp.Or(p.readExit(m.Instance), &exit{}) // it may have ended since its files were read
		} else if f.exit == nil {
			f.exit = p.awaitExit(f)
		}
		if f.exit != nil {
			m.Exit = f.exit.Status
			m.Message = cmp.Or(f.exit.Message, m.Message)
			hasFailed := isSupervised(f.record.Spec) && m.Exit.Code != 0
			if hasFailed && !strings.Contains(m.Message, phrase.LastOutput) { // its supervisor has recorded only the status
				m.Message += p.lastOutput(f.record.home())
			}
		} else if !f.record.Halted {
			m.Message += p.lastOutput(f.record.home()) // only the node that started it could learn its exit status
		}
		m.Message += outOfMemory(m.MemoryKills)
	}
	return m
}

// readTombstone returns nil if the instance was not removed, or if its tombstone has expired.
func (p *Provider) readTombstone(instance string) (*tombstone, error) {
	var t tombstone
	found, err := readJSON(p.paths.tombstone(instance), &t)
	if err != nil || !found {
		return nil, err
	}
	return &t, nil
}
