package haproxy

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asctl/as/internal/providers"
)

// pool is a pool with its last target set.
type pool struct {
	Pool
	name        string
	configFiles []string
	copies      []poolCopy // one for each process
	work        work

	mu        sync.Mutex
	fence     providers.Fence
	mark      mark // of fence; zero: this node has not set the pool
	index     uint64
	version   int               // counts the sets
	servers   map[target]server // replaced, never changed
	cookieKey string            // for a backend without one; the same on all nodes
}

// poolCopy is the pool in one process.
type poolCopy struct {
	turn    chan struct{} // holds a value while a goroutine changes the process
	version int           // of the set that the process has; guarded by the pool's mutex
	avoids  bool          // the process sends no traffic to unhealthy targets; guarded by the pool's mutex
	trial   atomic.Value  // the last server that the process has accepted on trial

	accepted atomic.Pointer[acceptance]
	section  atomic.Pointer[section] // as it was last read; nil: the files are unknown
	tallies  tallies
	warned   sync.Map // the warnings that were logged
}

// keep stores the set, unless a newer leader or a later call has stored one.
func (p *pool) keep(fence providers.Fence, set providers.TargetSet) error {
	servers, err := serversOf(set.Targets, p.Port)
	if err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	m := markOf(fence)
	if err := p.mark.admit(fence); err != nil {
		return p.stale(err)
	}
	if p.mark == m && set.Index < p.index {
		return nil
	}
	if p.mark != m || !maps.Equal(p.servers, servers) {
		p.version++
	}
	p.fence, p.mark, p.index, p.servers = fence, m, set.Index, servers
	p.cookieKey = fmt.Sprintf("%x", sha256.Sum256([]byte(fence.Cluster+"\n"+p.Backend)))
	return nil
}

func (p *pool) stale(err error) error {
	return providers.Errorf(providers.StaleEpoch, "pool %s: %w", p.name, err)
}

// outdated reports whether a process lacks the last set that this node was given, or its checks have changed whether
// unhealthy targets are needed.
func (p *pool) outdated(n int, r reading) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.mark != mark{} && (r.mark == mark{} || r.mark.check(p.mark) != nil || p.copies[n].version != p.version ||
		p.copies[n].avoids != avoidsUnhealthy(r.servers, p.servers))
}

// isEmptied reports whether this node has emptied the pool since its cluster left this mark in a process. A process that
// still has servers did not respond then, and nothing reads the status of an empty pool.
func (p *pool) isEmptied(m mark) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.servers) == 0 && p.mark.owner == m.owner && p.mark.check(m) == nil
}

// lastSet returns the servers of the last set.
func (p *pool) lastSet() map[target]server {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.servers
}

// Attempts to make a process serve a set, and the pause before the second one. It doubles each time.
const (
	attempts   = 7
	firstPause = 10 * time.Millisecond
)

// converge makes one process serve the last set. It reads the servers, changes what differs, and reads again: the state
// shows whether the changes worked, and the mark whether a newer leader has made others meanwhile. It returns the last
// reading.
func (p *pool) converge(ctx context.Context, n int, process *process) (reading, error) {
	turn := p.copies[n].turn
	select {
	case turn <- struct{}{}:
		defer func() { <-turn }()
	case <-ctx.Done():
		return reading{}, providers.Errorf(providers.Unavailable,
			"pool %s: waiting for an earlier change of %s: %w", p.name, process.socket, context.Cause(ctx))
	}
	p.mu.Lock()
	fence, own, want, version := p.fence, p.mark, p.servers, p.version
	served := p.copies[n].version == version // so that what is missing now was lost
	cookies := cookies{backend: p.Backend, key: p.cookieKey}
	p.mu.Unlock()
	s, err := p.readSection(ctx, n, process)
	if err != nil {
		return reading{}, err
	}
	if s.externalCheck && len(want) > 0 {
		return reading{}, p.unfit(process, externalCheckObstacle)
	}
	t, err := p.acceptedTemplate(ctx, n, process, s)
	if err != nil {
		return reading{}, err
	}
	options := fmt.Sprintf("%x", strings.Join(t.own, " "))
	variables := fmt.Sprintf("%s;set var %s str(%s)", p.writeMark(own), p.optionsVariable(), options)
	complaint := ""
	var found providers.Difference
	for attempt := range attempts {
		r, err := p.read(ctx, process)
		if err != nil {
			return r, err
		}
		if attempt == 0 {
			found = driftOf(r.servers, want)
		}
		if err := r.mark.admit(fence); err != nil {
			return r, p.stale(err)
		}
		cookieChanges := cookies.next(r, want)
		changes, deletions := t.difference(r.servers, want, len(cookieChanges) > 0)
		changes = append(changes, cookieChanges...)
		if r.mark == own && r.variables[p.optionsVariable()] == options && len(changes) == 0 && (len(deletions) == 0 || attempt > 0) {
			p.mu.Lock()
			defer p.mu.Unlock()
			p.copies[n].version, p.copies[n].avoids = version, avoidsUnhealthy(r.servers, want)
			if served {
				providers.ReportDifference(ctx, found)
			}
			return r, nil
		}
		if attempt > 0 {
			if err := providers.Pause(ctx, firstPause<<(attempt-1)); err != nil {
				return r, providers.Errorf(providers.UnknownOutcome, "pool %s at %s: %w", p.name, process.socket, err)
			}
		}
		if complaint, err = process.change(ctx, variables, append(changes, deletions...)); err != nil {
			return r, err
		}
		complaint += algorithmAdvice(complaint, r)
	}
	return reading{}, p.refused(process, complaint)
}
