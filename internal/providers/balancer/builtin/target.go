package builtin

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/asctl/as/internal/providers"
)

const (
	dialTimeout   = time.Second
	redialTimeout = 5 * time.Second // outlasts the stalls of a flooded node
	firstSkip     = time.Second
	longestSkip   = 8 * time.Second
)

// targetKey identifies a target. An instance with a new address is a new target.
type targetKey struct {
	instance string
	address  string
	port     int32
}

func keyOf(t providers.Target) targetKey { return targetKey{t.Instance, t.Address, t.Port} }

func (k targetKey) hostPort() string {
	if a, err := netip.ParseAddr(k.address); err == nil {
		return netip.AddrPortFrom(a, uint16(k.port)).String()
	}
	return net.JoinHostPort(k.address, strconv.Itoa(int(k.port)))
}

// target exists while it is in the pool's set, and after that until its open requests have ended.
type target struct {
	key      targetKey
	hostPort string
	dialer   net.Dialer
	idle     idleConns
	awaiting connSet // whose request has no response yet
	endless  connSet // upgraded ones, and those of event streams
	drained  func()  // called when the last open request of a draining target ends

	open        atomic.Int32
	streams     atomic.Int32  // the part of open that may last as long as its clients like
	broken      atomic.Uint64 // see providers.Queue
	draining    atomic.Bool
	admitted    atomic.Bool // this node's first check has succeeded
	down        atomic.Bool // it fails this node's check
	marked      atomic.Bool // see providers.Target.Unhealthy
	cohort      atomic.Pointer[cohort]
	witnessLoad witnessLoad
	board       atomic.Pointer[scoreboard] // nil: its group has no objective
	slow        slowStart
	gate        gate
	peers       atomic.Pointer[peers] // nil in mode tcp
	weight      atomic.Int32
	group       string // guarded by pool.mu
	settings    atomic.Pointer[targetSettings]

	routes atomic.Pointer[[]*route] // nil: it has never taken traffic
	turn   atomic.Uint64            // which of them is woken first
	named  bool                     // its group had host names when it last named the pool; guarded by pool.mu

	keepsClients atomic.Bool  // its group has affinity to instances
	lingers      bool         // it drains, and clients may still need it; guarded by pool.mu
	neededAt     atomic.Int64 // Unix nanoseconds of the last response after which a client may come back

	askedAt atomic.Int64 // Unix nanoseconds of the first request since its last response; 0: none

	// A target that refused a connection gets no requests until then. The time grows with each refusal in a row.
	skipUntil atomic.Int64 // Unix nanoseconds; 0: not left out
	skipped   atomic.Int64 // the length of the last time
}

// targetSettings is what requests read of a target's group without a lock. It never changes.
type targetSettings struct {
	group          string
	requestHeaders bool
}

func newTarget(key targetKey, idleTimeout time.Duration, drained func()) *target {
	return &target{
		key: key, hostPort: key.hostPort(),
		idle: idleConns{timeout: idleTimeout}, drained: drained,
	}
}

func (t *target) dial(ctx context.Context, chance secondChance) (*net.TCPConn, error) {
	dialer := t.dialer
	dialer.Timeout = dialTimeout
	if chance.givenTo == t {
		dialer.Timeout = redialTimeout
	}
	conn, err := dialer.DialContext(ctx, "tcp", t.hostPort)
	if err != nil {
		return nil, err
	}
	return conn.(*net.TCPConn), nil
}

// secondChance lets a request or connection try a target again after its first dial that times out. One lost SYN or a stall
// of this node looks the same as a target that is gone. Healthy targets still come first, by their rank.
type secondChance struct{ givenTo *target }

func (c *secondChance) take(t *target, err error) bool {
	timeout, ok := errors.AsType[net.Error](err)
	if c.givenTo != nil || !ok || !timeout.Timeout() {
		return false
	}
	c.givenTo = t
	return true
}

// begin counts a request in and reports true, unless the target drains. It counts before it reads draining: a goroutine
// that sets draining and then reads open either sees this request, or the request sees draining.
// It also fails at the limit, unless that is 0: the queues of several routes may have picked the target.
func (t *target) begin(limit int, despiteDrain bool) bool {
	if limit == 0 {
		t.open.Add(1)
	} else if open := t.open.Load(); int(open) >= limit || !t.open.CompareAndSwap(open, open+1) {
		return false
	}
	if t.draining.Load() && !despiteDrain {
		t.end()
		return false
	}
	return true
}

// enter is begin for a request that also takes a place in the gate.
func (t *target) enter(poolLimit int, despiteDrain bool) bool {
	if !t.gate.enter() {
		return false
	}
	if !t.begin(t.limitOfOpen(poolLimit), despiteDrain) {
		t.gate.free()
		return false
	}
	return true
}

// limitOfOpen returns the pool's limit of open requests, or 0 if the target's group has its own concurrency.
func (t *target) limitOfOpen(poolLimit int) int {
	if t.gate.setting.Load() != 0 {
		return 0
	}
	return poolLimit
}

// hasPlace reports whether the target is below its limit.
func (t *target) hasPlace(poolLimit int) bool {
	if limit := t.limitOfOpen(poolLimit); limit > 0 {
		return int(t.open.Load()) < limit
	}
	return t.gate.hasPlace()
}

// isBusy reports whether a check that times out is to pass. A new target has to pass a real one.
func (t *target) isBusy(now time.Time) bool { return t.admitted.Load() && t.gate.isBusy(now) }

func (t *target) end() {
	if t.open.Add(-1) == 0 && t.draining.Load() {
		t.drained()
	}
}

// drain ends new traffic. Idle connections are closed now, and active ones when they become idle.
func (t *target) drain() {
	t.draining.Store(true)
	t.idle.closeOlder(0)
}

// failed leaves the target out for a while. Requests that fail together count as one failure.
func (t *target) failed(now time.Time) {
	if now.UnixNano() < t.skipUntil.Load() {
		return
	}
	skip := min(max(2*time.Duration(t.skipped.Load()), firstSkip), longestSkip)
	t.skipped.Store(int64(skip))
	t.skipUntil.Store(now.Add(skip).UnixNano())
}

func (t *target) worked() {
	t.endSkip()
	t.askedAt.Store(0)
}

// endSkip lets a target that was left out get requests again.
func (t *target) endSkip() {
	if t.skipped.Load() != 0 {
		t.skipped.Store(0)
		t.skipUntil.Store(0)
	}
}

func (t *target) asked(now time.Time) { t.askedAt.CompareAndSwap(0, now.UnixNano()) }

// silentFor reports whether the target has responded to no request for that long, although it got one.
func (t *target) silentFor(d time.Duration) bool {
	at := t.askedAt.Load()
	return at != 0 && time.Since(time.Unix(0, at)) >= d
}

// rank orders targets by what this node knows of them. Only those of the pool's best rank get traffic.
type rank int

const (
	rankHealthy  rank = iota
	rankDoubtful      // not checked yet, or left out after a failed attempt
	rankUnhealthy
	rankUnreachable // unhealthy, and left out after a failed attempt
)

// isSkipped reports whether the target is left out after a failed attempt.
func (t *target) isSkipped() bool {
	until := t.skipUntil.Load()
	return until != 0 && until > time.Now().UnixNano()
}

func (t *target) rank() rank {
	skipped := t.isSkipped()
	switch unhealthy := t.down.Load() || t.marked.Load(); {
	case unhealthy && skipped:
		return rankUnreachable
	case unhealthy:
		return rankUnhealthy
	case skipped || !t.admitted.Load():
		return rankDoubtful
	}
	return rankHealthy
}
