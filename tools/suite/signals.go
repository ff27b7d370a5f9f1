package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"
)

var errInterrupted = errors.New("interrupted")

// untilSignal returns a context that ends with the first signal. Steps have sessions of their own, so they would outlive
// a runner that a signal kills, as in "make soak | head".
func untilSignal() context.Context {
	hasNohup := signal.Ignored(syscall.SIGHUP) // it is caught all the same, or the tests' programs would ignore it too
	ctx, cancel := context.WithCancelCause(context.Background())
	signals := make(chan os.Signal, 4)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE)
	go func() {
		for received := range signals {
			switch {
			case received == syscall.SIGINT:
				cancel(errInterrupted)
			case received != syscall.SIGHUP || !hasNohup:
				cancel(fmt.Errorf("stopped by a signal: %s", received))
			}
		}
	}()
	return ctx
}

// passOnInterrupt dies of the Ctrl-C that has ended ctx, if any. After a plain exit, a calling script would go on.
func passOnInterrupt(ctx context.Context) {
	if !errors.Is(context.Cause(ctx), errInterrupted) {
		return
	}
	signal.Reset(syscall.SIGINT)
	if err := syscall.Kill(os.Getpid(), syscall.SIGINT); err == nil {
		time.Sleep(time.Second) // another thread may get it
	}
}
