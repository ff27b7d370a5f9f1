package requestlog

import (
	"encoding/binary"
	"encoding/hex"
	"math/rand/v2"
	"net/netip"
	"time"
)

// Request is a request that has ended. Log.Find returns method, host and path as printable text.
type Request struct {
	Group    string // its uid
	Time     time.Time
	Client   netip.Addr
	Method   string
	Host     string
	Path     string // without the query
	Status   int
	Duration time.Duration
	Wait     time.Duration // the part of Duration in which it was queued or held
	Instance string        // "": it has reached none
	Reason   string        // why the balancer itself responded, or why the response is incomplete
	ID       ID
}

// SlowTime is the duration above which a request is slow.
const SlowTime = time.Second

func (r *Request) hasFailed() bool { return r.Status/100 == 5 }

func (r *Request) isFailedOrSlow() bool { return r.hasFailed() || r.Duration > SlowTime }

// ID is the X-Request-Id of a request. The zero value is none.
type ID [16]byte

// NewID returns a random id.
func NewID() (id ID) {
	binary.LittleEndian.PutUint64(id[:8], rand.Uint64())
	binary.LittleEndian.PutUint64(id[8:], rand.Uint64())
	return id
}

// IsZero reports whether the request has no id.
func (id ID) IsZero() bool { return id == ID{} }

// String returns 32 hexadecimal digits, or "" for the zero value.
func (id ID) String() string {
	if id.IsZero() {
		return ""
	}
	return hex.EncodeToString(id[:])
}
