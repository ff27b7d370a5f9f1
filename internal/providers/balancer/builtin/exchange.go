package builtin

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/asctl/as/internal/sys/requestlog"
)

// exchange is one request on its way to a target and back. In mode tcp it is a connection, and has only the fields
// before request.
type exchange struct {
	pool       *pool
	begin      time.Time
	host, path string
	cost       int64 // bytes of memory

	table   *routeTable // in which the route was found
	route   *route      // nil: no group has the host
	tallies []*tally    // of the route
	quiet   bool

	// watched is the client's connection while the request waits; nil: its context ends when the client leaves.
	watched      net.Conn
	holdDeadline time.Time       // zero: it has not been held
	heldFor      time.Duration   // so far
	queuedFor    time.Duration   // so far
	leftAt       time.Time       // when its client left the queue; zero: it did not
	refusals     []refusal       // see noteRefusal
	aborted      <-chan struct{} // closed when the node waits for no request any more

	request  *http.Request
	w        http.ResponseWriter
	client   *http.ResponseController
	stopping <-chan struct{} // closed when clients should go elsewhere
	measured bool            // its latency is recorded, or does not count
	recorded bool            // it is among the node's recent requests
	id       requestlog.ID   // zero: no target has asked for one
	affinity clientAffinity
	upload   *upload
	leg      // the current one
}

// leg is a request's way to one target. Each field is nil until the request has come that far.
type leg struct {
	target  *target // counts the request as open
	tried   *target // the last one, also after its release
	place   place
	conn    *targetConn
	attempt *attempt
	scoring scoring
	unwatch func() bool // stops watching the client; false: it has left

	isStream  bool // see markStream
	isEndless bool // a stream that only one of its sides ends
}

var (
	errNoTarget  = errors.New("no target accepts requests")
	errBrokenOff = errors.New("the target broke off the answer")
)

// send returns the head of a target's response. A request that could not be sent goes to other targets. One that a
// target may have received is repeated once at most, because it may be what made the target fail.
func (x *exchange) send(pref preference) (*http.Response, error) {
	var last error
	var chance secondChance
	repeatable := isRepeatable(x.request)
	defer x.countRefusals()
	for range maxAttempts {
		x.release(false)
		t, err := x.acquire(x.request.Context(), pref)
		if errors.Is(err, errNoTarget) {
			break
		} else if err != nil {
			if x.clientLeft() {
				x.noteLostClient()
			}
			return nil, err
		}
		if last != nil {
			x.pool.metrics.retries.Inc()
		}
		x.target = t
		x.tried = t
		pref.tried = append(pref.tried, t)
		x.place.target = t
		begin, cohort := time.Now(), x.cohortOn(t, pref)
		if x.scoring = (scoring{board: t.board.Load(), begin: begin}); x.scoring.board != nil {
			x.scoring.number, x.scoring.alone = t.witnessLoad.enter(begin)
		}
		if err := x.sendHead(last == nil, chance); err != nil {
			if last = err; !x.reusedConn() {
				t.failed(time.Now())
				x.noteRefusal(refusal{cohort, t, begin})
			}
			if x.reusedConn() || chance.take(t, err) {
				pref.tried = pref.tried[:len(pref.tried)-1] // a new connection may work
			}
			continue
		}
		x.attempt = x.startAttempt(cohort, begin)
		awaited := x.conn.tcp
		t.awaiting.add(awaited)
		response, err := x.awaitHead(pref)
		t.awaiting.remove(awaited)
		x.attempt.head(response, err)
		if x.clientLeft() {
			x.noteLostClient()
		}
		if err == nil {
			t.worked()
			x.refusals = nil
			x.freePlace(x.statusOfWork(response))
			x.scoreHead(response)
			return response, nil
		}
		last = fmt.Errorf("%w: %w", errBrokenOff, err)
		if x.clientLeft() {
			x.orphan()
			return nil, last // the target is not at fault
		}
		t.failed(time.Now())
		x.countBroken()
		losesSession := pref.stickiness == stickyFirm && x.reusedConn()
		switch {
		case !repeatable:
			return nil, last
		case x.route.hasAlternative(t, pref) && !losesSession:
		case x.reusedConn():
			pref.tried = pref.tried[:len(pref.tried)-1] // the target may have closed it while the request was under way
		default:
			return nil, last
		}
		repeatable = false
	}
	return nil, unserved(last)
}

// countBroken counts a request that its target has broken off. An idle connection may have been closed meanwhile, and a
// published port accepts connections before its program does.
func (x *exchange) countBroken() {
	badUpload := x.upload != nil && x.upload.broken.Load()
	if x.target.admitted.Load() && !x.reusedConn() && !badUpload {
		x.target.broken.Add(1)
	}
}

func unserved(last error) error {
	if last == nil {
		return errNoTarget
	}
	return fmt.Errorf("%w: %w", errNoTarget, last)
}

// isRepeatable reports whether a request has a safe method and no body.
func isRepeatable(request *http.Request) bool {
	switch request.Method {
	case http.MethodGet, http.MethodHead, http.MethodOptions, http.MethodTrace:
		return request.ContentLength == 0
	}
	return false
}

func (x *exchange) reusedConn() bool { return x.conn != nil && x.conn.reused() }

// sendHead sends the request's line and headers. After an error the target has no request, and the body is unread.
func (x *exchange) sendHead(reuse bool, chance secondChance) error {
	if reuse {
		x.conn = x.target.idle.take()
	}
	if x.conn == nil {
		tcp, err := x.target.dial(context.WithoutCancel(x.request.Context()), chance) // see watchClient
		if err != nil {
			return err
		}
		x.conn = newTargetConn(tcp)
	}
	header := forwardedHeader(x.request, x.pool.forwarding)
	x.setRequestHeaders(header)
	if err := writeHead(x.conn.out, x.request, header, x.target.hostPort); err != nil {
		return err
	}
	now := time.Now()
	x.target.asked(now)
	x.place.ticket = x.target.gate.send(now)
	if x.request.ContentLength != 0 {
		_ = x.client.EnableFullDuplex() // the server supports it
		x.upload = newUpload(x.request, x.client, x.conn)
	}
	x.watchClient()
	return nil
}

// watchClient passes the end of the client's data on to the target. A client that has left cannot be told from one that
// has only closed its sending side, so the target decides, as it would without a balancer. While requests queue, the
// target is not told: see orphan.
func (x *exchange) watchClient() {
	conn, upload := x.conn, x.upload
	queue := &x.route.queue
	x.unwatch = context.AfterFunc(x.request.Context(), func() {
		conn.untold.Store(queue.length.Load() > 0)
		conn.abandon()
		if conn.untold.Load() {
			return
		}
		if upload != nil {
			<-upload.done // the server may have the body, although the client has closed its side
		}
		_ = conn.tcp.CloseWrite() // the exchange may have closed it
	})
}

func (x *exchange) clientLeft() bool {
	if !x.leftAt.IsZero() {
		return true
	}
	return x.request.Context().Err() != nil || x.conn != nil && x.conn.abandoned.Load()
}

// bodyUnread reports whether a part of the request's body may still be on the client's connection.
func (x *exchange) bodyUnread() bool {
	return x.request.ContentLength != 0 && (x.upload == nil || !x.upload.read.Load())
}

// release ends the current attempt, and keeps its connection if that is reusable.
func (x *exchange) release(reusable bool) {
	x.attempt.end(false)
	x.endScoring()
	x.unmarkStream()
	if x.conn != nil {
		watched := x.unwatch != nil && x.unwatch()
		if !reusable || !watched || x.conn.in.Buffered() > 0 || x.target.draining.Load() || !x.target.idle.put(x.conn) {
			_ = x.conn.tcp.Close()
			if x.upload != nil {
				x.upload.finish(0) // the body must not be read after the handler has returned
			}
		}
	}
	if x.target != nil {
		x.freePlace(0)
		x.countOpen(-1)
		x.pool.finish(x.target)
	}
	x.target, x.conn, x.unwatch, x.attempt = nil, nil, nil, nil
}

// end ends the exchange, however far it has come.
func (x *exchange) end() {
	x.release(false)
	x.leaveRoute()
	x.measure()
	if x.bodyUnread() { // the server reads on for a while, so that closing does not destroy the response
		_ = x.client.SetReadDeadline(time.Now().Add(lingerTimeout))
	}
}

// measure records the latency, once.
func (x *exchange) measure() {
	if x.measured {
		return
	}
	x.measured = true
	latency := time.Since(x.begin) - x.heldFor // a wake does not show that the targets are slow
	if !x.leftAt.IsZero() {
		latency -= max(time.Since(x.leftAt)-lingerTimeout, 0) // a beacon waits on without its client
	}
	x.countLatency(latency)
	x.pool.metrics.duration.Observe(latency.Seconds())
}
