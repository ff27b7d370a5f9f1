package proxmox

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

// A guest misses a shutdown while it boots, reboots or is paused, and nothing tells whether it has got one. So whoever
// waits for its end repeats the request: a stop, a deletion, or the scheduler after a signal.
const (
	// bootTime is the uptime from which a guest's time to stop counts.
	bootTime = time.Minute
	// The pause between two requests is a quarter of the time since the first, within these bounds.
	minShutdownPause, maxShutdownPause = 10 * time.Second, 5 * time.Minute
)

// shutdown is what this node has done to stop a machine.
type shutdown struct {
	sent  time.Time // the last request
	asked time.Time // the first request of a deletion since the guest's start
}

// changeShutdown returns the machine's entry as it is after the change.
func (p *platform) changeShutdown(vmid int, change func(*shutdown)) shutdown {
	p.mu.Lock()
	defer p.mu.Unlock()
	d := p.shutdowns[vmid]
	change(&d)
	p.shutdowns[vmid] = d
	return d
}

// WaitsForShutdown implements cloud.Patient. The task of a shutdown fails at its timeout, and leaves the guest running.
func (*platform) WaitsForShutdown() {}

func (p *platform) Stop(ctx context.Context, s cloud.Server, force bool) error {
	v, _, err := p.locate(ctx, s.ID)
	if err = cmp.Or(err, v.checkUnlocked()); err != nil {
		return err
	}
	v.isEnding = true
	p.remember(v)
	err = p.acceptRestore(ctx, v)
	switch {
	case force: // also if the shutdown of another user keeps the mark from being written
		return p.powerOff(ctx, v)
	case err != nil:
		return err
	}
	return p.shutDown(ctx, v)
}

// acceptRestore makes a restored machine an ordinary one again if it has been up since before its instance began to
// leave. A restore restarts QEMU, so it has then neither caused the removal nor met it.
func (p *platform) acceptRestore(ctx context.Context, v vm) error {
	if !v.isRestored() {
		return nil
	}
	now, err := p.status(ctx, v)
	wasUpBefore := now.runs() && time.Since(now.bootEnd()) >= p.leavingFor(v.mark.instance())
	if err != nil || !wasUpBefore {
		return err
	}
	v.mark.Generation = string(v.config["vmgenid"])
	return p.writeMark(ctx, v)
}

// shutDown does not wait for the guest. It returns an error if a lock has kept the request from reaching it.
func (p *platform) shutDown(ctx context.Context, v vm) error {
	p.changeShutdown(v.VMID, func(d *shutdown) { d.sent = time.Now() })
	var id string // of a task that frees the machine's lock before the next request
	err := p.api.call(ctx, form(http.MethodPost, v.path()+"/status/shutdown", url.Values{"timeout": {"5"}}), &id)
	if says(err, "is paused") { // like a guest that misses the request
		return nil
	}
	if err != nil {
		return err
	}
	brief, cancel := context.WithTimeout(ctx, briefWait)
	defer cancel()
	if err := p.api.await(brief, id); err == nil || says(err, "is locked") {
		return err
	}
	return p.checkHasLock(ctx, v, id)
}

// checkHasLock returns an error while a shutdown waits for the machine's lock file, as during the move of a disk. Only
// its log tells that from a wait for the guest.
func (p *platform) checkHasLock(ctx context.Context, v vm, id string) error {
	lines, err := p.api.taskLog(ctx, id)
	waitsForLock := lastLineWith(lines, "trying to acquire lock") > lastLineWith(lines, " OK")
	if waitsForLock {
		return tryLater(outagePause, "VM %d gets no shutdown while another task works on it; see its task history", v.VMID)
	}
	return err
}

// awaitGuest gives a guest that runs at its deletion its time to stop, over several calls. It has had no stop if it was
// started again after its end, or has no instance. No busy check guards it, so the time has a limit only if AS has started it.
func (p *platform) awaitGuest(ctx context.Context, s cloud.Server) (isOverdue bool, err error) {
	if s.BootEnd.IsZero() { // it has ended
		return false, nil
	}
	v, _, err := p.locate(ctx, s.ID)
	if err = cmp.Or(err, v.checkDeletable()); err != nil {
		return false, err
	}
	h, err := p.history(ctx, v)
	if err != nil {
		return false, err
	}
	isRevived := h.wasReset && p.isLive(v.mark.instance()) // whose machine runs here only if it had ended
	timeout := cmp.Or(v.mark.StopTimeout, autoscaling.DefaultStopTimeout)
	for {
		now, err := p.status(ctx, v)
		if err != nil || now.hasEnded() {
			return false, err
		}
		d := p.changeShutdown(v.VMID, func(*shutdown) {})
		wasAsked := d.asked.After(now.startTime())
		hadItsTime := wasAsked && min(time.Since(d.asked), time.Since(now.bootEnd())) > timeout
		switch {
		case hadItsTime && h.isStartedByAS && !isRevived:
			return true, nil
		case !wasAsked, time.Since(d.sent) >= p.ShutdownPause(d.asked):
			if err := p.shutDown(ctx, v); err != nil {
				return false, err
			}
			if !wasAsked {
				p.changeShutdown(v.VMID, func(d *shutdown) { d.asked = time.Now() })
			}
		case hadItsTime:
			return false, tryLater(outagePause, "others may have started VM %d for a task: `qm stop %[1]d` ends the wait", v.VMID)
		case providers.Pause(ctx, maxTaskPause) != nil:
			return false, tryLater(time.Second, "VM %d still shuts down", v.VMID)
		}
	}
}

// ShutdownPause implements cloud.ShutdownPacer.
func (*platform) ShutdownPause(first time.Time) time.Duration {
	return min(max(time.Since(first)/4, minShutdownPause), maxShutdownPause)
}
