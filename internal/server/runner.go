package server

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
)

// stopTimeout bounds the graceful stop of each server.
const stopTimeout = 5 * time.Second

// abandonTimeout bounds the wait for any part to end, so that a node exits even if one hangs. It outlasts the time
// after which the writer abandons a stuck operation.
const abandonTimeout = 40 * time.Second

// draining records whether the node has begun to stop.
type draining struct{ flag atomic.Bool }

func (d *draining) begin()      { d.flag.Store(true) }
func (d *draining) begun() bool { return d.flag.Load() }

// runner runs the parts of a node, each in a goroutine, and waits for them.
type runner struct {
	parts []*part
	ended chan *part
}

type part struct {
	name    string
	stop    func()
	done    chan struct{}
	err     error
	stopped bool
	hangs   bool // it did not end within abandonTimeout
}

func newRunner() *runner { return &runner{ended: make(chan *part, 64)} }

// start runs a part that blocks until its context ends.
func (r *runner) start(name string, run func(context.Context) error) {
	ctx, cancel := context.WithCancel(context.Background())
	r.run(name, func() error { return run(ctx) }, cancel)
}

// serve runs a server that shutDown stops.
func (r *runner) serve(name string, run func() error, shutDown func(context.Context)) {
	r.run(name, run, func() {
		ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
		defer cancel()
		shutDown(ctx)
	})
}

func (r *runner) run(name string, run func() error, stop func()) {
	p := &part{name: name, stop: stop, done: make(chan struct{})}
	r.parts = append(r.parts, p)
	go func() {
		defer close(p.done)
		if err := run(); err != nil {
			p.err = fmt.Errorf("%s: %w", name, err)
		}
		r.ended <- p
	}()
}

// wait returns when ctx ends, or with the error of a part that ended before it.
func (r *runner) wait(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return nil
	case p := <-r.ended:
		if p.err == nil {
			return fmt.Errorf("%s ended unexpectedly", p.name)
		}
		return nil // stopAll returns the error
	}
}

// stop stops the named parts and waits for them.
func (r *runner) stop(names ...string) {
	for _, p := range r.parts {
		if slices.Contains(names, p.name) && !p.stopped {
			p.stopped = true
			p.stop()
		}
	}
	for _, p := range r.parts {
		if slices.Contains(names, p.name) && !p.hangs {
			select {
			case <-p.done:
			case <-time.After(abandonTimeout):
				p.hangs = true
			}
		}
	}
}

// stopAll stops the parts that still run, the last started first, and returns the errors of all parts.
func (r *runner) stopAll() error {
	var errs []error
	for _, p := range slices.Backward(r.parts) {
		r.stop(p.name)
		if p.hangs {
			errs = append(errs, fmt.Errorf("%s did not stop within %s", p.name, abandonTimeout))
			continue
		}
		errs = append(errs, p.err)
	}
	return errors.Join(errs...)
}

// stopGRPC stops the server when its calls have finished, or after stopTimeout.
func stopGRPC(s *grpc.Server) {
	timer := time.AfterFunc(stopTimeout, s.Stop)
	defer timer.Stop()
	s.GracefulStop()
}
