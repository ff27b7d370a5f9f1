// Package acme orders and renews the certificates of built-in pools, on the leader. Package renewal decides when.
package acme

import (
	"context"
	"net/http"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/scheduler/acme/renewal"
	"github.com/asctl/as/internal/trust/secret"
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
	MaxOrders        int32 // of the account, in autoscaling.OrderWindow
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

	// Only the goroutine of Run uses these.
	running  map[string]*job                 // by host name
	logs     map[string]autoscaling.OrderLog // by directory; the state has a copy
	recorded map[string]bool                 // the needed names that have had a record
}

const (
	maxChanges   = 500 // of records in one write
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
	m.running = map[string]*job{}
	m.logs = map[string]autoscaling.OrderLog{}
	done := make(chan *job, renewal.MaxCalls)
	for providers.Pause(ctx, pollInterval) == nil {
		changes.Take()
		for len(done) > 0 {
			m.finish(<-done)
		}
		due, wait := m.pass(ctx)
		for _, j := range due {
			jobCtx, cancel := context.WithCancel(ctx)
			j.cancel = cancel
			m.running[j.Name] = j
			jobs.Go(func() {
				defer cancel()
				j.run(jobCtx)
				done <- j
			})
		}
		select {
		case j := <-done:
			m.finish(j)
		case <-changes.Ready:
		case <-time.After(wait - pollInterval):
		case <-ctx.Done():
		}
	}
}

// finish enters the order of a job that has ended into the log. Until then, the job itself counts as one.
func (m *Manager) finish(j *job) {
	delete(m.running, j.Name)
	if j.placed && j.Share != renewal.Exempt {
		m.logs[j.Directory] = m.logs[j.Directory].With(j.Namespace, m.Node.Now())
	}
}

// pass updates the records. It returns the jobs to start, and the time until the next pass.
func (m *Manager) pass(ctx context.Context) ([]*job, time.Duration) {
	view := m.Node.Machine().View()
	if view.Hold() != nil {
		return nil, idleInterval
	}
	m.updateLogs(ctx, view)
	needed := m.demands(view)
	var running []renewal.Call
	for name, j := range m.running {
		if needed[name].pool == nil || view.Certificate(name) == nil {
			j.cancel()
		}
		running = append(running, j.Call)
	}
	if m.maintain(ctx, view, needed) != nil {
		return nil, pollInterval // the next pass is the retry
	}
	due, wait := m.dueCalls(m.Node.Machine().View(), needed)
	jobs, err := m.prepare(ctx, renewal.Admit(due, running, m.logs), needed)
	if err != nil {
		return nil, pollInterval
	}
	return jobs, wait
}

// dueCalls returns the calls that are due and do not run, and the time until the next one.
func (m *Manager) dueCalls(view fsm.View, needed map[string]demand) (due []renewal.Call, wait time.Duration) {
	now := m.Node.Now()
	wait = idleInterval
	recorded := map[string]bool{}
	for name, d := range needed {
		c := view.Certificate(name)
		if c != nil || m.recorded[name] {
			recorded[name] = true
		}
		call := renewal.NextCall(name, d.namespace, c, m.need(c, d), now)
		if c == nil && m.recorded[name] { // an administrator has deleted it
			call.Share = renewal.Exempt
			call.First = true
		}
		switch {
		case m.running[name] != nil:
		case call.Time > now:
			wait = min(wait, call.Time.Sub(now))
		default:
			due = append(due, call)
		}
	}
	m.recorded = recorded
	return due, wait
}

// prepare returns a job for each call, and creates the records that they lack.
func (m *Manager) prepare(ctx context.Context, calls []renewal.Call, needed map[string]demand) ([]*job, error) {
	if len(calls) == 0 {
		return nil, nil
	}
	names := map[string][]string{}
	for name, d := range needed {
		names[d.namespace] = append(names[d.namespace], name)
	}
	jobs := make([]*job, len(calls))
	err := m.Node.Do(ctx, func(tx *fsm.Tx) error {
		for n, call := range calls {
			d := needed[call.Name]
			c := tx.Certificate(call.Name)
			need := m.need(c, d)
			if c == nil {
				c = &autoscaling.Certificate{ID: call.Name, Hostnames: []string{call.Name}, Namespace: need.Namespace}
				tx.PutCertificate(c)
				call.Orders = true // also if it was deleted since the call was chosen
			}
			jobs[n] = &job{Manager: m, Call: call, pool: d.pool, need: need, peers: names[d.namespace], record: c}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	for _, call := range calls {
		m.recorded[call.Name] = true
	}
	return jobs, nil
}
