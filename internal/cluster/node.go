package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"
	"uuid"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster/integrity"
	"github.com/asctl/as/internal/cluster/peer"
	"github.com/asctl/as/internal/fsm"
)

// Node is one member of the cluster. Its methods may be called at any time,
// also before and after Run.
type Node struct {
	cfg      Config
	log      hclog.Logger
	machine  *fsm.Machine
	guard    *guard
	clock    *clock
	metrics  *metrics
	verifier *verifier
	peers    *peer.Service
	channel  *peer.Channel

	self     self
	replaced chan string   // another node leads without this node's data, which is too old
	claims   atomic.Uint64 // number of claims made so far
	stored   atomic.Uint64 // index of the last entry, while Raft does not run
	// damage is why this node's data cannot be read. Only Run uses it. The node runs
	// without Raft until another node leads, and only then is the data set aside.
	damage   string
	admitted chan struct{} // capacity 1: a leader admitted this node
	wished   chan struct{} // capacity 1: the state has another role for a node
	// removed has the nodes that are not members any more, while this node leads.
	removed atomic.Pointer[map[string]bool]
	// wanted is the cluster that this node is to join. Only join uses it.
	wanted search
	// withoutUs is the leader that is seen while this node takes no part. Only join
	// uses it, and after join followPeers.
	withoutUs ledByOthers
	// marksKept is when the node last stored how far the others' logs reach. Only
	// followPeers uses it.
	marksKept time.Time
	// leaderSeen is when this node last knew a leader, or else when it was created.
	leaderSeen       atomic.Pointer[time.Time]
	firstCertificate int64 // see peer.Claim
	// open reports whether Raft's messages are let through (see tryOpen).
	open atomic.Bool

	replayed atomic.Pointer[storedState] // nil unless the node has started without a leader
	ledAt    atomic.Int64                // the replicated time at which this node last saw a leader accept writes
	// handingOverSince is when this node first tried to hand an older state over. Seeing a leader accept writes clears it.
	handingOverSince atomic.Pointer[time.Time]
	saveFailure      atomic.Pointer[saveFailure]

	raft       atomic.Pointer[raft.Raft]     // nil while it does not run
	logs       atomic.Pointer[raft.LogStore] // Raft's; set before raft
	transport  atomic.Pointer[transport]     // valid when raft is
	session    atomic.Pointer[session]       // of the term that this node leads
	stream     atomic.Pointer[stream]
	conditions conditions
	mute       *mute
	disk       *disk
	stuck      stuckFunctions
	lag        lag
	readiness  readiness
	budget     transferBudget
	digests    digests
	elections  elections
	succession succession
	// odd reports that this node's state differs from that of a majority. The node
	// ends, and stays muted until it has.
	odd atomic.Bool

	reopenEvery time.Duration // how often a storage that failed is opened again

	transfers chan *transfer
	failed    chan error // capacity 1: why Run must end
	broken    chan error // capacity 1: why the storage must be opened anew
	ran       atomic.Bool
}

// Leader identifies the leader.
type Leader struct {
	ID          string
	GRPCAddress string // empty while its record is not known yet
	Term        uint64
}

// Leadership is one term of this node as the leader.
type Leadership struct {
	Term uint64
}

// New checks the configuration and returns a node. It opens and starts nothing.
func New(cfg Config) (*Node, error) {
	if err := cfg.check(); err != nil {
		return nil, err
	}
	n := &Node{
		cfg:         cfg,
		log:         cfg.Logger.Named("cluster"),
		machine:     fsm.NewMachine(),
		digests:     digests{wake: make(chan struct{}, 1)},
		clock:       newClock(cfg.Clock),
		metrics:     newMetrics(),
		mute:        newMute(),
		reopenEvery: reopenEvery * time.Duration(cfg.Pace),
		transfers:   make(chan *transfer),
		admitted:    make(chan struct{}, 1),
		wished:      make(chan struct{}, 1),
		replaced:    make(chan string, 1),
		failed:      make(chan error, 1),
		broken:      make(chan error, 1),
	}
	n.machine.Level = cfg.StateLevel
	n.leaderSeen.Store(new(time.Now()))
	if cfg.Certificates != nil {
		n.firstCertificate = cfg.Certificates.Own().Leaf.NotBefore.Unix()
	}
	var err error
	n.channel, err = peer.NewChannel(peer.ChannelConfig{
		Secrets: cfg.Secrets, Certificates: cfg.Certificates, Identity: n.identity, Accept: n.accept, Met: n.meetLineage,
		Trust: n.trust,
	})
	if err != nil {
		return nil, err
	}
	n.guard = &guard{machine: n.machine, fatal: n.fail, marked: n.digests.capture}
	n.disk = newDisk(n.diskFailed)
	n.verifier = newVerifier(n.verifyLeader)
	record := cfg.Record
	record.ID, record.RaftAddress, record.UpdateTime = cfg.NodeID, n.cfg.AdvertiseRaft, 0
	record.StateLevel = cfg.StateLevel
	n.cfg.Record = record
	n.peers = peer.New(peer.Config{
		Record: record, Boot: uuid.New().String(),
		State: n.state, Clock: cfg.Clock, Dial: n.dialPeer,
		Identity: n.identity, Claim: n.claim, Meet: n.meet, Greeted: n.greeted, Forgot: n.forgot,
		Agree: n.agree, Admit: n.admit, Voters: n.voters,
		Removed: n.removedPeer, Dismissed: func(why string) { n.fail(&RemovedError{Why: why}) },
		Standing: n.standing, Leader: n.leaderID, Term: n.term, Silence: n.sinceLeader, Campaign: n.campaign,
		Reports: cfg.Reports, ReportsChanged: cfg.ReportsChanged, Parcel: cfg.Parcel, Reach: cfg.Reach, Pace: cfg.Pace,
		TermEnds: n.termEnds, Fatal: n.fail, Logger: n.log.Named("peer"),
	})
	if err := n.register(cfg.Metrics); err != nil {
		return nil, fmt.Errorf("register metrics: %w", err)
	}
	return n, nil
}

// fail ends Run with the error. Only the first error counts.
func (n *Node) fail(err error) {
	select {
	case n.failed <- err:
	default:
	}
}

// Run runs the node. It blocks until ctx ends or something is wrong that only an
// operator can correct, and has ended everything that it started when it returns.
// It can be called once.
func (n *Node) Run(ctx context.Context) (err error) {
	if n.ran.Swap(true) {
		return errors.New("a node runs only once")
	}
	for {
		err := n.runOnce(ctx)
		var forgot *forgotError
		var identity *IdentityDamagedError
		switch {
		case len(n.cfg.founders()) < 2 && n.cfg.Join == nil:
			return err // no other node has a copy of the data
		case errors.As(err, &forgot):
			n.damage, err = "", n.setAside(forgot.why)
		case errors.As(err, &identity):
			err = n.setAside(err.Error()) // without the identity the rest cannot be used
		case integrity.IsDamage(err) && n.damage == "":
			n.log.Warn("this node's data is damaged: it takes no part, and keeps the data until a leader exists without it",
				"node", n.cfg.NodeID, "error", err)
			n.damage, err = err.Error(), nil
		default:
			return err
		}
		if err != nil {
			return err
		}
		n.reset()
	}
}

// forgotError ends a run on data that must not be used any more. The next run
// starts without data.
type forgotError struct{ why string }

func (e *forgotError) Error() string { return e.why }

// reset brings the node back to its state before its first run.
func (n *Node) reset() {
	for _, ended := range []chan error{n.failed, n.broken} { // errors of the run that has ended
		select {
		case <-ended:
		default:
		}
	}
	n.raft.Store(nil)
	n.mute.set("")
	n.machine.Reset()
	n.guard.reset()
	n.readiness.reset()
	n.digests.reset()
	n.disk.serving.Store(false)
}

// report ends Run if a part that must keep running has ended with an error.
func (n *Node) report(err error) {
	if err != nil {
		n.fail(err)
	}
}

// state returns what this node reports about itself in each pong.
func (n *Node) state() peer.State {
	s := peer.State{
		Clock: autoscaling.TimeOf(n.cfg.Clock()), Leads: n.leads(), Identity: n.identity(), Claim: n.claim(),
	}
	if r := n.raft.Load(); r != nil {
		s.Term, s.Commit, s.Last = r.CurrentTerm(), r.CommitIndex(), r.LastIndex()
	}
	s.Applied = n.AppliedIndex()
	s.Conditions = n.ownConditions()
	s.Room = len(s.Conditions) == 0
	s.Conditions = append(s.Conditions, n.cfg.Problems()...)
	s.Conditions, s.ReplacedBy = append(s.Conditions, n.replacedNodes()...), n.replacedBy()
	s.Digest = n.digests.newest()
	s.MasterKeys, s.TellsKeys = n.cfg.MasterKeys(), true
	if n.readiness.caughtUp() { // the state says what a leader needs
		s.Lacks = new(len(n.cfg.Lacks()))
	}
	s.Mute, _ = n.mute.why()
	_, since := n.disk.hanging()
	s.Suspects, s.Writes = since >= n.paced(suspicious), n.disk.works(n.paced(evidence))
	return s
}
