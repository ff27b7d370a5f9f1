// Package setup turns bare hosts into nodes and Docker hosts, through the user's ssh. It inspects the hosts, plans steps
// from what it finds, and takes them. It keeps no record of its progress. Only ReplaceHost and Down remove a node or a host.
package setup

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/asctl/as/cmd/asctl/client"
)

// Terminal is the person who runs the command.
type Terminal struct {
	// Print shows a line. It is called concurrently.
	Print func(format string, args ...any)
	// Confirm returns an error unless the person agrees.
	Confirm func(ctx context.Context, question string) error
	// WillAsk reports that Confirm asks, and so that an offer can be made.
	WillAsk bool
	// DryRun prints the steps without taking them.
	DryRun bool
}

// take prints a step and takes it. Its error names the place and the step.
func (t Terminal) take(place string, what action, do func() error) error {
	t.Print("%s: %s", place, what)
	if t.DryRun {
		return nil
	}
	return failedAt(place, what, do())
}

func failedAt(place string, what action, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %s: %w", place, what, err)
}

const (
	pollInterval = 250 * time.Millisecond
	// reasonInterval is the time after which a wait says what it waits for, and the least time until it says more.
	reasonInterval = 8 * time.Second
)

// await waits until there is no obstacle, or ctx ends.
func (t Terminal) await(ctx context.Context, place string, obstacle func() error) error {
	var last error
	shown, shownAt := "", time.Now()
	for {
		err := obstacle()
		if err == nil {
			return nil
		}
		if last == nil || ctx.Err() == nil {
			last = err
		}
		if last.Error() != shown && time.Since(shownAt) >= reasonInterval {
			shown, shownAt = last.Error(), time.Now()
			t.Print("%s: waiting: %s", place, shown)
		}
		if client.Sleep(ctx, pollInterval) != nil {
			return last
		}
	}
}

// each calls a function for all items concurrently, and returns all errors.
func each[T any](items []T, do func(T) error) error {
	errs := make([]error, len(items))
	var all sync.WaitGroup
	for i, item := range items {
		all.Go(func() { errs[i] = do(item) })
	}
	all.Wait()
	return errors.Join(errs...)
}
