package process

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sys/unix"

	"github.com/asctl/as/internal/providers"
)

// killPatience is how long Stop waits for a process to end after SIGKILL. A process that hangs in the kernel takes
// longer, and the caller repeats the call.
const killPatience = 10 * time.Second

// Stop forbids every start that has not happened yet. Then it ends the process, if there is one, and the processes that
// it left in its session.
func (p *Provider) Stop(ctx context.Context, fence providers.Fence, _, instance string, timeout time.Duration) error {
	_, err := p.StopOrKill(ctx, fence, "", instance, timeout)
	return err
}

// StopOrKill implements providers.KillReporter.
func (p *Provider) StopOrKill(ctx context.Context, fence providers.Fence, _, instance string, timeout time.Duration) (bool, error) {
	found, err := p.forbidStart(ctx, fence, instance)
	if isRemoved(err) || err == nil && !found {
		return false, nil
	}
	if isFull(err) {
		err = p.endWithoutRecord(ctx, instance, timeout, err)
	}
	if err != nil {
		return false, err
	}
	p.step("stop admitted")
	return p.halt(ctx, instance, timeout)
}

// forbidStart marks the instance so that no starter, however late, becomes its command.
func (p *Provider) forbidStart(ctx context.Context, fence providers.Fence, instance string) (found bool, err error) {
	f, found, release, err := p.enter(ctx, fence, instance)
	if err != nil {
		return false, err
	}
	defer release()
	if !found || f.record.Halted {
		return found, nil
	}
	f.record.Halted = true
	err = writeJSON(p.paths.instance(instance, recordFile), f.record)
	return true, asUnavailable(err, "stop %s", instance)
}

// endWithoutRecord ends the process of an instance whose record could not be written because the disk is full. The
// process itself may fill the disk. A process that is recorded in run.json is never started a second time, so the ban on
// its start can wait. The returned error makes the caller repeat the call for the ban.
func (p *Provider) endWithoutRecord(ctx context.Context, instance string, timeout time.Duration, full error) error {
	r, err := readRun(p.paths, instance)
	if err != nil || r == nil {
		return full
	}
	if _, err := p.end(ctx, instance, r, timeout); err != nil {
		return err
	}
	return full
}

// halt returns when no process of the instance runs. After forbidStart, none ever will.
func (p *Provider) halt(ctx context.Context, instance string, timeout time.Duration) (killed bool, err error) {
	r, err := p.awaitStarter(ctx, instance)
	if err == nil && r != nil {
		killed, err = p.end(ctx, instance, r, timeout)
	}
	if _, ok := errors.AsType[*providers.Error](err); ok || err == nil {
		return killed, err
	}
	return false, providers.Errorf(providers.UnknownOutcome, "stop %s: %w", instance, err)
}

// awaitStarter returns the process that the instance became, or nil if it became none. While the lock is held without a
// record, a starter is still at work.
func (p *Provider) awaitStarter(ctx context.Context, instance string) (*run, error) {
	for { // ends, because a starter records, exits, or gives up after starterPatience
		r, err := readRun(p.paths, instance)
		if err != nil || r != nil {
			return r, err
		}
		idle, err := p.idle(instance)
		if err != nil {
			return nil, err
		}
		if idle {
			// Read again: the starter may have recorded the process and ended since the first read.
			return readRun(p.paths, instance)
		}
		if err := providers.Pause(ctx, 2*time.Millisecond); err != nil {
			return nil, err
		}
	}
}

// end asks the recorded process to end, and kills it after the time-out.
func (p *Provider) end(ctx context.Context, instance string, r *run, timeout time.Duration) (killed bool, err error) {
	handle, err := p.openProcess(r.identity)
	if err != nil {
		return false, err
	}
	if handle == nil {
		return false, p.killLeftovers(ctx, instance, r, false)
	}
	defer func() { _ = handle.Close() }()

	// A process that this provider started leads its group and its session and cannot leave them: while it lives, its
	// number is that of the group. An adopted process may lead none.
	signal := func(s unix.Signal) { _ = sendSignal(handle, s) }
	if p.leadsGroup(r.identity) {
		signal = func(s unix.Signal) { _ = unix.Kill(-r.PID, s) }
	}
	ended := false
	if timeout > 0 {
		signal(unix.SIGTERM)
		if f, found, err := p.read(instance); err == nil && found {
			p.unpark(&f) // the command may wait for processes outside its group
		}
		signal(unix.SIGCONT) // so that a suspended process receives the signal
		p.step("stop signalled")
		if ended, err = awaitEnd(ctx, handle, timeout); err != nil {
			return false, err
		}
	}
	killed = !ended
	if killed {
		signal(unix.SIGKILL)
		if ended, err = awaitEnd(ctx, handle, killPatience); err != nil {
			return false, err
		}
	}
	if !ended {
		return false, providers.Errorf(providers.Failed, "stop %s: process %d did not end within %s of SIGKILL", instance, r.PID, killPatience)
	}
	err = p.killLeftovers(ctx, instance, r, true)
	p.children.awaitReaped(ctx, r.PID)
	return killed, err
}
