package docker

import (
	"context"
	"errors"
	"time"

	"github.com/asctl/as/internal/providers"
)

const (
	// lockTimeout is how long a call waits for the lock of another cluster, or of a person.
	lockTimeout  = 5 * time.Minute
	maxLockPause = 15 * time.Second
	// pruneAfterlife bounds how long a prune outlasts its call or its leader's term, also on a host that is cut off.
	pruneAfterlife = leaseTime + resticGrace + 15*time.Second
)

// lockedError says that restic has done nothing, because of a lock with that hostname.
type lockedError struct{ holder string }

func (e lockedError) Error() string {
	return "the repository is locked by a restic on " + e.holder + "; if that is gone, its lock expires in 30 minutes"
}

// lockName is the hostname in the cluster's locks, apart from those of Maintain.
func (r *repository) lockName() string { return "as-" + shortHash(r.fence.Cluster) }

func (r *repository) pruneLockName() string { return r.lockName() + "-prune" }

// runLocking is run for the leader's commands. These run one at a time, so a lock of the same cluster is a leftover.
func (c *resticContainer) runLocking(ctx context.Context, run resticRun) (resticResult, error) {
	if err := c.passFence(ctx); err != nil {
		return resticResult{}, err
	}
	start := time.Now()
	for pause := time.Duration(0); ; pause = min(2*pause+time.Second, maxLockPause) { // ends after lockTimeout
		result, err := c.run(ctx, run)
		locked, isLocked := errors.AsType[lockedError](err)
		if !isLocked || time.Since(start) > lockTimeout {
			return result, err
		}
		hostname := c.lockName()
		wait := pause
		if locked.holder == c.pruneLockName() {
			hostname = locked.holder
			wait = max(pause, pruneAfterlife-time.Since(start))
		}
		if err := providers.Pause(ctx, wait); err != nil {
			return result, err
		}
		if err := c.inContainer(ctx, hostname, nil, unlock); err != nil {
			return result, err
		}
	}
}

// unlock removes the locks that have expired, and those with the container's hostname. restic spares a lock whose pid
// exists, which may be its own by chance. A second run has another.
func unlock(ctx context.Context, c *resticContainer) error {
	if err := c.passFence(ctx); err != nil {
		return err
	}
	for range 2 {
		if _, err := c.run(ctx, resticRun{args: []string{"unlock"}}); err != nil {
			return err
		}
	}
	return nil
}

// passFence returns StaleEpoch if a later leader has written to the repository from this host. The ledger is that of
// the marks of a name which no volume can have.
func (c *resticContainer) passFence(ctx context.Context) error {
	last, err := c.engine.lastMark(ctx, c.fence, "repository of "+c.fence.Cluster)
	if err == nil && last.fence != c.fence {
		_, err = c.engine.appendMark(ctx, c.fence, last, "")
	}
	return err
}
