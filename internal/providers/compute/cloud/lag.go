package cloud

import (
	"context"
	"errors"
	"time"

	"github.com/asctl/as/internal/providers"
)

// EventuallyConsistent is implemented by platforms whose reads may show an older state than their changes have left.
type EventuallyConsistent interface {
	// Lag returns how old the state may be that List, Named or Get shows.
	Lag() time.Duration
}

// ErrDeleted is the cause of a NotFound for a server that the cloud shows as deleted. No lag can explain that.
var ErrDeleted = errors.New("is deleted")

// LagOf returns how old the state may be that a read of the platform shows.
func LagOf(platform Platform) time.Duration {
	if lagging, ok := platform.(EventuallyConsistent); ok {
		return lagging.Lag()
	}
	return 0
}

// Lag implements providers.Inheritor.
func (p *Provider) Lag() time.Duration { return p.servers.lag }

// Inherit implements providers.Inheritor. All changes count as made now, so a new leader waits one lag in all.
func (p *Provider) Inherit(changes []providers.RecentChange) {
	now := time.Now()
	histories := map[string]*history{}
	p.launches.Clear()
	for _, c := range changes {
		switch {
		case c.MachineID == "":
			p.remember(c.Instance, launch{mayExist: true})
		case c.IsDeleted:
			histories[c.MachineID] = &history{used: now, deleted: now, isDeleted: true}
		case c.HasRun:
			histories[c.MachineID] = &history{used: now, created: now, started: now, labelled: now, instance: c.Instance}
		default:
			histories[c.MachineID] = &history{used: now, created: now, labelled: now, instance: c.Instance, mayBeStarted: true}
		}
	}
	p.servers.mu.Lock()
	defer p.servers.mu.Unlock()
	p.servers.histories = histories
}

// unconfirmed returns the error for an answer that decides nothing. The same answer would after the time until.
func unconfirmed(until time.Time, what string) error {
	return tryLater(max(time.Until(until), time.Millisecond), "%s, but %w", what, providers.ErrUnconfirmed)
}

func isUnconfirmed(err error) bool { return errors.Is(err, providers.ErrUnconfirmed) }

// confirm repeats a request until its answer decides something. All waiting calls together ask about once per listing. If
// ctx ends before, the error has the call repeated.
func (p *Provider) confirm(ctx context.Context, request func() (Server, error)) (Server, error) {
	s, err := request()
	if !isUnconfirmed(err) {
		return s, err
	}
	p.waiting.Add(1)
	defer p.waiting.Add(-1)
	for isUnconfirmed(err) {
		share := max(p.ListPause(), time.Second) * time.Duration(p.waiting.Load())
		if providers.Pause(ctx, min(share, providers.ThrottlePause(err))) != nil {
			return Server{}, tryLater(time.Second, "%w", err)
		}
		s, err = request()
	}
	return s, err
}

// read returns the server once it is known to be there, or NotFound once it is known to be gone.
func (p *Provider) read(ctx context.Context, id string) (Server, error) {
	return p.confirm(ctx, func() (Server, error) { return p.servers.get(ctx, id) })
}
