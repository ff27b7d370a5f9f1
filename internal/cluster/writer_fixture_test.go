package cluster

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"golang.org/x/sync/semaphore"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/sys/bubble"
)

// bench is a writer over a real state machine and a log that the test commits
// by hand. It lives in a synctest bubble.
type bench struct {
	t       *testing.T
	machine *fsm.Machine
	writer  *writer
	stop    chan struct{}

	mu      sync.Mutex
	log     []*future
	verify  error
	holding chan struct{} // verification waits for it, when set
	told    atomic.Int32  // how often the followers were told what is committed
}

// future is a proposed entry.
type future struct {
	entry    []byte
	done     chan struct{}
	err      error
	response any
}

func (f *future) Error() error { <-f.done; return f.err }

func (f *future) Response() any { return f.response }

func (f *future) Index() uint64 { return 0 }

func newBench(t *testing.T) *bench {
	b := &bench{t: t, machine: fsm.NewMachine(), stop: make(chan struct{})}
	v := newVerifier(func() error {
		if b.holding != nil {
			<-b.holding
		}
		return b.verify
	})
	ctx, cancel := context.WithCancel(context.Background())
	b.writer = &writer{
		term: 1, machine: b.machine, ids: &RandomIDs{}, metrics: newMetrics(), log: hclog.NewNullLogger(),
		now:  func() autoscaling.Time { return 1 },
		join: v.join, tell: func() { b.told.Add(1) },
		propose: func(entry []byte) raft.ApplyFuture {
			f := &future{entry: entry, done: make(chan struct{})}
			b.mu.Lock()
			b.log = append(b.log, f)
			b.mu.Unlock()
			return f
		},
		queue: newQueue(), batched: semaphore.NewWeighted(maxBatched),
		slots: make(chan struct{}, maxInFlight), running: make(chan struct{}, 1), checkEvery: time.Hour,
	}
	var wg sync.WaitGroup
	wg.Go(func() { v.run(ctx) })
	wg.Go(func() { b.writer.run(b.stop) })
	t.Cleanup(func() {
		close(b.stop)
		b.commitAll()
		cancel()
		wg.Wait()
	})
	return b
}

// answer is the result of a caller's operation. done is closed when it is there.
type answer struct {
	done chan struct{}
	err  error
}

func (a *answer) came() bool {
	synctest.Wait()
	select {
	case <-a.done:
		return true
	default:
		return false
	}
}

func (b *bench) do(ctx context.Context, fn func(*fsm.Tx) error) *answer {
	a := &answer{done: make(chan struct{})}
	go func() {
		a.err = b.writer.do(ctx, requests, fn)
		close(a.done)
	}()
	synctest.Wait()
	return a
}

func (b *bench) write(id string) *answer {
	return b.do(context.Background(), func(tx *fsm.Tx) error {
		tx.PutNode(&autoscaling.Node{ID: id})
		return nil
	})
}

var errRefused = errors.New("refused")

func (b *bench) refuse() *answer {
	return b.do(context.Background(), func(*fsm.Tx) error { return errRefused })
}

// proposed are the entries so far.
func (b *bench) proposed() []*future {
	synctest.Wait()
	b.mu.Lock()
	defer b.mu.Unlock()
	return append([]*future(nil), b.log...)
}

// commit applies a proposed entry, as Raft would.
func (b *bench) commit(f *future) {
	f.response = b.machine.Apply(&raft.Log{Type: raft.LogCommand, Data: f.entry})
	close(f.done)
	synctest.Wait()
}

func (b *bench) fail(f *future, err error) {
	f.err = err
	close(f.done)
	synctest.Wait()
}

// commitAll commits what is still open, so that the writer can end.
func (b *bench) commitAll() {
	for i := 0; i < len(b.proposed()); i++ {
		if f := b.proposed()[i]; !isDone(f.done) {
			b.commit(f)
		}
	}
}

func isDone(ch chan struct{}) bool {
	select {
	case <-ch:
		return true
	default:
		return false
	}
}

func (b *bench) wantReason(a *answer, want autoscaling.Reason) {
	b.t.Helper()
	if !a.came() {
		b.t.Fatalf("no result, want %s", want)
	}
	var e *autoscaling.Error
	if !errors.As(a.err, &e) || e.Reason != want {
		b.t.Errorf("result %v, want %s", a.err, want)
	}
}

func (b *bench) wantErr(a *answer, want error) {
	b.t.Helper()
	if !a.came() {
		b.t.Fatalf("no result, want %v", want)
	}
	if !errors.Is(a.err, want) {
		b.t.Errorf("result %v, want %v", a.err, want)
	}
}

func withWriter(t *testing.T, test func(t *testing.T, b *bench)) {
	bubble.Test(t, func(t *testing.T) { test(t, newBench(t)) })
}
