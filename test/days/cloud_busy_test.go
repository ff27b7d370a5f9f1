package days

import (
	"context"
	"fmt"
	"time"

	"github.com/asctl/as/internal/providers"
)

// signalLatency is the time from a signal to the provider's response, in which the leader may die.
const signalLatency = time.Second

var _ interface {
	providers.Signaller
	providers.Executor
} = cloud{}

// Signal sends nothing when it is repeated. Like Docker, it does not know what Stop has sent.
func (c cloud) Signal(ctx context.Context, _ providers.Fence, _, instance string) error {
	_, err := c.change(instance, func(w *worker) {
		if w.isSignalShown {
			c.d.breakf(tasks, "the signal for %s is ordered again after it was recorded", w.id)
		}
		if !w.hasSignalMark {
			c.d.signal(w)
			w.hasSignalMark = true
		}
	})
	if err != nil {
		return err
	}
	return providers.Pause(ctx, signalLatency)
}

func (c cloud) Kill(_ context.Context, _ providers.Fence, _, instance string) (killed bool, err error) {
	_, err = c.change(instance, func(w *worker) {
		killed = w.runs()
		c.d.exit(w, exitKilled)
	})
	return killed, err
}

// Exec is the busy check.
func (c cloud) Exec(_ context.Context, _, instance string, o providers.ExecOptions) (int32, error) {
	c.d.mu.Lock()
	defer c.d.mu.Unlock()
	c.d.askTime = time.Now()
	w := c.d.workers[instance]
	if w != nil {
		w.gaveNoAnswer = c.d.refusal != nil || !c.d.answers(w)
	}
	switch {
	case c.d.refusal != nil:
		return 0, c.d.refusal
	case w == nil || !w.runs():
		return 0, providers.Errorf(providers.Conflict, "the machine does not run")
	case !c.d.answers(w):
		fmt.Fprintln(o.Stderr, "no reply")
		return 2, nil
	case w.isBusy():
		return 0, nil
	default:
		w.idleTerm = c.d.term.Load()
		return 1, nil
	}
}

// answers reports whether the worker's busy check works.
func (d *days) answers(w *worker) bool {
	isSilent := w.isSignaled && d.program.fallsSilent
	return !isSilent && !isAhead(d.busyFailsUntil)
}
