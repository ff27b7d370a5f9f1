package peer

import (
	"maps"
	"slices"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// Caller is a node that has said hello to this one and is not one of its peers, or has another address than the peer.
type Caller struct {
	Record   autoscaling.Node
	Identity Identity
	Claim    Claim
	boot     string
	since    time.Time // when it first said hello in this boot
}

// maxCallers bounds the callers that are remembered at once.
const maxCallers = 16

// Callers returns the nodes that are connected to this one and are not its peers, by
// id.
func (s *Service) Callers() []Caller {
	s.mu.Lock()
	defer s.mu.Unlock()
	var all []Caller
	for _, id := range slices.Sorted(maps.Keys(s.callers)) {
		if s.links[id] == nil {
			all = append(all, s.callers[id])
		}
	}
	return all
}

// movedAfter is for how long a node must call from a new address while nothing responds at the old one. A node that only
// restarted is reached at the old one again by then. Also, Raft has noticed the silence, too: it must not get the new
// address while it logs the failure, since it reads the address without a lock.
const movedAfter = time.Second

// Moved returns the node with the id if it calls from another address than the one that this node dials, and if nothing
// responds there.
func (s *Service) Moved(id string) (Caller, bool) {
	p, known := s.Peer(id)
	s.mu.Lock()
	defer s.mu.Unlock()
	c, calls := s.callers[id]
	if !known || !calls || p.Up || c.Record.RaftAddress == p.Address {
		return Caller{}, false
	}
	return c, time.Since(c.since) >= s.paced(movedAfter) && s.cfg.Clock().Sub(p.LastContact) >= s.paced(movedAfter)
}

func (s *Service) callerCame(h hello) {
	s.mu.Lock()
	defer s.mu.Unlock()
	earlier, known := s.callers[h.Record.ID]
	since := time.Now()
	if earlier.boot == h.Boot {
		since = earlier.since
	}
	l := s.links[h.Record.ID]
	if (l == nil || l.peer.Address != h.Record.RaftAddress) && (known || len(s.callers) < maxCallers) {
		s.callers[h.Record.ID] = Caller{Record: h.Record, Identity: h.Identity, Claim: h.Claim, boot: h.Boot, since: since}
	}
}

// callerStays considers a connection's hello again, which a node does not repeat. Since then the node may have ceased
// to be a peer, or the end of its earlier connection may have removed it from the callers.
func (s *Service) callerStays(h hello) {
	s.mu.Lock()
	c, known := s.callers[h.Record.ID]
	s.mu.Unlock()
	superseded := known && c.boot != h.Boot
	if h.Record.ID != "" && !superseded {
		s.callerCame(h)
	}
}

func (s *Service) callerLeft(h hello) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.callers[h.Record.ID].boot == h.Boot {
		delete(s.callers, h.Record.ID)
	}
}

// removed returns why the node that said hello is not a member any more, or "".
func (s *Service) removed(h hello) string {
	if s.cfg.Removed == nil || h.Identity.Node == "" {
		return ""
	}
	return s.cfg.Removed(h.Identity, h.Claim)
}
