package fsm

import (
	"bytes"
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm/codec"
)

// Machine is the raft.FSM and raft.BatchingFSM. It applies committed batches and publishes
// a View after each. On the leader it also prepares the next batches.
//
// One goroutine may prepare while another applies. If the entry being applied is that of
// the oldest prepared batch, the prepared state becomes the applied one without decoding.
type Machine struct {
	// Level is the highest state level that the machine applies. It is set before the machine is used.
	Level int32

	applied atomic.Pointer[state] // frozen; only Raft's goroutine stores it
	decoder codec.Decoder         // used by Raft's goroutine
	failed  chan struct{}

	mu         sync.Mutex
	generation uint64     // grows when prepared states are dropped
	prepared   []prepared // sealed, not applied; oldest first
	open       *Batch
	scratch    scratch // of the next batch
	sequence   uint64  // highest one sealed here or applied; none is used twice
	err        error
	// handover is the time of the last entry before the term in which this machine has last begun a batch.
	handover autoscaling.Time

	subscriptions []*Subscription

	watch      *watch // in tests only
	checksKeys bool   // in tests only
}

// prepared is a sealed batch whose entry is not applied yet.
type prepared struct {
	st      *state
	entry   []byte
	touched touched
}

// NewMachine returns a Machine with an empty state.
func NewMachine() *Machine {
	m := &Machine{Level: StateLevel, failed: make(chan struct{})}
	m.applied.Store(&state{})
	return m
}

// View returns the newest applied state.
func (m *Machine) View() View { return View{Reader{st: m.applied.Load()}} }

// Discard drops the open batch and all that is prepared and not applied. It is called when
// leadership is lost or an entry was skipped.
func (m *Machine) Discard() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.drop()
}

func (m *Machine) drop() {
	m.generation++
	m.prepared = nil
	m.open = nil
}

// Failed returns a channel that is closed when the machine cannot apply an entry. The state
// stays as it was before the entry, and the node must stop: skipping the entry would make
// its state differ from the others'. Err returns the reason.
func (m *Machine) Failed() <-chan struct{} { return m.failed }

// Err returns an *UnreadableError once Failed is closed, and nil before.
func (m *Machine) Err() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.err
}

// UnreadableError means that this node cannot apply a log entry.
type UnreadableError struct {
	Index uint64 // of the Raft log
	Older bool   // a newer version wrote the entry
	Cause error
}

func (e *UnreadableError) Error() string {
	return fmt.Sprintf("log entry %d cannot be applied: %v", e.Index, e.Cause)
}

func (e *UnreadableError) Unwrap() error { return e.Cause }

func (m *Machine) fail(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.err == nil {
		m.err = err
		m.drop()
		close(m.failed)
	}
}

// Result is the response to an applied entry (raft.ApplyFuture.Response).
type Result struct {
	// Skipped means that the entry's predecessor was not the last one applied. Nothing
	// changed.
	Skipped bool
	// Err means that the node cannot apply the entry and must stop. See Failed.
	Err error
}

// Apply applies one entry and returns a Result.
func (m *Machine) Apply(log *raft.Log) any { return m.ApplyBatch([]*raft.Log{log})[0] }

// ApplyBatch applies entries in order and returns a Result for each. Decoded entries are
// published together, at the end.
func (m *Machine) ApplyBatch(logs []*raft.Log) []any {
	results := make([]any, len(logs))
	a := applier{m: m}
	for i, log := range logs {
		if log.Type != raft.LogCommand {
			continue
		}
		results[i] = a.apply(log)
	}
	a.publish()
	return results
}

// applier applies a run of entries on Raft's goroutine.
type applier struct {
	m       *Machine
	next    *state // decoded and not published; nil: none
	touched touched
}

func (a *applier) current() *state {
	if a.next != nil {
		return a.next
	}
	return a.m.applied.Load()
}

func (a *applier) apply(log *raft.Log) Result {
	if err := a.m.Err(); err != nil {
		return Result{Err: err}
	}
	head, err := readEntryHead(&a.m.decoder, log.Data)
	if err != nil {
		return a.fail(log.Index, err)
	}
	if head.before != a.current().at {
		return Result{Skipped: true}
	}
	if a.publishPrepared(log.Data) {
		return Result{}
	}
	if a.next == nil {
		a.next = a.m.applied.Load().fork()
	}
	if err := a.next.checkLevel(a.m.Level, a.next.applyChanges(&a.m.decoder, head.changes, &a.touched)); err != nil {
		// The state has a part of the entry. It is not published.
		a.next = nil
		return a.fail(log.Index, err)
	}
	a.next.at, a.next.stamp = head.at, head.stamp
	return Result{}
}

func (a *applier) fail(index uint64, cause error) Result {
	err := &UnreadableError{Index: index, Older: isOlder(cause), Cause: cause}
	a.m.fail(err)
	return Result{Err: err}
}

// publishPrepared publishes the oldest prepared state if the entry is its own, byte by byte.
// Any other entry drops all that is prepared.
func (a *applier) publishPrepared(entry []byte) bool {
	m := a.m
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.prepared) == 0 || a.next != nil || !bytes.Equal(m.prepared[0].entry, entry) {
		m.drop()
		return false
	}
	p := m.prepared[0]
	m.prepared[0] = prepared{}
	m.prepared = m.prepared[1:]
	m.applied.Store(p.st)
	m.notify(&p.touched)
	return true
}

func (a *applier) publish() {
	if a.next == nil {
		return
	}
	a.next.freeze()
	m := a.m
	m.mu.Lock()
	defer m.mu.Unlock()
	m.sequence = max(m.sequence, a.next.at.sequence)
	m.drop() // a batch that began meanwhile is based on the old state
	m.applied.Store(a.next)
	m.notify(&a.touched)
	a.next = nil
}

func (m *Machine) notify(t *touched) {
	if t.empty() {
		return
	}
	for _, s := range m.subscriptions {
		s.add(t)
	}
}

// Snapshot captures the applied state in constant time.
func (m *Machine) Snapshot() (raft.FSMSnapshot, error) {
	if err := m.Err(); err != nil {
		return nil, err
	}
	return snapshot{st: m.applied.Load()}, nil
}

// Restore replaces the state by that of a snapshot. If the snapshot is damaged, the state
// stays as it was.
func (m *Machine) Restore(from io.ReadCloser) error {
	defer from.Close()
	st, err := readSnapshot(from, &m.decoder, m.Level)
	if err != nil {
		return fmt.Errorf("restore snapshot: %w", err)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.sequence = max(m.sequence, st.at.sequence)
	m.drop()
	m.applied.Store(st)
	m.notify(&touched{all: true, events: true, nodes: true})
	return nil
}

// Reset empties the state: the node's data is no longer used.
func (m *Machine) Reset() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.drop()
	m.sequence = 0
	m.applied.Store(&state{})
	m.notify(&touched{all: true, events: true, nodes: true})
}

// snapshot is a captured state.
type snapshot struct{ st *state }

// Persist streams the state. Equal states give equal bytes.
func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if err := s.st.writeSnapshot(sink); err != nil {
		_ = sink.Cancel()
		return fmt.Errorf("persist snapshot: %w", err)
	}
	return sink.Close()
}

func (s snapshot) Release() {}
