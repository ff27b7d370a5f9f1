package keeper

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/providers"
)

// A request waits idleTimeout for the leader's loop, which then has removalTimeout for its test.
const (
	idleTimeout    = 10 * time.Second
	removalTimeout = 35 * time.Second
)

// uncheckedError says why a test has no result.
type uncheckedError string

func (e uncheckedError) Error() string { return string(e) }

// Test reads and writes the repository, and reports whether it has created it.
func (r *Repository) Test(ctx context.Context, create bool) (_ backups.Catalog, created bool, _ error) {
	repository, catalog, err := r.listAnywhere(ctx, r.readingFence())
	switch {
	case create && errors.Is(err, errNoRepository):
		created = true
		err = repository.Create(ctx)
	case err == nil:
		err = repository.CheckWritable(ctx)
	}
	if err != nil {
		r.requestListing()
	}
	return catalog, created, repositoryRefusal(err)
}

// TestRemoval has the leader's loop record a listing, and then save and remove a snapshot. If the loop does not get to
// a result, it returns the reason.
func (r *Repository) TestRemoval(ctx context.Context) (unchecked string, err error) {
	result := make(chan error, 1)
	select {
	case r.removalTests <- result:
		select {
		case err = <-result:
		case <-ctx.Done():
			err = ctx.Err()
		}
	case <-time.After(idleTimeout):
		err = uncheckedError("the leader is busy, for example with a backup")
	case <-ctx.Done():
		err = ctx.Err()
	}
	if err == nil {
		return "", nil
	}
	r.requestListing()
	if reason, isUnchecked := errors.AsType[uncheckedError](err); isUnchecked {
		return string(reason), nil
	}
	return "", repositoryRefusal(err)
}

// testRemoval records a listing first, so that no finding about the repository outlasts a test that it has passed.
func (k *backupKeeper) testRemoval(term context.Context) (err error) {
	defer recovered(&err)
	ctx, cancel := context.WithTimeout(term, removalTimeout)
	defer cancel()
	_, catalog, err := k.t.Repository.listAnywhere(ctx, k.t.Fence)
	if err == nil {
		err = k.recordListing(ctx, catalog, nil)
	}
	if err == nil {
		err = k.saveAndForget(ctx)
	}
	switch {
	case err == nil:
		return nil
	case term.Err() != nil:
		return uncheckedError("the leader has changed")
	case ctx.Err() != nil:
		return uncheckedError("the repository is slow, or another restic has locked it")
	}
	return err
}

// saveAndForget writes a snapshot that is no backup. If it stays, the next backup removes it.
func (k *backupKeeper) saveAndForget(ctx context.Context) error {
	h, err := k.t.Repository.chooseHost()
	if err != nil {
		return err
	}
	runner, settings, err := k.t.Repository.runner(h.Provider)
	if err != nil {
		return err
	}
	settings.OutageTimeout = 0
	w := &backupWriter{t: k.t, repository: runner.Repository(settings, k.t.Fence, h.ID)}
	stream := func(to io.Writer) error {
		_, err := io.WriteString(to, "a test of the repository\n")
		return err
	}
	s, err := w.save(ctx, backups.Snapshot{Cluster: k.t.Fence.Cluster}, providers.SaveRequest{Stream: stream})
	if err != nil {
		return err
	}
	return w.repository.Forget(ctx, []string{s.ID})
}
