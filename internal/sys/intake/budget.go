package intake

import (
	"sync"
	"sync/atomic"
)

// Budget bounds the bytes that all connections together hold for incomplete requests. Above the limit it closes the
// connection that holds the most, which is one that sends much and completes nothing. A caller that completes its
// requests holds little, and only for a moment.
type Budget struct {
	limit  int64
	closed func()
	held   atomic.Int64

	mu    sync.Mutex
	conns map[*Conn]struct{}
}

// NewBudget returns a budget of limit bytes. closed, if it is not nil, is called for each connection that the budget
// closes.
func NewBudget(limit int64, closed func()) *Budget {
	return &Budget{limit: limit, closed: closed, conns: map[*Conn]struct{}{}}
}

// Held returns how many bytes are held now.
func (b *Budget) Held() int64 { return b.held.Load() }

// Decay releases n bytes of each connection.
func (b *Budget) Decay(n int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for c := range b.conns {
		c.Release(n)
	}
}

func (b *Budget) add(c *Conn) {
	if b == nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.conns[c] = struct{}{}
}

func (b *Budget) remove(c *Conn) {
	if b == nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.conns, c)
	b.held.Add(-c.held.Swap(0))
}

// relieve closes the connections that hold the most until the total is within the limit. It ends, because each round
// removes one connection.
func (b *Budget) relieve() {
	for b.held.Load() > b.limit {
		c := b.largest()
		if c == nil {
			return
		}
		_ = c.Close() // there is nothing to do about an error
		if b.closed != nil {
			b.closed()
		}
	}
}

func (b *Budget) largest() *Conn {
	b.mu.Lock()
	defer b.mu.Unlock()
	var found *Conn
	for c := range b.conns {
		if found == nil || c.held.Load() > found.held.Load() {
			found = c
		}
	}
	if found == nil || found.held.Load() == 0 {
		return nil
	}
	return found
}

// Hold counts n bytes as held by the connection.
func (c *Conn) Hold(n int64) {
	if c == nil || c.budget == nil || c.closed.Load() {
		return
	}
	c.held.Add(n)
	if c.budget.held.Add(n) > c.budget.limit {
		c.budget.relieve()
	}
	if c.closed.Load() { // closed meanwhile: remove its bytes
		c.budget.held.Add(-c.held.Swap(0))
	}
}

// Release subtracts n bytes from what the connection holds, down to zero.
func (c *Conn) Release(n int64) { c.ReleaseDownTo(0, n) }

// ReleaseDownTo is Release, but leaves at least floor bytes of what the connection holds.
func (c *Conn) ReleaseDownTo(floor, n int64) {
	if c == nil || c.budget == nil {
		return
	}
	for { // ends when no other change interferes
		held := c.held.Load()
		left := max(held-n, min(held, floor))
		if c.held.CompareAndSwap(held, left) {
			c.budget.held.Add(left - held)
			return
		}
	}
}

// Clear sets what the connection holds to zero, because its request is complete.
func (c *Conn) Clear() {
	if c != nil && c.budget != nil {
		c.budget.held.Add(-c.held.Swap(0))
	}
}
