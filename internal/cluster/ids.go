package cluster

import (
	"crypto/rand"
	"encoding/binary"
	"encoding/hex"
	"sync"
	"uuid"

	"github.com/asctl/as/internal/autoscaling"
)

// RandomIDs makes random ids, which no other node makes. The ids of instances come in ascending
// order from a random start, with random distances: the state's trees are sorted by id, so what is
// written about new instances of a group changes few of their nodes.
type RandomIDs struct {
	mu    sync.Mutex
	digit byte   // the first of an instance id's 17 digits
	rest  uint64 // the others in the last id; 0: none
}

// idDistance is the highest distance between two ids. A million ids take all numbers once.
const idDistance = 1 << 45

func (*RandomIDs) UID() autoscaling.UID { return autoscaling.UID(uuid.New().String()) }

func (r *RandomIDs) InstanceID() autoscaling.InstanceID {
	r.mu.Lock()
	defer r.mu.Unlock()
	var b [9]byte
	rand.Read(b[:]) // never fails, by its contract
	random := binary.BigEndian.Uint64(b[1:])
	next := r.rest + 1 + random%idDistance
	if r.rest == 0 || next < r.rest { // at the end of the numbers, the ids start elsewhere
		r.digit, next = b[0]&0xf, max(random, 1)
	}
	r.rest = next
	b[0] = r.digit
	binary.BigEndian.PutUint64(b[1:], r.rest)
	var digits [2 * len(b)]byte
	hex.Encode(digits[:], b[:])
	return autoscaling.InstanceID("i-" + string(digits[1:]))
}
