package cluster

import (
	"errors"
	"sync"
	"sync/atomic"

	"github.com/asctl/as/internal/cluster/peer"
)

// self is this node's identity, with what it remembers about other nodes. What it
// returns from the identity is on the disk already.
type self struct {
	store IdentityStore

	writing sync.Mutex // one change at a time
	current atomic.Pointer[identity]

	mu sync.Mutex
	// marks are newer than those in the identity's Peers. They are stored with the
	// next change.
	marks map[string]mark
	// forgot is why this node's data is older than what another node saw of it.
	forgot string
	// recorded has the nodes that durably remember this start of this node.
	recorded map[string]bool
	// told is the problem that this node itself finds with its place in the cluster.
	told string
}

// mark records how far the log in a node's data directory was seen to reach.
type mark struct {
	directory string
	index     uint64
}

// raise raises r's mark to m, unless the node has another directory by now. With
// the old mark, an empty directory would be taken for an older copy of the
// previous one.
func (m mark) raise(r *remembered) {
	if m.directory == r.Directory {
		r.Mark = max(r.Mark, m.index)
	}
}

var errNoIdentity = errors.New("the node is starting")

func (s *self) get() *identity { return s.current.Load() }

// open begins a run with an identity from the store.
func (s *self) open(store IdentityStore, id *identity) {
	s.mu.Lock()
	s.store, s.forgot, s.told = store, "", ""
	s.marks, s.recorded = map[string]mark{}, map[string]bool{}
	s.mu.Unlock()
	s.current.Store(id)
}

// change changes the identity with fn and stores it. If fn or the store fails,
// the identity stays as it was.
func (s *self) change(fn func(id *identity) error) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	now := s.get()
	if now == nil {
		return errNoIdentity
	}
	next := now.clone()
	if err := fn(next); err != nil {
		return err
	}
	s.mu.Lock()
	for id, m := range s.marks {
		if r, ok := next.Peers[id]; ok {
			m.raise(&r)
			next.Peers[id] = r
		}
	}
	clear(s.marks)
	s.mu.Unlock()
	if err := saveIdentity(s.store, next); err != nil {
		return err
	}
	s.current.Store(next)
	return nil
}

// begin gives the directory the number and the nonce of a new start. If an older
// copy of the directory is started later, that start has a number that was used
// already, and another nonce.
func (s *self) begin(id *identity) {
	id.Start++
	id.Nonce = randomID()
}

// peer returns what is remembered about another node.
func (s *self) peer(id string) (remembered, bool) {
	now := s.get()
	if now == nil {
		return remembered{}, false
	}
	r, ok := now.Peers[id]
	s.mu.Lock()
	defer s.mu.Unlock()
	s.marks[id].raise(&r)
	return r, ok
}

// mark records how far the log in a node's directory reaches. It is stored on the
// disk only later.
func (s *self) mark(id, directory string, index uint64) {
	if r, ok := s.peer(id); !ok || r.Directory != directory || index <= r.Mark {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.marks[id] = mark{directory, index}
}

// marked reports whether there are marks that are not stored yet.
func (s *self) marked() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.marks) > 0
}

// convict records why this node's data is too old. Only the first reason is kept;
// convict reports whether this is the first.
func (s *self) convict(why string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.forgot != "" {
		return false
	}
	s.forgot = why
	return true
}

func (s *self) convicted() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.forgot
}

// record records that a node remembers this start.
func (s *self) record(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.recorded[id] = true
}

// forgetRecords clears the nodes that remember a start, because a new start
// begins.
func (s *self) forgetRecords() {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.recorded)
}

func (s *self) recordedBy(id string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.recorded[id]
}

// tell sets the sentence about this node's place in the cluster, "" for none. It
// reports whether the sentence has changed.
func (s *self) tell(text string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	news := s.told != text
	s.told = text
	return news
}

func (s *self) telling() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.told
}

// identity returns the identity that this node proves to others.
func (n *Node) identity() peer.Identity {
	if id := n.self.get(); id != nil {
		return id.public()
	}
	return peer.Identity{Node: n.cfg.NodeID}
}

// claim returns what this node reports about its data directory.
func (n *Node) claim() peer.Claim {
	order := n.claims.Add(1) // before anything is read
	id := n.self.get()
	if id == nil {
		return peer.Claim{Phase: peer.Waiting, Order: order}
	}
	c := peer.Claim{
		Order: order, FirstCertificate: n.firstCertificate,
		Phase: id.Phase, Admitted: id.Admitted, Start: id.Start, Nonce: id.Nonce,
		Last: n.lastIndex(), Open: n.open.Load(), Forgot: n.self.convicted(),
	}
	if !id.Phase.HasData() {
		c.Members, c.Without = n.cfg.founders(), n.without()
	}
	return c
}
