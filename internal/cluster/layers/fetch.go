package layers

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
)

// ErrLost says that every node has responded that it lacks a file.
var ErrLost = errors.New("no node has the layer")

// fetch returns when the node has the file. size is its expected size, or 0. A failure of this node's disk is a
// refusal.
func (k *Keeper) fetch(ctx context.Context, file key, size int64) error {
	if k.files.has(file) {
		return nil
	}
	done, err := k.beginFetch(ctx, file)
	if err != nil {
		return err
	}
	defer done()
	if k.files.has(file) {
		return nil
	}
	if err := k.checkSpace(size); err != nil {
		return err
	}
	failure := ErrLost
	for _, p := range k.Peers() {
		err := k.fetchFrom(ctx, p, file)
		switch {
		case err == nil, isRefusal(err):
			return err
		case !errors.Is(err, errNotThere):
			failure = fmt.Errorf("no responding node has layer %.19s, and node %s may: %w", file.Digest, p.ID, err)
		}
	}
	return failure
}

// beginFetch waits until no other goroutine fetches the file.
func (k *Keeper) beginFetch(ctx context.Context, file key) (done func(), _ error) {
	own := make(chan struct{})
	for { // ends when the others have had their turn
		k.mu.Lock()
		other := k.fetching[file]
		if other == nil {
			k.fetching[file] = own
		}
		k.mu.Unlock()
		if other == nil {
			break
		}
		select {
		case <-other:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return func() {
		k.mu.Lock()
		defer k.mu.Unlock()
		delete(k.fetching, file)
		close(own)
	}, nil
}

func (k *Keeper) fetchFrom(ctx context.Context, from Peer, file key) error {
	return k.call(ctx, from, "/files/"+file.Store+"/"+file.Digest, nil, func(response *http.Response) error {
		to, err := k.files.create(file.Store, k.checkSpace)
		if err != nil {
			return err
		}
		defer to.close()
		if _, err := io.Copy(to, response.Body); err != nil {
			return err
		}
		if to.digest() != response.Header.Get(digestHeader) { // the other node has found that, too
			return errDamaged
		}
		return k.files.commit(to, file)
	})
}
