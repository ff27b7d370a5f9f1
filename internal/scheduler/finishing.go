package scheduler

import (
	"context"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// Signals reports whether the compute provider can send a stop signal without a kill.
func (s *Scheduler) Signals(provider string) bool {
	_, ok := s.Compute[provider].(providers.Signaller)
	return ok
}

func (l *lane) signal(ctx context.Context, i *autoscaling.Instance) error {
	signaller, ok := l.compute.(providers.Signaller)
	if !ok {
		return plan.ErrCannotSignal
	}
	return signaller.Signal(ctx, l.t.fence, i.Host, string(i.ID))
}

// guestSignaller is a provider whose signal is a shutdown, which a guest misses while it boots.
type guestSignaller interface {
	providers.Signaller
	SignalsGuests()
}

// repeatSignal asks a finishing guest to shut down again, if that is due. Nothing is written.
func (b *busyChecks) repeatSignal(ctx context.Context, group autoscaling.UID, id autoscaling.InstanceID) {
	i := b.t.State.View().Instance(group, id)
	if i == nil || !i.IsFinishing() || i.Finish().SignalTime == 0 {
		return
	}
	guests, ok := b.t.Compute[i.Provider].(guestSignaller)
	now, first := b.t.Now(), i.Finish().SignalTime
	b.mu.Lock()
	defer b.mu.Unlock()
	asked := b.entry(i, now)
	if !ok || now.Sub(max(first, asked.repeatTime)) < max(disruption.LeastSignalPause, now.Sub(first)/4) {
		return
	}
	asked.repeatTime = now
	b.t.calls.Go(func() {
		ctx, cancel := context.WithTimeout(ctx, b.t.callTimeout(b.t.Compute[i.Provider]))
		defer cancel()
		_ = guests.Signal(ctx, b.t.fence, i.Host, string(id)) // another one follows
	})
}

// kill is an ordinary stop for a machine that could not get its signal.
func (l *lane) kill(ctx context.Context, i *autoscaling.Instance) (providers.Machine, error) {
	signaller, ok := l.compute.(providers.Signaller)
	if !ok {
		return providers.StopMachine(ctx, l.compute, l.t.fence, i.Host, string(i.ID), assess.StopTimeout(i))
	}
	killed, err := signaller.Kill(ctx, l.t.fence, i.Host, string(i.ID))
	return providers.Machine{Killed: killed}, err
}

// checkStillIdle delays the parking of a machine that has taken a task since it was chosen or launched. One that does not
// answer may be parked already, or wait for its first resume.
func (l *lane) checkStillIdle(ctx context.Context, r fsm.Reader, i *autoscaling.Instance) error {
	if !disruption.MayBeBusy(r.Group(i.Group), i) {
		return nil
	}
	state := l.t.answers.ask(ctx, i.Group, i.ID).State
	countsAsBusy := state == autoscaling.BusyUnknown && i.Served && l.isSeenRunning(ctx, i)
	if state == autoscaling.Busy || countsAsBusy {
		return providers.Errorf(providers.Throttled, "%s", note.StaysForTask(i.ID))
	}
	return nil
}

func (l *lane) isSeenRunning(ctx context.Context, i *autoscaling.Instance) bool {
	adopter, ok := l.compute.(providers.Adopter)
	if !ok {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, l.t.callTimeout(l.compute))
	defer cancel()
	m, err := adopter.Inspect(ctx, i.Host, i.MachineID)
	return err == nil && m.State == providers.MachineRunning
}
