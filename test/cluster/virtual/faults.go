package virtual

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/asctl/as/internal/providers"
)

// Op is the kind of a call to a provider.
type Op string

const (
	Ensure     Op = "ensure"
	Start      Op = "start"
	Stop       Op = "stop"
	Remove     Op = "remove"
	List       Op = "list machines"
	Usage      Op = "usage"
	SetEntries Op = "set entries"
	SetTargets Op = "set targets"
	Status     Op = "status"
	Notify     Op = "notify"
)

// Call is one call to a provider.
type Call struct {
	Node  string
	Epoch uint64 // 0 for calls that change nothing
	Op    Op
	Key   string // instance, host, list, pool or URL
}

// faults has the functions with which tests make calls fail.
type faults struct {
	before atomic.Pointer[func(Call) error]
	after  atomic.Pointer[func(Call) error]
}

// Refuse makes calls fail without an effect if f returns an error, which the caller gets. A
// nil f ends this.
func (w *World) Refuse(f func(Call) error) { store(&w.faults.before, f) }

// LoseAnswers makes successful calls return the error of f, if any, after they had their
// effect. A nil f ends this.
func (w *World) LoseAnswers(f func(Call) error) { store(&w.faults.after, f) }

func store(p *atomic.Pointer[func(Call) error], f func(Call) error) {
	if f == nil {
		p.Store(nil)
		return
	}
	p.Store(&f)
}

func ask(p *atomic.Pointer[func(Call) error], c Call) error {
	if f := p.Load(); f != nil {
		return (*f)(c)
	}
	return nil
}

// Unknown returns the error of a call with an unknown outcome.
func Unknown(c Call) error {
	return providers.Errorf(providers.UnknownOutcome, "the answer to %s %s was lost", c.Op, c.Key)
}

// call simulates the way of a call to a provider and back, with its latency and faults. do has
// the effect and stores the result, which is valid only if call returns nil.
func (r *run) call(ctx context.Context, c Call, do func(ctx context.Context) error) error {
	c.Node = r.node
	r.trip()
	way := ctx // a call that was under way when the process froze is not cancelled
	pass := func() error {
		held, err := r.gate.wait(ctx)
		if held {
			way = context.WithoutCancel(ctx)
		}
		return err
	}
	if err := pass(); err != nil {
		return err
	}
	if !travel(way, r.w.opts.Latency/2) {
		return Unknown(c)
	}
	if err := ask(&r.w.faults.before, c); err != nil {
		return err
	}
	if err := pass(); err != nil {
		return err
	}
	err := do(way)
	if err == nil {
		r.tripAfter(c)
	}
	if err := pass(); err != nil {
		return err
	}
	if !travel(way, r.w.opts.Latency/2) {
		return Unknown(c)
	}
	if err := pass(); err != nil {
		return err
	}
	if err == nil {
		err = ask(&r.w.faults.after, c)
	}
	return err
}

// travel waits for the latency. It returns false if ctx ended before.
func travel(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}
