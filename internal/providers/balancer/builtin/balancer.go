package builtin

import (
	"context"
	"fmt"
	"math"
	"slices"
	"sync"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

// Balancer lets the leader set the targets of the pools. The nodes serve the state that they have applied; Balancer
// waits for them and reports the health of targets.
type Balancer struct {
	reports providers.ReportSource
	checker *Checker

	mu   sync.Mutex
	sets map[string]*poolSet
}

// poolSet is the last target set of a pool.
type poolSet struct {
	fence   providers.Fence
	index   uint64
	targets []providers.Target

	clock providers.BusyClock
}

var (
	_ providers.Balancer       = (*Balancer)(nil)
	_ providers.StatusWatcher  = (*Balancer)(nil)
	_ providers.DemandReporter = (*Balancer)(nil)
	_ providers.BusyReporter   = (*Balancer)(nil)
	_ providers.PassReporter   = (*Balancer)(nil)
)

// NewBalancer returns the balancer of these pools. The checker has the same pools and runs while this node leads.
func NewBalancer(pools map[string]PoolConfig, reports providers.ReportSource, checker *Checker) *Balancer {
	b := &Balancer{reports: reports, checker: checker, sets: make(map[string]*poolSet, len(pools))}
	for name := range pools {
		b.sets[name] = &poolSet{}
	}
	if checker != nil {
		checker.isBusy = func(pool string, key targetKey) bool { return b.IsBusy(pool, key.instance) }
	}
	return b
}

func (b *Balancer) find(pool string) (*poolSet, error) {
	if s := b.sets[pool]; s != nil { // the map never changes
		return s, nil
	}
	return nil, providers.MissingPool(pool, b.sets)
}

// CheckPool returns a pool that a reachable node serves. Every pool has a health check: without a configured one,
// targets must accept connections.
func (b *Balancer) CheckPool(ctx context.Context, pool string) (providers.Pool, error) {
	if _, err := b.find(pool); err != nil {
		return providers.Pool{}, err
	}
	for _, r := range b.reports.Reports(pool) {
		if r.Reachable {
			return providers.Pool{HasHealthCheck: true}, nil
		}
	}
	return providers.Pool{}, providers.Errorf(providers.Unavailable, "no reachable node serves pool %s", pool)
}

// SetTargets starts to check the targets and returns when all reachable nodes that serve the pool have applied
// set.Index.
func (b *Balancer) SetTargets(ctx context.Context, fence providers.Fence, pool string, set providers.TargetSet) error {
	if ctx.Err() != nil {
		return providers.Errorf(providers.Unavailable, "pool %s not set: %w", pool, context.Cause(ctx))
	}
	if err := b.keep(fence, pool, set); err != nil {
		return err
	}
	return b.AwaitIndex(ctx, pool, set.Index)
}

// AwaitIndex returns when all reachable nodes that serve the pool have applied the index.
func (b *Balancer) AwaitIndex(ctx context.Context, pool string, index uint64) error {
	for {
		changed := b.reports.Changed()
		behind := b.behind(pool, index)
		if behind == "" {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return fmt.Errorf("pool %s: node %s has not applied index %d: %w", pool, behind, index, context.Cause(ctx))
		}
	}
}

// keep stores the set, unless a newer leader or a later call has stored one.
func (b *Balancer) keep(fence providers.Fence, pool string, set providers.TargetSet) error {
	s, err := b.find(pool)
	if err != nil {
		return err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if err := fence.Check(s.fence.Incarnation, s.fence.Epoch); err != nil {
		return providers.Errorf(providers.StaleEpoch, "pool %s: %w", pool, err)
	}
	if fence == s.fence && set.Index < s.index {
		return nil
	}
	s.fence, s.index, s.targets = fence, set.Index, slices.Clone(set.Targets)
	b.checker.SetTargets(pool, set.Targets)
	return nil
}

// behind returns a reachable node that has not applied the index, or "" if there is none.
func (b *Balancer) behind(pool string, index uint64) string {
	for _, r := range b.reports.Reports(pool) {
		if r.Reachable && r.Index < index {
			return r.Node
		}
	}
	return ""
}

// Status returns the instances of the last set with the checker's health and the open requests on all reachable nodes.
func (b *Balancer) Status(ctx context.Context, pool string) ([]providers.TargetStatus, error) {
	if ctx.Err() != nil {
		return nil, providers.Errorf(providers.Unavailable, "pool %s not read: %w", pool, context.Cause(ctx))
	}
	s, err := b.find(pool)
	if err != nil {
		return nil, err
	}
	reports := b.reports.Reports(pool)
	b.mu.Lock()
	targets := s.targets
	b.mu.Unlock()
	statuses := make([]providers.TargetStatus, len(targets))
	for i, t := range targets {
		health, message, redirected := b.checker.status(pool, keyOf(t))
		statuses[i] = providers.TargetStatus{Instance: t.Instance, Health: health, Message: message, Drain: t.Drain}
		statuses[i].Redirected = redirected
	}
	statuses = providers.StatusOfInstances(statuses)
	for i := range statuses {
		for _, r := range reports {
			if r.Reachable {
				statuses[i].OpenRequests += r.Open[statuses[i].Instance]
			}
		}
	}
	return statuses, nil
}

// HasPassed implements providers.PassReporter.
func (b *Balancer) HasPassed(pool string, t providers.Target) bool {
	return b.checker.hasPassed(pool, t)
}

// Traffic returns what the nodes have reported. Those that cannot be reached are silent.
func (b *Balancer) Traffic(_ context.Context, pool string) ([]providers.Traffic, error) {
	if _, err := b.find(pool); err != nil {
		return nil, err
	}
	var all []providers.Traffic
	for _, r := range b.reports.Reports(pool) {
		if !r.Reachable {
			all = append(all, providers.Traffic{Process: r.Node, Silent: true})
			continue
		}
		t := providers.Traffic{Process: r.Node, Requests: r.Requests, Errors: r.Errors, Rejected: r.Rejected, Latencies: r.Latencies}
		t.Unanswered, t.Responses = r.Unanswered, r.Responses
		t.Age, t.Cohorts, t.Groups = r.Age, r.Cohorts, r.Groups
		t.Queues = r.Queues
		t.OpenOn = r.Open
		t.Outcomes = outcomesOf(r)
		t.IsTCP = r.Latencies == nil
		for _, open := range r.Open {
			t.Open += int64(open)
		}
		var queued float64
		for _, q := range r.Queues {
			queued += q.Queued
		}
		t.Open += int64(math.Round(queued))
		all = append(all, t)
	}
	return all, nil
}

// outcomesOf returns nil for a pool in mode tcp, which has neither latencies nor responses.
func outcomesOf(r providers.NodeReport) map[string]autoscaling.TaskCounts {
	if r.Latencies == nil {
		return nil
	}
	all := map[string]autoscaling.TaskCounts{}
	for _, q := range r.Queues {
		for instance, n := range q.Good {
			all[instance] = all[instance].Plus(autoscaling.TaskCounts{Ended: int64(n)})
		}
		for _, failures := range []map[string]uint64{q.Errors, q.Broken} {
			for instance, n := range failures {
				all[instance] = all[instance].Plus(autoscaling.TaskCounts{Ended: int64(n), Failed: int64(n)})
			}
		}
	}
	return all
}

// WatchStatus returns a function that waits for the first change of health or reports after this call.
func (b *Balancer) WatchStatus() func(ctx context.Context) error {
	health, reports := b.checker.Changed(), b.reports.Changed()
	return func(ctx context.Context) error {
		select {
		case <-health:
			return nil
		case <-reports:
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}
