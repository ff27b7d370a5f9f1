package process

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/asctl/as/internal/providers"
)

// gates is the number of lock files that the instances share. They are outside the instances' directories, because a
// lock on a deleted file excludes no one.
const gates = 64

// Only a frozen node holds a gate for gateTimeout. A sweep waits less, because it delays a listing.
const (
	gateTimeout      = 5 * time.Second
	sweepGateTimeout = 250 * time.Millisecond
)

// gate lets one call at a time, on all nodes, change the records of an instance. It is held for a few file operations
// or signals, and never while a process starts or ends.
func (p *Provider) gate(ctx context.Context, instance string) (release func(), err error) {
	hash := fnv.New32a()
	_, _ = hash.Write([]byte(instance))
	return p.exclude(ctx, fmt.Sprintf("%02d", hash.Sum32()%gates), instance)
}

// adoptionGate lets one call at a time, on all nodes, adopt a machine, because adoption reads the records of all
// instances. It is taken inside an instance's gate, never the other way round.
func (p *Provider) adoptionGate(ctx context.Context, instance string) (release func(), err error) {
	return p.exclude(ctx, "adoption", instance)
}

// exclude takes a lock file for a call about an instance.
func (p *Provider) exclude(ctx context.Context, name, instance string) (release func(), err error) {
	path := p.paths.internal(internalLocks, name)
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, providers.Errorf(providers.Unavailable, "lock %s: %w", instance, err)
	}
	if err := awaitGate(ctx, file); err != nil {
		_ = file.Close()                         // nothing was written
		if errors.Is(err, providers.ErrFrozen) { // a launch fails, so that another instance takes its place
			return nil, providers.Errorf(providers.Conflict, "lock %s: %w", instance, err)
		}
		return nil, providers.Errorf(providers.Unavailable, "lock %s: %w", instance, err)
	}
	return func() { unlock(file) }, nil
}

// awaitGate takes the lock. It waits longer than gateTimeout only for other calls of this process.
func awaitGate(ctx context.Context, file *os.File) error {
	for { // ends with ctx
		waiting, cancel := context.WithTimeout(ctx, gateTimeout)
		err := providers.LockFile(waiting, file)
		cancel()
		held, ok := errors.AsType[*providers.LockHeldError](err)
		if !ok || ctx.Err() != nil {
			return err
		}
		if locked, err := providers.TryLockFile(file); locked || err != nil { // this process may have been the frozen one
			return err
		}
		if held.PID != os.Getpid() {
			held.Err = providers.ErrFrozen
			return held
		}
	}
}

// passToSweep is pass for work that the next sweep can do.
func (p *Provider) passToSweep(ctx context.Context, instance string) (release func(), err error) {
	ctx, cancel := context.WithTimeout(ctx, sweepGateTimeout)
	defer cancel()
	return p.pass(ctx, instance)
}

// unlock releases the lock at once, even if a child that is being forked still has a copy of the descriptor.
func unlock(file *os.File) {
	_ = unix.Flock(int(file.Fd()), unix.LOCK_UN)
	_ = file.Close()
}
