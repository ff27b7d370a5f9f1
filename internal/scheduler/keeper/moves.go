package keeper

import (
	"context"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/moves"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

const (
	// moveInterval is how often the state is read while a move or a cleanup is pending, and at most.
	moveInterval   = 100 * time.Millisecond
	moveRetryPause = 3 * time.Second
)

// volumeMover has a goroutine for each move, and for each cleanup on a host that responds.
type volumeMover struct {
	t        *Term
	moving   sync.Map // by the move's id
	cleaning sync.Map // by autoscaling.VolumeOwner
}

// MoveVolumes wakes up at events, since a move begins and ends with one.
func (t *Term) MoveVolumes(ctx context.Context) {
	if !t.movesVolumes() {
		return
	}
	changes := t.State.Subscribe().OnlyEvents()
	defer changes.Close()
	for len(moves.Forgotten(t.State.View().Reader)) > 0 && ctx.Err() == nil { // a restore starts a new term
		_ = t.record(ctx, moves.EndForgotten)
		_ = providers.Pause(ctx, moveInterval)
	}
	v := &volumeMover{t: t}
	for providers.Pause(ctx, moveInterval) == nil {
		var again <-chan time.Time
		if v.startWork(ctx, t.State.View().Reader) {
			again = time.After(time.Second)
		}
		select {
		case <-ctx.Done():
		case <-changes.Ready:
		case <-again:
		}
	}
}

// movesVolumes reports whether a provider has volumes, so that the state can have a move.
func (t *Term) movesVolumes() bool {
	for _, compute := range t.Compute {
		if _, ok := compute.(providers.VolumeLister); ok {
			return true
		}
	}
	return false
}

// startWork reports whether there is any.
func (v *volumeMover) startWork(ctx context.Context, r fsm.Reader) bool {
	running := moves.All(r)
	for _, m := range running {
		v.startOnce(&v.moving, m.ID(), func() { v.t.runMove(ctx, m.ID()) })
	}
	cleanups := moves.Cleanups(r)
	for _, owner := range cleanups {
		h := r.Host(owner.Provider, owner.Host)
		if !h.IsSilent() && !h.Missing && !v.hasEndedWork(r) {
			v.startOnce(&v.cleaning, *owner, func() { v.t.cleanUpCopy(ctx, owner) })
		}
	}
	return len(running)+len(cleanups) > 0
}

func (v *volumeMover) startOnce(busy *sync.Map, key any, work func()) {
	if _, isBusy := busy.LoadOrStore(key, true); isBusy {
		return
	}
	v.t.Calls.Go(func() {
		defer busy.Delete(key)
		work()
	})
}

// hasEndedWork reports whether a move has ended whose calls have not. Its cleanup must come after them.
func (v *volumeMover) hasEndedWork(r fsm.Reader) bool {
	for key := range v.moving.Range {
		if id, _ := key.(autoscaling.ActivityID); moves.Find(r, id) == nil {
			return true
		}
	}
	return false
}

// cleanUpCopy makes one attempt.
func (t *Term) cleanUpCopy(ctx context.Context, owner *autoscaling.VolumeOwner) {
	r := t.State.View().Reader
	mover, ok := t.Compute[owner.Provider].(providers.VolumeMover)
	if !ok || r.VolumeOwner(owner.Provider, owner.Name, owner.Host).Cleanup != owner.Cleanup {
		return
	}
	calling, cancel := context.WithTimeout(ctx, t.CallTimeout)
	defer cancel()
	var err error
	switch {
	case owner.Cleanup == autoscaling.CleanupDiscard:
		err = mover.DiscardCopy(calling, t.Fence, owner.Host, owner.Name)
	case !moves.IsHomeAgain(r, owner):
		err = mover.MarkVolume(calling, t.Fence, owner.Host, owner.Name, providers.VolumeReplaced)
	}
	if err == nil || providers.ClassOf(err) == providers.NotFound {
		err = t.record(ctx, func(tx *fsm.Tx) { moves.RecordCleanup(tx, owner) })
	}
	if err != nil && ctx.Err() == nil {
		t.Log.Warn("copy of a volume not cleaned up", "volume", owner.Name, "host", owner.Host, "error", err)
		_ = providers.Pause(ctx, moveRetryPause)
	}
}
