package peer

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"syscall"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/sys/beat"
)

const (
	pingEvery    = 250 * time.Millisecond
	pingTimeout  = 2 * time.Second
	dialTimeout  = time.Second
	helloTimeout = time.Second
	// minBackoff is short because a dying process may close its listener a
	// moment after our connection; maxBackoff bounds how late a node is found.
	minBackoff = time.Millisecond
	maxBackoff = 200 * time.Millisecond
	// refusedBackoff is the longest pause between two attempts while one of the
	// nodes refuses the handshake. It limits the work spent on handshakes that fail.
	refusedBackoff = time.Second
)

// Peer is what this node knows about another one.
type Peer struct {
	ID      string
	Address string
	Up      bool // it replies to pings
	// Gone reports that its process does not exist: the last dial was refused.
	Gone        bool
	Known       bool // it has said hello at least once; the fields below are valid
	Record      autoscaling.Node
	State       State
	Measured    bool // Skew was measured on the current connection
	Identity    Identity
	Claim       Claim
	Skew        time.Duration // its wall clock minus this node's
	LastContact time.Time     // by this node's wall clock
	UpSince     time.Time     // when it last responded to a hello
	Failure     string        // why it is not up; empty until an attempt has failed
}

// TakesPart reports whether Raft's messages reach the node.
func (p Peer) TakesPart() bool { return p.Up && p.Claim.Open && p.State.Mute == "" }

// link is this node's connection to one other node. It is dialled again whenever
// it breaks.
type link struct {
	service *Service
	id      string
	kick    chan struct{} // ping now
	again   chan struct{} // say hello again: this node's identity or claim changed
	called  chan struct{} // the other node has dialled this one, so it is running
	tried   chan struct{} // closed when the first attempt has ended, with or without success
	logged  []string      // the failures since the last hello; only run's goroutine uses it

	mu      sync.Mutex
	peer    Peer
	boot    string
	conn    *conn
	reports []Report // this node's reports as last sent on this connection
	shipped bool
	// restartedIn is the term in which the process was found replaced by a new one
	// while it led. The leader of that term is gone.
	restartedIn uint64
}

func newLink(s *Service, id, address string) *link {
	return &link{
		service: s, id: id,
		kick:   make(chan struct{}, 1),
		again:  make(chan struct{}, 1),
		called: make(chan struct{}, 1),
		tried:  make(chan struct{}),
		peer:   Peer{ID: id, Address: address},
	}
}

func (l *link) snapshot() Peer {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.peer
}

// goneIn reports whether the process that led the term is known to be gone, or
// reports itself that it takes no part in Raft.
func (l *link) goneIn(term uint64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.peer.Gone || l.peer.State.Mute != "" || (l.restartedIn == term && term != 0)
}

// run keeps the link until ctx ends.
func (l *link) run(ctx context.Context) {
	var once sync.Once
	attempted := func() { once.Do(func() { close(l.tried) }) }
	defer attempted()
	backoff := minBackoff
	for ctx.Err() == nil {
		start := time.Now()
		greeted, err := l.attempt(ctx, attempted)
		attempted()
		if greeted && time.Since(start) > maxBackoff {
			backoff = minBackoff
			continue // retry at once: the result tells a dead process from a broken connection
		}
		if errors.Is(err, syscall.ECONNREFUSED) {
			l.markGone()
		}
		if ctx.Err() == nil {
			l.noteFailure(err)
		}
		longest := maxBackoff
		if refused := new(RefusedError); errors.As(err, &refused) {
			longest = refusedBackoff
		}
		select {
		case <-time.After(backoff):
			backoff = min(2*backoff, longest)
		case <-l.called:
			backoff = minBackoff
		case <-ctx.Done():
		}
	}
}

// attempt dials, greets and pings until the connection breaks. It reports whether
// the other node was greeted.
func (l *link) attempt(ctx context.Context, attempted func()) (bool, error) {
	dialing, cancel := context.WithTimeout(ctx, dialTimeout)
	raw, err := l.service.cfg.Dial(dialing, l.id, l.snapshot().Address)
	cancel()
	if err != nil {
		if refused := new(RefusedError); errors.As(err, &refused) {
			l.service.problem(l.id, refused.Sentence)
		}
		return false, err
	}
	c := newConn(raw)
	defer c.close()
	if err := l.greet(ctx, c); err != nil {
		return false, err
	}
	attempted()
	defer l.markDown()
	return true, l.keep(ctx, c)
}

// greet exchanges hellos.
func (l *link) greet(ctx context.Context, c *conn) error {
	own := l.service.hello()
	res, err := c.call(ctx, helloTimeout, &request{Hello: &own})
	if err != nil {
		return err
	}
	switch {
	case res.Duplicate:
		l.service.fail(fmt.Errorf("%s (told by node %q at %s)", res.Refused, l.id, l.peer.Address))
		return errors.New(res.Refused)
	case res.Refused != "":
		l.service.problem(l.id, res.Refused)
		return errors.New(res.Refused)
	case res.Hello == nil:
		return errors.New("no hello in the answer to a hello")
	case res.Hello.Record.ID != l.id:
		err := fmt.Errorf("address %s of node %q is answered by node %q", l.peer.Address, l.id, res.Hello.Record.ID)
		l.service.problem(l.id, err.Error())
		return err
	}
	if err := l.meet(own, res); err != nil {
		l.service.problem(l.id, err.Error())
		return err
	}
	l.service.problem(l.id, "")
	l.markUp(c, *res.Hello)
	if res.Forgot == "" && res.Hello.Claim.HasData() { // a node without data remembers nothing
		l.service.cfg.Greeted(l.id, own.Claim)
	}
	return nil
}

// meet judges the response to a hello.
func (l *link) meet(own hello, res *response) error {
	if res.Forgot != "" {
		l.service.cfg.Forgot(own.Claim, res.Forgot)
	}
	return l.service.meetAnswer(*res.Hello)
}

// keep pings until the connection breaks or ctx ends.
func (l *link) keep(ctx context.Context, c *conn) error {
	for {
		if err := l.ping(ctx, c); err != nil {
			return err
		}
		select {
		case <-beat.Next(l.service.paced(pingEvery)):
		case <-l.kick:
		case <-l.again:
			if err := l.greet(ctx, c); err != nil {
				return err
			}
		case <-c.broken:
			return c.err
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (l *link) ping(ctx context.Context, c *conn) error {
	msg := l.service.ping(l)
	sent, sentWall := time.Now(), l.service.cfg.Clock()
	res, err := c.call(ctx, l.service.paced(pingTimeout), &request{Ping: msg})
	if err != nil {
		return err
	}
	if res.Pong == nil {
		return errors.New("no pong in the answer to a ping")
	}
	if res.Removed != "" {
		l.service.cfg.Dismissed(res.Removed)
	}
	l.heard(*res.Pong, time.Since(sent), sentWall, msg)
	return nil
}

// maxRoundTrip is the longest round trip after which the other node's clock
// reading is still used.
const maxRoundTrip = 200 * time.Millisecond

func (l *link) heard(s State, roundTrip time.Duration, sentWall time.Time, msg *ping) {
	l.mu.Lock()
	muted := l.peer.State.Mute == "" && s.Mute != ""
	changed := l.peer.State.Leads != s.Leads || (l.peer.State.Mute == "") != (s.Mute == "") ||
		l.peer.Identity != s.Identity || l.peer.Claim.differs(s.Claim)
	l.peer.State = s
	l.takeClaim(s.Identity, s.Claim)
	l.peer.LastContact = l.service.cfg.Clock()
	if roundTrip <= maxRoundTrip && s.Clock != 0 {
		l.peer.Measured = true
		l.peer.Skew = s.Clock.Std().Sub(sentWall.Add(roundTrip / 2))
	}
	if msg.Shipped {
		l.reports, l.shipped = msg.Reports, true
	}
	l.mu.Unlock()
	if changed {
		l.service.notify(aboutNodes)
	}
	if muted {
		l.service.lost(l.id)
	}
}

func (l *link) markUp(c *conn, h hello) {
	term := l.service.ledBy(l.id)
	l.mu.Lock()
	restarted := l.boot != "" && l.boot != h.Boot
	if l.boot != h.Boot {
		l.peer.Claim = Claim{}
	}
	if restarted {
		l.restartedIn = term
	}
	if l.conn != c {
		l.reports, l.shipped = nil, false
	}
	l.boot, l.conn = h.Boot, c
	l.peer.Up, l.peer.Gone, l.peer.Known = true, false, true
	l.peer.Record, l.peer.Failure, l.logged = h.Record, "", nil
	l.takeClaim(h.Identity, h.Claim)
	l.peer.LastContact, l.peer.UpSince = l.service.cfg.Clock(), time.Now()
	l.mu.Unlock()
	l.service.notify(aboutNodes)
	if restarted {
		l.service.lost(l.id)
	}
}

func (l *link) markDown() {
	l.mu.Lock()
	l.peer.Up, l.peer.State.Leads, l.peer.Measured = false, false, false
	l.conn = nil
	l.mu.Unlock()
	l.service.notify(aboutNodes)
}

func (l *link) markGone() {
	l.mu.Lock()
	news := !l.peer.Gone
	l.peer.Gone = true
	l.mu.Unlock()
	if news {
		l.service.lost(l.id)
	}
}

// call sends a request to the other node and waits for its response. It fails at
// once while the link is down.
func (l *link) call(ctx context.Context, timeout time.Duration, req *request) (*response, error) {
	l.mu.Lock()
	c := l.conn
	l.mu.Unlock()
	if c == nil {
		return nil, net.ErrClosed
	}
	return c.call(ctx, timeout, req)
}

// ask sends the death detector's question.
func (l *link) ask(ctx context.Context, timeout time.Duration, q ask) (answer, error) {
	res, err := l.call(ctx, timeout, &request{Ask: &q})
	if err != nil {
		return answer{}, err
	}
	if res.Answer == nil {
		return answer{}, errors.New("no answer in the answer to a question")
	}
	return *res.Answer, nil
}

// learn stores the identity and claim that the other node sent when it dialled
// this one, if the connection to it is up and leads to the same process.
func (l *link) learn(h hello) {
	l.mu.Lock()
	news := l.conn != nil && l.boot == h.Boot
	if news {
		l.takeClaim(h.Identity, h.Claim)
	}
	l.mu.Unlock()
	if news {
		l.service.notify(aboutNodes)
	}
}

// takeClaim stores the other node's identity and claim. If that node has data
// only now, it is greeted again, because it could not remember the earlier hello.
// takeClaim is called with mu held.
func (l *link) takeClaim(id Identity, c Claim) {
	if c.Order < l.peer.Claim.Order {
		return // an older claim of the same process
	}
	if !l.peer.Claim.HasData() && c.HasData() {
		select {
		case l.again <- struct{}{}:
		default:
		}
	}
	l.peer.Identity, l.peer.Claim = id, c
}

// answersBesides reports whether another process than boot is known under the
// node's id and still responds.
func (l *link) answersBesides(ctx context.Context, boot string) bool {
	l.mu.Lock()
	c, known := l.conn, l.boot
	l.mu.Unlock()
	if c == nil || known == boot {
		return false
	}
	_, err := c.call(ctx, helloTimeout, &request{Ping: &ping{}})
	return err == nil
}
