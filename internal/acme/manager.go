// Package acme orders and renews the certificates of built-in pools, on the leader. Package renewal decides when.
package acme

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"reflect"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/asctl/as/internal/acme/renewal"
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/secret"
)

// Node is the leader, as *cluster.Node implements it.
type Node interface {
	Machine() *fsm.Machine
	Do(context.Context, func(*fsm.Tx) error) error
	Now() autoscaling.Time
	MajorityHasKey(keyID string) bool
}

// Pool is a pool with the setting acme.
type Pool struct {
	Directory, Email string
	Ref              autoscaling.BalancerRef
	Client           *http.Client
	// Uncovered returns the names without a valid certificate from a file or from a caller.
	Uncovered func(names []string) []string
	// Await returns when each reachable node serves the pool from the state at the index.
	Await func(ctx context.Context, pool string, index uint64) error
}

// Manager runs for one term of leadership. All that the next one needs is in the state.
type Manager struct {
	Node   Node
	Keys   *secret.Keyring
	Pools  []*Pool // the first that needs a name orders for it
	LookUp func(ctx context.Context, host string) ([]string, error)
	Logger hclog.Logger

	registering sync.Mutex // so that concurrent orders create one account
}

const (
	maxJobs      = 16 // names that have failed before get half of them
	jobTimeout   = 5 * time.Minute
	awaitTimeout = 30 * time.Second // for the nodes to get a challenge
	pollInterval = time.Second
	idleInterval = time.Minute // files and master keys change without a change of the state
)

// Run works until ctx ends.
func (m *Manager) Run(ctx context.Context) {
	changes := m.Node.Machine().Subscribe()
	defer changes.Close()
	var jobs sync.WaitGroup
	defer jobs.Wait()
	busy, done := map[string]bool{}, make(chan string, maxJobs)
	for providers.Pause(ctx, pollInterval) == nil {
		changes.Take()
		for len(done) > 0 {
			delete(busy, <-done)
		}
		wait := m.pass(ctx, busy, func(j *job) {
			busy[j.name] = true
			jobs.Go(func() { j.run(ctx); done <- j.name })
		})
		select {
		case name := <-done:
			delete(busy, name)
		case <-changes.Ready:
		case <-time.After(wait - pollInterval):
		case <-ctx.Done():
		}
	}
}

// pass updates the records and starts the jobs that are due. It returns the time until the next one.
func (m *Manager) pass(ctx context.Context, busy map[string]bool, start func(*job)) time.Duration {
	view, now, wait := m.Node.Machine().View(), m.Node.Now(), idleInterval
	if !view.HasLevel(3) || view.Hold() != nil {
		return wait
	}
	for name, pool := range m.hostnames(view) {
		var need renewal.Need
		c := view.Certificate(name)
		if pool != nil {
			need = renewal.Need{Directory: pool.Directory, KeyLost: c != nil && m.Keys.Check(c.Key.KeyID) != nil}
		}
		if busy[name] || !m.maintain(ctx, name, c, need) || pool == nil {
			continue
		}
		limit := maxJobs
		if c.IsFailing() {
			limit /= 2
		}
		if at, orders := renewal.Next(c, need, now); at > now {
			wait = min(wait, at.Sub(now))
		} else if len(busy) < limit {
			start(&job{Manager: m, name: name, pool: pool, orders: orders, record: c})
		}
	}
	return wait
}

// hostnames returns the names that need an ordered certificate with their pools, and those that only have one with nil.
func (m *Manager) hostnames(view fsm.View) map[string]*Pool {
	needed := map[string]*Pool{}
	for c := range view.Certificates() {
		needed[c.ID] = nil
	}
	for _, pool := range m.Pools {
		var names []string
		for g := range view.Groups("") {
			for _, b := range g.Balancers {
				if b.SamePool(pool.Ref) {
					names = append(names, b.Hostnames...)
				}
			}
		}
		for _, name := range pool.Uncovered(names) {
			needed[name] = cmp.Or(needed[name], pool)
		}
	}
	maps.DeleteFunc(needed, func(name string, _ *Pool) bool { return !renewal.CanOrder(name) })
	return needed
}

// maintain reports whether a record is up to date. Otherwise it changes the state, which causes another pass.
func (m *Manager) maintain(ctx context.Context, name string, c *autoscaling.Certificate, need renewal.Need) bool {
	if reflect.DeepEqual(c, renewal.Maintain(name, c, need, m.Node.Now())) {
		return true
	}
	_ = m.Node.Do(ctx, func(tx *fsm.Tx) error { // the next pass is the retry
		if next := renewal.Maintain(name, tx.Certificate(name), need, tx.Now()); next != nil {
			tx.PutCertificate(next)
		} else {
			tx.DeleteCertificate(name)
		}
		return nil
	})
	return false
}
