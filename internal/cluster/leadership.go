package cluster

import (
	"context"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"golang.org/x/sync/semaphore"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// session is one term of this node as the leader.
type session struct {
	term   uint64
	writer *writer
	ready  chan struct{}   // closed when the writer accepts
	over   chan struct{}   // closed when the session no longer accepts writes
	muted  <-chan struct{} // closed when the node mutes: from then on nothing waits for Raft
	rests  chan *rest      // see whileResting
	// replacing has a value while ReplaceState runs.
	replacing chan struct{}

	cancel context.CancelFunc
	done   chan struct{} // closed when everything of it has ended

	// Only relieve uses these.
	began        time.Time
	relieved     time.Time // when it last tried to hand over
	neededRelief bool      // at its last check
}

// supervise runs a session for each term that this node leads, one at a time,
// until ctx ends.
func (n *Node) supervise(ctx context.Context) {
	r := n.raft.Load()
	var current *session
	var ended <-chan struct{}
	stop := func() {
		if current != nil {
			current.cancel()
			<-current.done
			current, ended = nil, nil
		}
	}
	defer stop()
	retry := time.NewTimer(0)
	defer retry.Stop()
	for {
		select {
		case <-r.LeaderCh():
		case <-n.mute.changed:
		case <-retry.C:
		case <-ended: // by itself: its barrier or the migration failed
			stop()
			retry.Reset(100 * time.Millisecond)
			continue
		case <-ctx.Done():
			return
		}
		// One signal may stand for several changes, so the term decides.
		leads, term := r.State() == raft.Leader && !n.muted(), r.CurrentTerm()
		// A mute that has ended meanwhile has ended the session's writes for good.
		if current != nil && (!leads || current.term != term || isClosed(current.muted)) {
			stop()
		}
		if current == nil && leads {
			current = n.startSession(ctx, term)
			ended = current.done
		}
	}
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

func (n *Node) startSession(ctx context.Context, term uint64) *session {
	ctx, cancel := context.WithCancel(ctx)
	r := n.raft.Load()
	muted := n.mute.begins()
	s := &session{
		term: term, began: time.Now(), cancel: cancel, muted: muted,
		ready: make(chan struct{}), over: make(chan struct{}), done: make(chan struct{}), rests: make(chan *rest), replacing: make(chan struct{}, 1),
		writer: &writer{
			term: term, machine: n.machine, ids: n.cfg.IDs, now: n.Now,
			propose: func(entry []byte) raft.ApplyFuture { return r.Apply(entry, 0) },
			tell:    func() { r.Barrier(0) },
			join:    n.verifier.join,
			muted:   muted,
			metrics: n.metrics, log: n.log.Named("writer"),
			queue: newQueue(), batched: semaphore.NewWeighted(maxBatched),
			slots: make(chan struct{}, maxInFlight), running: make(chan struct{}, 1),
			checkEvery: n.paced(time.Second), abandoned: n.reportStuck,
		},
	}
	n.session.Store(s)
	go func() {
		defer close(s.done)
		defer cancel()
		n.lead(ctx, s)
	}()
	return s
}

// lead runs one term: barrier, writer, migration, the cluster's record, the leader's work.
func (n *Node) lead(ctx context.Context, s *session) {
	log := n.log.With("term", s.term)
	defer func() {
		n.session.CompareAndSwap(s, nil)
		close(s.over)
		s.writer.queue.close()
		log.Info("leadership ended")
	}()
	r := n.raft.Load()
	if err := await(r.Barrier(0), s.muted); err != nil || r.CurrentTerm() != s.term {
		if err == raft.ErrLeadershipTransferInProgress {
			log.Error("raft refuses entries because of a transfer that never ended; restart this node if it goes on")
		}
		return
	}
	n.awaitWalls(ctx)
	n.machine.Discard()
	n.metrics.terms.Inc()
	log.Info("leadership begins")

	var wg sync.WaitGroup
	defer wg.Wait()
	stop := make(chan struct{})
	defer func() { close(stop) }()
	resume := func() {
		stop = make(chan struct{})
		own := stop
		wg.Go(func() { s.writer.run(own) })
	}
	pause := func() {
		close(stop)
		wg.Wait()
	}
	resume()
	lastLed := n.lastLed()
	if err := n.migrate(ctx, s, log); err != nil {
		return
	}
	if err := n.discountDowntime(ctx, s, lastLed); err != nil {
		log.Warn("not all deadlines were postponed", "error", err)
	}
	close(s.ready)
	n.work(ctx, s, pause, resume)
}

// work does the leader's work beside its writer, and hands leadership over when
// asked to.
func (n *Node) work(ctx context.Context, s *session, pause, resume func()) {
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer cancel()
	gaveUp := make(chan error)
	wg.Go(func() {
		if err := n.announce(ctx, s); err != nil {
			return // leadership is lost
		}
		wg.Go(func() { n.keepRecords(ctx) })
		wg.Go(func() { n.keepMembers(ctx) })
		wg.Go(func() { n.askDigests(ctx, s) })
		wg.Go(func() { n.keepStamp(ctx, s) })
		for ctx.Err() == nil {
			err := n.leadOnce(ctx, s)
			if ctx.Err() != nil {
				return
			}
			if err == errRested {
				continue
			}
			n.log.Error("the leader's work ended early", "term", s.term, "error", err)
			select {
			case gaveUp <- err:
			case <-ctx.Done():
			}
			select {
			case <-time.After(time.Second): // in case no other node can take over
			case <-ctx.Done():
			}
		}
	})
	for {
		var t *transfer
		select {
		case t = <-n.transfers:
		case <-gaveUp:
			t = newTransfer(ctx, "")
		case <-ctx.Done():
			return
		}
		pause()
		err := n.handOver(t.ctx, t.to)
		if err != nil {
			n.log.Warn("leadership was not handed over", "term", s.term, "to", t.to, "error", err)
		}
		resume()
		t.answer(err)
	}
}

// announce writes the cluster's record if there is none, this node's record, and
// the event that this node leads. It deletes what an earlier leader has staged.
func (n *Node) announce(ctx context.Context, s *session) error {
	return s.writer.do(ctx, requests, func(tx *fsm.Tx) error {
		if tx.Cluster() == nil {
			tx.PutCluster(&autoscaling.Cluster{
				ID: n.self.get().Cluster, Name: n.cfg.ClusterName, CreateTime: tx.Now(),
				Incarnation: autoscaling.NextIncarnation(tx.Now(), tx.NewUID()),
			})
		}
		putRecord(tx, n.cfg.Record)
		tx.ClearStage()
		tx.Emit(autoscaling.Event{
			Type: autoscaling.EventLeaderElected, Subject: n.cfg.NodeID,
			Message: note.NodeLeads(n.cfg.NodeID, s.term),
			Details: autoscaling.NewDetails("term", strconv.FormatUint(s.term, 10)),
		})
		return nil
	})
}

// accepting waits, within ctx, until this node accepts writes as the leader, and
// returns its session. If the node does not lead, the error is NO_LEADER.
func (n *Node) accepting(ctx context.Context) (*session, error) {
	s := n.session.Load()
	if s == nil {
		return nil, notLeading()
	}
	select {
	case <-s.ready: // as nearly always; this takes no lock
		return s, nil
	default:
	}
	select {
	case <-s.ready:
		return s, nil
	case <-s.over:
		return nil, notLeading()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// leads reports whether this node leads and accepts writes.
func (n *Node) leads() bool {
	s := n.session.Load()
	if s == nil {
		return false
	}
	select {
	case <-s.ready:
		return n.leadsRaft(s.term) // its work may still be ending
	default:
		return false
	}
}

// Do is the Writer. It runs fn on the newest state and returns when what fn wrote
// is applied, with fn's own error if it had one. fn must be a pure function of
// tx. It is called at most once, and never after Do has returned. Only a function
// that is stuck outlasts Do, without any effect on the state. A NO_LEADER error
// means that nothing was written.
func (n *Node) Do(ctx context.Context, fn func(tx *fsm.Tx) error) error {
	s, err := n.acceptingChanges(ctx)
	if err != nil {
		return err
	}
	return s.writer.do(ctx, requests, fn)
}

// Background is the Writer for what the leader does by itself. However much that is, requests get
// their turns.
type Background struct{ Node *Node }

// Do is like Node.Do.
func (b Background) Do(ctx context.Context, fn func(tx *fsm.Tx) error) error {
	s, err := b.Node.accepting(ctx)
	if err != nil {
		return err
	}
	return s.writer.do(ctx, background, fn)
}

// DoEach is Do for several functions. They run in order, but functions of other callers
// may run between them. Each has its own error and takes back only its own changes.
func (n *Node) DoEach(ctx context.Context, fns []func(tx *fsm.Tx) error) []error {
	s, err := n.acceptingChanges(ctx)
	if err != nil {
		return slices.Repeat([]error{err}, len(fns))
	}
	return s.writer.doEach(ctx, fns)
}
