package process

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"github.com/asctl/as/internal/providers"
)

// parked is the part of a record that says that the instance's processes may be stopped.
type parked struct {
	// Others are the processes outside the command's process group, parents before their children.
	Others []identity `json:"others,omitempty"`
}

// parkRounds bounds the searches for processes that were forked while their parents were being stopped.
const parkRounds = 10

// ParkModes implements providers.Parker. A process that has exited is never started again, so there is only one mode.
func (p *Provider) ParkModes() []providers.ParkMode {
	return []providers.ParkMode{providers.ParkPaused}
}

// Park sends SIGSTOP to all processes of the instance. It does so again for a parked one, because the call that wrote the
// record may have died before its signals.
func (p *Provider) Park(
	ctx context.Context, fence providers.Fence, _, instance string, mode providers.ParkMode, _ time.Duration,
) (providers.Machine, error) {
	if mode != providers.ParkPaused {
		return providers.Machine{}, providers.Errorf(providers.InvalidConfiguration,
			"park %s: processes have only the mode %s, not %s", instance, providers.ParkPaused, mode)
	}
	return p.whileAlive(ctx, fence, "park", instance, p.suspend)
}

// Resume sends SIGCONT to the processes that Park has stopped.
func (p *Provider) Resume(ctx context.Context, fence providers.Fence, _, instance string) (providers.Machine, error) {
	return p.whileAlive(ctx, fence, "resume", instance, func(f *files) error {
		if f.record.Parked == nil {
			return nil
		}
		if err := p.tellWarm(&f.record, false); err != nil {
			return err
		}
		p.unpark(f)
		p.step("resume signalled")
		return writeJSON(p.paths.instance(instance, recordFile), f.record)
	})
}

// tellWarm writes the file of providers.MachineSpec.Warm as a token is written. Call it while the program does not run.
func (p *Provider) tellWarm(r *record, warm bool) error {
	if !r.Spec.Warm {
		return nil
	}
	return r.RunAs.giveToken(p.paths.instance(r.Spec.Instance, warmFile), strconv.FormatBool(warm))
}

// whileAlive calls change if the instance's process lives, and returns the machine. It holds the gate throughout, so that
// no signal of a deposed leader follows one of its successor.
func (p *Provider) whileAlive(
	ctx context.Context, fence providers.Fence, verb, instance string, change func(*files) error,
) (providers.Machine, error) {
	f, found, release, err := p.enter(ctx, fence, instance)
	if err != nil {
		return providers.Machine{}, err
	}
	defer release()
	if !found {
		return providers.Machine{}, providers.Errorf(providers.NotFound, "%s %s: the machine does not exist", verb, instance)
	}
	if f.run != nil && p.alive(f.run.identity) {
		if err := change(&f); err != nil {
			return providers.Machine{}, providers.Errorf(providers.UnknownOutcome, "%s %s: %w", verb, instance, err)
		}
	}
	return p.machine(f), nil
}

// suspend records each process before it stops it, so that any node can continue all that are stopped. Parents stop
// first: a shell with job control would react to a child that stops.
func (p *Provider) suspend(f *files) error {
	state := cmp.Or(f.record.Parked, &parked{})
	f.record.Parked = state
	for range parkRounds {
		if err := writeJSON(p.paths.instance(f.record.Spec.Instance, recordFile), f.record); err != nil {
			return err
		}
		p.step("park recorded")
		p.signalGroup(f.run.identity, unix.SIGSTOP)
		for _, id := range state.Others {
			p.signalProcess(id, unix.SIGSTOP)
		}
		more, err := p.outsideGroup(f, state.Others)
		if err != nil || len(more) == 0 {
			return err
		}
		state.Others = append(state.Others, more...)
	}
	return nil // what still runs forks faster than it can be found
}

// unpark continues the processes of a parked instance, children first. The caller writes the record.
func (p *Provider) unpark(f *files) {
	if f.record.Parked == nil || f.run == nil {
		return
	}
	for _, id := range slices.Backward(f.record.Parked.Others) {
		p.signalProcess(id, unix.SIGCONT)
	}
	p.signalGroup(f.run.identity, unix.SIGCONT)
	f.record.Parked = nil
}

// outsideGroup returns the instance's processes that are neither known nor in the command's group, oldest first.
func (p *Provider) outsideGroup(f *files, known []identity) ([]identity, error) {
	members, err := p.members(f.run.identity)
	if err != nil {
		return nil, err
	}
	escaped, err := p.escaped(f.record.home())
	var found []identity
	for _, pid := range slices.Concat(members, escaped) {
		s, err := readStat(pid) // an error means that it ended meanwhile
		id := identity{PID: pid, Ticks: s.start, BootID: p.bootID}
		if err == nil && pid != f.run.PID && s.group != f.run.PID && !slices.Contains(known, id) {
			found = append(found, id)
		}
	}
	slices.SortFunc(found, func(a, b identity) int { return cmp.Or(cmp.Compare(a.Ticks, b.Ticks), a.PID-b.PID) })
	return slices.Compact(found), err
}

// signalGroup signals the process with its group, if it leads one.
func (p *Provider) signalGroup(id identity, signal unix.Signal) {
	if p.alive(id) && p.leadsGroup(id) {
		_ = unix.Kill(-id.PID, signal) // it may have ended
		return
	}
	p.signalProcess(id, signal)
}

// signalProcess signals the process unless it has ended.
func (p *Provider) signalProcess(id identity, signal unix.Signal) {
	if handle, _ := p.openProcess(id); handle != nil {
		_ = sendSignal(handle, signal) // it may have ended
		_ = handle.Close()
	}
}
