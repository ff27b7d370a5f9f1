// Package throttle keeps work in the background from slowing down what callers wait for.
package throttle

import (
	"context"
	"io"
	"time"
)

// rest is how long a Writer rests after each piece of work, as a multiple of the time that the piece took.
const rest = 3

// Writer passes writes on. Before each, it rests three times as long as the caller has worked since the last one, so
// that encoding a large state uses at most a quarter of a processor.
type Writer struct {
	ctx   context.Context
	to    io.Writer
	since time.Time // when work on this piece began
}

// NewWriter returns a Writer that fails when ctx ends.
func NewWriter(ctx context.Context, to io.Writer) *Writer {
	return &Writer{ctx: ctx, to: to, since: time.Now()}
}

func (w *Writer) Write(b []byte) (int, error) {
	timer := time.NewTimer(rest * time.Since(w.since))
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-w.ctx.Done():
		return 0, w.ctx.Err()
	}
	defer func() { w.since = time.Now() }() // a slow receiver is not work
	return w.to.Write(b)
}
