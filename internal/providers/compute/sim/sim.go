// Package sim is a simulated cloud. Its machines exist only as records, with delays, failures, capacity per zone and a
// rate limit. It keeps the contract of providers.Compute, so a scheduler that works with it works with a real platform.
//
// Nothing runs in the background. The state of a machine is computed from the times in its record, so the cloud works in
// virtual time.
//
// Without a directory the records are in memory, and nodes of one process share the *Cloud. With a directory they are in
// an append-only file that the nodes of a host share, and the machines outlive a leader.
package sim

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/asctl/as/internal/providers"
)

// Cloud is the simulated cloud. It is safe for concurrent use and implements
// providers.Compute, providers.Adopter and providers.UsageReporter.
type Cloud struct {
	config  Settings
	hosts   []string      // of the settings, sorted
	limiter *rate.Limiter // nil: unlimited

	node providers.Dependencies

	bornBroken atomic.Bool // set by the console

	// turn is held by the goroutine that uses table and journal. It is a channel and not a mutex so that virtual time
	// advances while goroutines wait for it.
	turn    chan struct{}
	table   *table
	journal *journal // nil: in memory
	queue   queue
}

// NewCloud opens the cloud and makes the directory if it is missing.
func NewCloud(config Settings) (*Cloud, error) {
	if err := errors.Join(config.Validate(1)...); err != nil {
		return nil, fmt.Errorf("sim: %w", err)
	}
	if !config.AddressPool.IsValid() {
		config.AddressPool = defaultPool
	}
	if config.Store == "" {
		config.Store = newStoreID()
	}
	c := &Cloud{
		config: config, hosts: slices.Sorted(maps.Keys(config.Hosts)),
		turn: make(chan struct{}, 1), table: newTable(config.Store, config.AddressPool),
	}
	if config.RateLimit > 0 {
		c.limiter = rate.NewLimiter(rate.Limit(config.RateLimit), max(1, int(config.RateLimit)))
	}
	if config.Directory != "" {
		journal, err := openJournal(config.Directory, config.Store)
		if err != nil {
			return nil, fmt.Errorf("sim: %w", err)
		}
		c.journal = journal
		c.table.recording = true
	}
	if err := c.furnish(); err != nil {
		return nil, errors.Join(fmt.Errorf("sim: %w", err), c.Close())
	}
	if c.journal != nil {
		c.journal.wait = lockWait
	}
	return c, nil
}

// admit returns an error for a call whose context has ended or that exceeds the rate limit.
func (c *Cloud) admit(ctx context.Context) error {
	if ctx.Err() != nil {
		return providers.Errorf(providers.Unavailable, "sim: call not started: %w", context.Cause(ctx))
	}
	if c.limiter == nil {
		return nil
	}
	now := time.Now()
	r := c.limiter.ReserveN(now, 1)
	delay := r.DelayFrom(now)
	if delay == 0 {
		return nil
	}
	r.CancelAt(now)
	return &providers.Error{Class: providers.Throttled, Message: "sim: rate limit exceeded", RetryAfter: delay}
}

// Close closes the files. The machines stay.
func (c *Cloud) Close() error {
	c.turn <- struct{}{}
	defer func() { <-c.turn }()
	if c.journal == nil {
		return nil
	}
	return c.journal.close()
}

func newStoreID() string {
	var id [8]byte
	_, _ = rand.Read(id[:]) // never fails
	return "sim-" + hex.EncodeToString(id[:])
}
