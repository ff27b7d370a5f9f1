package fsm

import (
	"errors"
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
)

// ErrDropped is returned by Seal if the state under the batch was dropped meanwhile: by
// Discard, an entry of another leader, a restored snapshot or a newer Begin. No result of
// the batch may be returned to its callers, and its entry must not be proposed.
var ErrDropped = errors.New("fsm: the state under the batch was dropped")

// Batch runs functions one after another. Each sees the changes of the earlier ones. A
// Batch belongs to one goroutine.
type Batch struct {
	m          *Machine
	generation uint64
	st         *state
	base       *state   // what st was forked from
	before     position // of the batch before
	at         position
	now        autoscaling.Time
	handover   autoscaling.Time // of the last entry of an earlier term
	ids        IDs

	scratch
	size int
	// The highest numbers given out. The next batch gives unused ones again.
	lastActivity autoscaling.ActivityID
	lastDelivery uint64

	running     bool
	setsTime    bool
	replaces    bool // the entry replaces the state
	changesHeld bool // the running function has changed a record that a hold protects
	draft       bool // the batch ignores holds
}

// scratch is the memory of a batch. After Seal, the machine's next batch uses it again.
type scratch struct {
	changes []change
	index   map[recordKey]int // the place of a record in changes
	undo    []undo            // steps of the running function
}

// mostKept bounds the changes for which a machine keeps memory.
const mostKept = 8192

// emptied returns the memory without contents, or none after a large batch.
func (s scratch) emptied() scratch {
	if len(s.changes) > mostKept {
		return scratch{}
	}
	clear(s.changes)
	clear(s.index)
	return scratch{changes: s.changes[:0], index: s.index, undo: s.undo}
}

// change is the last version of a record in the batch.
type change struct {
	key    recordKey
	op     op
	record any // nil in a delete
	size   int
}

// undo takes back one step of a function.
type undo struct {
	restore func()  // restores the state; nil: put back record
	record  any     // the record that the state had before; nil: none
	at      int     // the change that the step made, or noChange
	before  *change // the change that it replaced, if any
}

const noChange = -1

// Begin starts a batch on the newest prepared state, or on the applied state if none is
// prepared. One batch is open at a time: Begin drops an earlier one that was not sealed.
func (m *Machine) Begin(term uint64, now autoscaling.Time, ids IDs) *Batch {
	m.mu.Lock()
	defer m.mu.Unlock()
	base := m.applied.Load()
	if n := len(m.prepared); n > 0 {
		base = m.prepared[n-1].st
	}
	if term != base.at.term {
		m.handover = base.stamp
	}
	b := &Batch{
		handover:     m.handover,
		m:            m,
		scratch:      m.scratch,
		generation:   m.generation,
		st:           base.fork(),
		base:         base,
		before:       base.at,
		at:           position{term: term, sequence: m.sequence + 1},
		now:          max(now, base.stamp),
		ids:          ids,
		lastActivity: base.lastActivity,
		lastDelivery: base.lastDelivery,
	}
	m.scratch = scratch{}
	if b.index == nil {
		b.index = map[recordKey]int{}
	}
	m.open = b
	return b
}

// Run runs fn. If fn returns an error or panics, its changes are taken back; a panic goes
// on. A function that changes what is held is refused.
func (b *Batch) Run(fn func(*Tx) error) error {
	if b.st.mutable == nil || b.running {
		panic("fsm: Run on a batch that is sealed or running")
	}
	size, lastActivity, lastDelivery := b.size, b.lastActivity, b.lastDelivery
	stateActivity, stateDelivery := b.st.lastActivity, b.st.lastDelivery
	tx := &Tx{Reader: Reader{st: b.st}, b: b}
	b.running, b.changesHeld = true, false
	done := false
	defer func() {
		if !done {
			b.rollback()
			b.size, b.lastActivity, b.lastDelivery = size, lastActivity, lastDelivery
			b.st.lastActivity, b.st.lastDelivery = stateActivity, stateDelivery
		}
		clear(b.undo)
		b.undo = b.undo[:0]
		b.running = false
		*tx = Tx{} // a later use fails
	}()
	err := fn(tx)
	if err == nil {
		err = b.checkHold()
	}
	done = err == nil
	return err
}

func (b *Batch) rollback() {
	for i := len(b.undo) - 1; i >= 0; i-- {
		u := b.undo[i]
		if u.restore != nil {
			u.restore()
		} else {
			b.st.restore(b.changes[u.at].key, u.record)
		}
		switch {
		case u.at == noChange:
		case u.before != nil:
			b.changes[u.at] = *u.before
		default:
			delete(b.index, b.changes[u.at].key)
			b.changes[u.at] = change{}
			b.changes = b.changes[:u.at]
		}
	}
}

// restore puts back the record that the state had under the key, or none if it is nil.
func (st *state) restore(at recordKey, record any) {
	k := byNumber[at.kind]
	if record == nil {
		k.remove(st, at.key)
	} else if _, err := k.put(st, record); err != nil {
		panic(fmt.Sprintf("fsm: restore %s: %v", k.name, err)) // it was there
	}
}

// write records a change with its undo. A record that is written again keeps its place,
// with its last version.
func (b *Batch) write(c change, u undo) {
	u.at = len(b.changes)
	k := byNumber[c.key.kind]
	b.changesHeld = b.changesHeld || k.source == fromSnapshot
	if k.once {
		b.changes = append(b.changes, c)
	} else if at, again := b.index[c.key]; again {
		before := b.changes[at]
		u.at, u.before = at, &before
		b.size -= before.size
		b.changes[at] = c
	} else {
		b.index[c.key] = u.at
		b.changes = append(b.changes, c)
	}
	b.size += c.size
	b.undo = append(b.undo, u)
	if w := b.m.watch; w != nil && c.op == opPut {
		w.add(&c)
	}
}

// barrier keeps later changes behind earlier ones: a record that is written again gets a
// new place. A delete that removes other records, too, stands between two barriers.
func (b *Batch) barrier() {
	index := b.index
	b.undo = append(b.undo, undo{at: noChange, restore: func() { b.index = index }})
	b.index = map[recordKey]int{}
}

// Size returns the estimated size of the entry so far.
func (b *Batch) Size() int { return b.size }

// Empty reports whether nothing was written.
func (b *Batch) Empty() bool { return len(b.changes) == 0 && !b.replaces }

// IsBarrier reports whether the next batch must not begin before this one is applied: it sets
// replicated time or replaces the state.
func (b *Batch) IsBarrier() bool { return b.setsTime || b.replaces }

// Seal encodes the batch as one log entry, which names its predecessor, and makes its
// state the newest prepared one. Entries must be proposed in the order of sealing. Seal
// returns ErrDropped if the state under the batch is gone.
func (b *Batch) Seal() ([]byte, error) {
	if b.st.mutable == nil || b.running {
		panic("fsm: Seal on a batch that is sealed or running")
	}
	b.updateAccounts()
	if b.m.watch != nil {
		b.m.watch.checkSome(len(b.changes))
	}
	b.st.at, b.st.stamp = b.at, b.now
	b.st.freeze()
	if b.replaces {
		b.changes = append(b.changes, replacement)
	}
	entry, err := encodeEntry(b.before, b.at, b.now, b.changes)
	if err != nil {
		return nil, err
	}

	m := b.m
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.open != b || m.generation != b.generation {
		return nil, ErrDropped
	}
	m.open = nil
	m.sequence = b.at.sequence
	if b.replaces {
		return entry, nil // applying the entry makes the state
	}
	p := prepared{st: b.st, entry: entry}
	for i := range b.changes {
		at := &b.changes[i].key
		p.touched.add(byNumber[at.kind], at.key)
	}
	m.prepared = append(m.prepared, p)
	m.scratch, b.scratch = b.emptied(), scratch{}
	return entry, nil
}
