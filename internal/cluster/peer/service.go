package peer

import (
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/asctl/as/internal/autoscaling"
)

// Standing is this node's position in Raft.
type Standing struct {
	Voter    bool // in the latest configuration
	Term     uint64
	Follower bool
	Leader   string // id; empty: none known
	// Silence is how long a follower has heard nothing from a leader; 0 if it has
	// not heard from one yet.
	Silence time.Duration
	// LastTerm and LastIndex are of the last log entry.
	LastTerm, LastIndex uint64
}

// Config is what a Service needs of its node. The functions may be called from
// any goroutine.
type Config struct {
	Record autoscaling.Node
	Boot   string // different for each run of a process
	State  func() State
	Clock  func() time.Time
	// Dial connects to the node of that id, over a Channel.
	Dial func(ctx context.Context, id, address string) (net.Conn, error)

	Standing func() Standing
	Term     func() uint64        // the node's term; 0: it takes no part in Raft
	Leader   func() string        // Standing().Leader, at less cost
	Silence  func() time.Duration // Standing().Silence, at less cost
	// Campaign sends Raft's TimeoutNow to this node.
	Campaign func() error

	Reports        func() []Report
	ReportsChanged <-chan struct{}
	// TermEnds takes the ends of terms that another node knows of, if any, and returns all that this one knows of. It may
	// be nil.
	TermEnds func(heard ...TermEnd) []TermEnd

	// Parcel handles a parcel from another node and returns the reply. If it is nil,
	// parcels are not taken.
	Parcel func(from string, parcel []byte) []byte
	// Reach tells the leader whether this node reaches the engine of a host. It does not wait, and may be nil.
	Reach func(provider, host string) autoscaling.Reach

	Pace int // stretches the intervals and time-outs of pings and silence; 0: 1

	// Identity and Claim are of this node's data directory.
	Identity func() Identity
	Claim    func() Claim
	// Meet judges another node's directory. The error is why the two must not talk;
	// forgot is why the other's data is older than what this node saw of it. What
	// must be remembered about the other node is durable when Meet returns.
	Meet func(other Identity, claim Claim) (forgot string, err error)
	// Greeted is called when the other node has remembered the claim that it was
	// told about this node's directory, Forgot when it found that this node's data
	// is too old.
	Greeted func(id string, told Claim)
	Forgot  func(told Claim, why string)
	// Agree and Admit serve the requests of a founder and of a leader.
	Agree func(from string, f *Founding) error
	Admit func(from string, a *Admission) error
	// Removed returns why the other node is not a member any more, or "". Dismissed is
	// called when another node says so of this one. If Removed is nil, none is.
	Removed   func(other Identity, claim Claim) string
	Dismissed func(why string)
	// Voters returns the ids of the nodes that vote. If it is nil, all nodes do.
	Voters func() map[string]bool

	// Fatal is called when the node must not continue to run.
	Fatal  func(error)
	Logger hclog.Logger
}

// Service exchanges messages with all other nodes on behalf of one node.
type Service struct {
	cfg    Config
	losses chan string // nodes with a process that is gone, for the detector

	mu       sync.Mutex
	links    map[string]*link
	stops    map[string]context.CancelFunc
	running  context.Context
	received map[string]received // by node: the reports that it sent to this one
	problems map[string]string   // by node: why its link does not work
	watchers map[chan struct{}]news
	callers  map[string]Caller // by id: nodes that said hello and are not peers

	wg sync.WaitGroup // links
}

// received has the reports that a process shipped last.
type received struct {
	boot    string
	reports []Report
	time    time.Time // when they were last known to be current
}

// New makes a service without peers; nothing runs yet.
func New(cfg Config) *Service {
	cfg.Pace = max(cfg.Pace, 1)
	return &Service{
		cfg:      cfg,
		losses:   make(chan string, 64),
		links:    map[string]*link{},
		stops:    map[string]context.CancelFunc{},
		received: map[string]received{},
		problems: map[string]string{},
		watchers: map[chan struct{}]news{},
		callers:  map[string]Caller{},
	}
}

// Run serves the listener's connections, keeps the links and watches for a dead
// leader until ctx ends.
func (s *Service) Run(ctx context.Context, l net.Listener) error {
	ctx, cancel := context.WithCancel(ctx)
	defer s.wg.Wait()
	defer cancel()
	s.mu.Lock()
	s.running = ctx
	for id := range s.links {
		s.startLink(id)
	}
	s.mu.Unlock()

	var wg sync.WaitGroup
	wg.Go(func() { s.detect(ctx) })
	wg.Go(func() { s.shipOnChange(ctx) })
	err := s.serve(ctx, l)
	cancel()
	wg.Wait()
	s.wg.Wait()
	s.mu.Lock()
	s.running = nil
	for id, l := range s.links { // it may run again
		s.links[id] = newLink(s, id, l.peer.Address)
		delete(s.stops, id)
	}
	s.mu.Unlock()
	return err
}

// SetPeers sets the other nodes of the cluster, as a map from id to address.
func (s *Service) SetPeers(peers map[string]string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id, l := range s.links {
		if peers[id] == l.peer.Address {
			continue
		}
		if stop := s.stops[id]; stop != nil {
			stop()
		}
		delete(s.links, id)
		delete(s.stops, id)
		delete(s.received, id)
		delete(s.problems, id)
	}
	for id, address := range peers {
		if s.links[id] == nil {
			s.links[id] = newLink(s, id, address)
			s.startLink(id)
		}
	}
}

// startLink is called with mu held.
func (s *Service) startLink(id string) {
	if s.running == nil || s.running.Err() != nil || s.stops[id] != nil {
		return
	}
	ctx, stop := context.WithCancel(s.running)
	s.stops[id] = stop
	l := s.links[id]
	s.wg.Go(func() {
		defer stop()
		l.run(ctx)
	})
}

func (s *Service) paced(d time.Duration) time.Duration { return d * time.Duration(max(1, s.cfg.Pace)) }

func (s *Service) link(id string) *link {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.links[id]
}

// call sends a request to the node with the id and waits for its response.
func (s *Service) call(ctx context.Context, id string, timeout time.Duration, req *request) (*response, error) {
	l := s.link(id)
	if l == nil {
		return nil, fmt.Errorf("node %q is not a peer", id)
	}
	return l.call(ctx, timeout, req)
}

// all returns the links, by id.
func (s *Service) all() []*link {
	s.mu.Lock()
	defer s.mu.Unlock()
	links := make([]*link, 0, len(s.links))
	for _, id := range slices.Sorted(maps.Keys(s.links)) {
		links = append(links, s.links[id])
	}
	return links
}

// Peers returns the other nodes, by id.
func (s *Service) Peers() []Peer {
	links := s.all()
	peers := make([]Peer, len(links))
	for i, l := range links {
		peers[i] = l.snapshot()
	}
	return peers
}

// Peer returns the other node with the id. It returns false if there is none.
func (s *Service) Peer(id string) (Peer, bool) {
	l := s.link(id)
	if l == nil {
		return Peer{}, false
	}
	return l.snapshot(), true
}

// At returns the id of the node that has the address, empty when none has.
func (s *Service) At(address string) string {
	for _, p := range s.Peers() {
		if p.Address == address {
			return p.ID
		}
	}
	return ""
}

// Tried waits until each link has been tried once, at most for the given time. By
// then it is known which nodes respond.
func (s *Service) Tried(ctx context.Context, atMost time.Duration) {
	timer := time.NewTimer(atMost)
	defer timer.Stop()
	for _, l := range s.all() {
		select {
		case <-l.tried:
		case <-timer.C:
			return
		case <-ctx.Done():
			return
		}
	}
}

// WaitOpen waits until the node is up and takes part in Raft, and then returns
// true. It returns false when stop is closed, or when while returns false, which
// it calls at every change and about every second. For a node that is not a peer
// it returns true at once.
func (s *Service) WaitOpen(id string, stop <-chan struct{}, while func() bool) bool {
	if p, ok := s.Peer(id); !ok || p.TakesPart() {
		return true
	}
	changed, done := s.Watch()
	defer done()
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		if p, ok := s.Peer(id); !ok || p.TakesPart() {
			return true
		}
		if !while() {
			return false
		}
		select {
		case <-changed:
		case <-tick.C:
		case <-stop:
			return false
		}
	}
}

// Problems returns, by node, a sentence for each link that does not work until an
// operator corrects the cause.
func (s *Service) Problems() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	var texts []string
	for _, id := range slices.Sorted(maps.Keys(s.problems)) {
		texts = append(texts, s.problems[id])
	}
	return texts
}

// problem records what is wrong with a link; an empty text clears it.
func (s *Service) problem(id, text string) {
	s.mu.Lock()
	news := s.problems[id] != text
	if text == "" {
		delete(s.problems, id)
	} else {
		s.problems[id] = text
	}
	s.mu.Unlock()
	if news && text != "" {
		s.cfg.Logger.Error("cannot talk to a node", "node", id, "error", text)
	}
}

func (s *Service) fail(err error) { s.cfg.Fatal(err) }

func (s *Service) hello() hello {
	return hello{Record: s.cfg.Record, Boot: s.cfg.Boot, Identity: s.cfg.Identity(), Claim: s.cfg.Claim()}
}

// ledBy returns the current term if this node knows the other as its leader, else
// 0.
func (s *Service) ledBy(id string) uint64 {
	if st := s.cfg.Standing(); st.Leader == id {
		return st.Term
	}
	return 0
}

// lost tells the detector that a node's process is gone. The channel has room for
// every node of a cluster; if it is full all the same, time-outs find the loss.
func (s *Service) lost(id string) {
	select {
	case s.losses <- id:
	default:
	}
}

// news is what a watcher is told.
type news uint8

const (
	aboutNodes   news = iota // a node came, went or changed
	aboutReports             // also that reports have changed, which may be often
)

// Watch returns a channel (capacity 1) that is signalled when a node came, went
// or changed, until stop is called.
func (s *Service) Watch() (changed <-chan struct{}, stop func()) { return s.watch(aboutNodes) }

// WatchReports is like Watch, but the channel is also signalled when reports have
// changed.
func (s *Service) WatchReports() (changed <-chan struct{}, stop func()) { return s.watch(aboutReports) }

func (s *Service) watch(about news) (changed <-chan struct{}, stop func()) {
	ch := make(chan struct{}, 1)
	s.mu.Lock()
	s.watchers[ch] = about
	s.mu.Unlock()
	return ch, func() {
		s.mu.Lock()
		delete(s.watchers, ch)
		s.mu.Unlock()
	}
}

// notify signals the watchers that want the news.
func (s *Service) notify(about news) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for ch, wanted := range s.watchers {
		if about > wanted {
			continue
		}
		select {
		case ch <- struct{}{}:
		default:
		}
	}
}

// Ping asks every node for its state now.
func (s *Service) Ping() {
	for _, l := range s.all() {
		select {
		case l.kick <- struct{}{}:
		default:
		}
	}
}
