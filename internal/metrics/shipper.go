package metrics

import (
	"context"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/sys/beat"
)

// Carrier sends parcels to the other nodes.
type Carrier interface {
	Others() []string
	// SendParcel returns the reply of the other node. It is empty if that node
	// does not support parcels.
	SendParcel(ctx context.Context, id string, parcel []byte, timeout time.Duration) ([]byte, error)
	// Term returns the newest term that this node knows, or 0 while it takes no
	// part in elections.
	Term() uint64
}

// Intervals of shipping. Pace multiplies them.
const (
	shipBeat  = 250 * time.Millisecond // between parcels when there are no samples
	shipLease = time.Second            // how long a leader waits for an attached node
)

// Limits, in bytes.
const (
	maxShipKept    = 4 << 20  // entries kept for nodes that are behind
	maxShipWaiting = 16 << 20 // entries that wait to be shipped
	maxParcel      = 128 << 10
	maxShipRate    = 8 << 20 // per second, to each node
)

// Shipper receives samples on the leader and ships them to the other nodes, so
// that the next leader has them. It is safe for concurrent use.
//
// Samples are confirmed when a majority and every attached node have them. If an
// attached node does not reply within the lease, the leader detaches it, and
// confirms nothing more until a majority has replied again. So a node that was
// attached within the lease and leads the next term has all confirmed samples. Any
// other new leader begins with a gap.
type Shipper struct {
	cfg ShipperConfig

	mu      sync.Mutex
	leads   bool
	own     stream
	since   autoscaling.Time
	follows mark
	entries []entry // the newest entries
	first   uint64  // number of entries[0]
	next    uint64
	bytes   int
	fence   uint64 // a majority must reach this number before anything is confirmed
	peers   map[string]*shipTo
	grown   chan struct{} // closed and replaced with each new entry
	swept   time.Time     // when a follower last dropped samples
	changed chan struct{} // closed and replaced when more may be confirmed
}

// ShipperConfig configures a Shipper.
type ShipperConfig struct {
	Node, Boot string
	Store      *Store
	Carrier    Carrier
	Now        func() autoscaling.Time
	// Keep reports whether a group exists. The samples of other groups are
	// dropped.
	Keep func(autoscaling.UID) bool
	Pace int // multiplies beat and lease; 0 means 1
}

// shipTo is the leader's knowledge of another node.
type shipTo struct {
	id       string
	stop     context.CancelFunc
	probed   bool // it supports parcels
	ignorant bool // its version does not support parcels
	attached bool
	next     uint64    // the next entry that it needs
	exchange uint64    // number of the latest parcel sent while attached
	sentAt   time.Time // when that parcel was first sent; zero: it was answered
}

// NewShipper returns a shipper that does not lead.
func NewShipper(cfg ShipperConfig) *Shipper {
	cfg.Pace = max(cfg.Pace, 1)
	return &Shipper{cfg: cfg, grown: make(chan struct{}), changed: make(chan struct{})}
}

func (sh *Shipper) beat() time.Duration  { return shipBeat * time.Duration(sh.cfg.Pace) }
func (sh *Shipper) lease() time.Duration { return shipLease * time.Duration(sh.cfg.Pace) }

// Lead begins a term in which this node leads: it accepts samples from now on. The
// caller must call run, which ships them until ctx ends and then ends the term.
func (sh *Shipper) Lead(term uint64) (run func(ctx context.Context)) {
	sh.begin(term)
	return func(ctx context.Context) {
		var wg sync.WaitGroup
		defer wg.Wait()
		defer sh.end()
		for {
			for _, m := range sh.meet(ctx) {
				wg.Go(func() { sh.ship(m.ctx, m.to) })
			}
			select {
			case <-beat.Next(sh.beat()):
			case <-ctx.Done():
				return
			}
		}
	}
}

func (sh *Shipper) begin(term uint64) {
	sh.mu.Lock()
	defer sh.mu.Unlock()
	sh.own = stream{sh.cfg.Node, sh.cfg.Boot, term}
	sh.since, sh.follows = sh.cfg.Store.lead(sh.own, sh.cfg.Now(), sh.lease())
	sh.entries, sh.bytes, sh.first, sh.next, sh.fence = nil, 0, 1, 1, 0
	sh.peers = map[string]*shipTo{}
	for _, id := range sh.cfg.Carrier.Others() {
		sh.peers[id] = &shipTo{id: id, next: 1}
	}
	sh.leads = true
}

func (sh *Shipper) end() {
	sh.mu.Lock()
	defer sh.mu.Unlock()
	sh.leads, sh.entries, sh.bytes, sh.first = false, nil, 0, sh.next
	sh.signal()
}

// meeting is a node to which shipping begins.
type meeting struct {
	ctx context.Context
	to  *shipTo
}

// meet returns the members to which nothing is shipped yet, and stops shipping to
// nodes that are no longer members.
func (sh *Shipper) meet(ctx context.Context) []meeting {
	sh.mu.Lock()
	defer sh.mu.Unlock()
	var met []meeting
	members := map[string]bool{}
	for _, id := range sh.cfg.Carrier.Others() {
		members[id] = true
		p := sh.peers[id]
		if p == nil {
			p = &shipTo{id: id, next: 1}
			sh.peers[id] = p
		}
		if p.stop == nil {
			m := meeting{to: p}
			m.ctx, p.stop = context.WithCancel(ctx)
			met = append(met, m)
		}
	}
	for id, p := range sh.peers {
		if !members[id] {
			if p.stop != nil {
				p.stop()
			}
			delete(sh.peers, id)
			sh.signal()
		}
	}
	return met
}

// signal wakes the waiting callers. sh.mu is held.
func (sh *Shipper) signal() {
	close(sh.changed)
	sh.changed = make(chan struct{})
}

// append adds an entry to the stream and returns its number. sh.mu is held.
func (sh *Shipper) append(e entry) (number uint64) {
	number = sh.next
	sh.entries = append(sh.entries, e)
	sh.bytes += e.size()
	sh.next++
	sh.cfg.Store.advance(sh.own, sh.next)
	for sh.bytes > maxShipKept && sh.first < sh.awaited() {
		sh.bytes -= sh.entries[0].size()
		sh.entries[0] = entry{}
		sh.entries = sh.entries[1:]
		sh.first++
	}
	close(sh.grown)
	sh.grown = make(chan struct{})
	return number
}

// awaited returns the next entry that the slowest attached node needs. sh.mu is
// held.
func (sh *Shipper) awaited() uint64 {
	slowest := sh.next
	for _, p := range sh.peers {
		if p.attached {
			slowest = min(slowest, p.next)
		}
	}
	return slowest
}

// confirmed reports whether enough nodes have the entry. Once this node knows of a
// later term, it may have voted for its leader and no longer counts towards a
// majority: nothing is confirmed. sh.mu is held.
func (sh *Shipper) confirmed(number uint64) bool {
	if sh.cfg.Carrier.Term() != sh.own.Term {
		return false
	}
	have := 1
	for _, p := range sh.peers {
		if p.attached && p.next <= number {
			return false
		}
		if p.ignorant || p.next > max(number, sh.fence) {
			have++
		}
	}
	return have > (len(sh.peers)+1)/2
}
