package builtin

import (
	"context"
	"sync"
)

// maxUnstarted bounds the tasks that wait for their goroutine.
const maxUnstarted = 1024

// background runs what a request starts and does not wait for, so that it ends with the server.
type background chan func(context.Context)

// start reports whether the task will run. It does not block.
func (b background) start(task func(context.Context)) bool {
	select {
	case b <- task:
		return true
	default:
		return false
	}
}

// begin runs tasks until stop is called, which waits for them.
func (b background) begin(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var runner sync.WaitGroup
	runner.Go(func() { b.run(ctx) })
	return func() {
		cancel()
		runner.Wait()
	}
}

func (b background) run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	for ctx.Err() == nil || len(b) > 0 {
		select {
		case task := <-b:
			running.Go(func() { task(ctx) })
		case <-ctx.Done():
		}
	}
}
