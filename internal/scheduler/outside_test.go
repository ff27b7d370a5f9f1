package scheduler

import (
	"context"
	"slices"
	"sync"

	"github.com/asctl/as/internal/providers"
)

// fakeBalancer is a pool in memory whose targets are healthy, unless a test changes that.
type fakeBalancer struct {
	mu      sync.Mutex
	targets map[string][]providers.Target
	health  map[string]providers.TargetHealth
	open    map[string]int32
	history [][]string // the targets of each write
	err     error
	sets    int
	// statusErr fails Status, and err fails SetTargets.
	statusErr error
}

func newFakeBalancer() *fakeBalancer {
	return &fakeBalancer{targets: map[string][]providers.Target{}, health: map[string]providers.TargetHealth{}, open: map[string]int32{}}
}

func (b *fakeBalancer) writes() (history [][]string) {
	b.set(func() { history = slices.Clone(b.history) })
	return history
}

func (b *fakeBalancer) CheckPool(context.Context, string) (providers.Pool, error) {
	return providers.Pool{HasHealthCheck: true}, nil
}

func (b *fakeBalancer) SetTargets(ctx context.Context, _ providers.Fence, pool string, set providers.TargetSet) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.err != nil {
		return b.err
	}
	b.sets++
	b.history = append(b.history, targetNames(set.Targets))
	providers.ReportDifference(ctx, providers.DifferenceOf(targetNames(b.targets[pool]), targetNames(set.Targets)))
	b.targets[pool] = slices.Clone(set.Targets)
	return nil
}

func targetNames(targets []providers.Target) (names []string) {
	for _, t := range targets {
		names = append(names, t.Instance)
	}
	return names
}

func (b *fakeBalancer) Status(_ context.Context, pool string) ([]providers.TargetStatus, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.statusErr != nil {
		return nil, b.statusErr
	}
	var all []providers.TargetStatus
	for _, t := range b.targets[pool] {
		health := providers.TargetHealthy
		if h, ok := b.health[t.Instance]; ok {
			health = h
		}
		all = append(all, providers.TargetStatus{Instance: t.Instance, Health: health, OpenRequests: b.open[t.Instance]})
	}
	return all, nil
}

func (b *fakeBalancer) set(change func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	change()
}

func (b *fakeBalancer) members(pool string) []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return targetNames(b.targets[pool])
}

// fakeLists are access lists in memory.
type fakeLists struct {
	mu      sync.Mutex
	entries map[string][]providers.Entry
	err     error
	sets    int
	// statusErr fails Status, and err fails SetTargets.
	statusErr error
}

func newFakeLists() *fakeLists { return &fakeLists{entries: map[string][]providers.Entry{}} }

func (l *fakeLists) CheckList(context.Context, string) error { return nil }

func (l *fakeLists) SetEntries(ctx context.Context, _ providers.Fence, list string, entries []providers.Entry) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.err != nil {
		return l.err
	}
	l.sets++
	providers.ReportDifference(ctx, providers.DifferenceOf(entryNames(l.entries[list]), entryNames(entries)))
	l.entries[list] = slices.Clone(entries)
	return nil
}

func entryNames(entries []providers.Entry) (names []string) {
	for _, e := range entries {
		names = append(names, e.Instance)
	}
	return names
}

func (l *fakeLists) fail(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.err = err
}

func (l *fakeLists) members(list string) []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return entryNames(l.entries[list])
}
