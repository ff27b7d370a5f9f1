package builtin

import (
	"errors"
	"io"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/asctl/as/internal/providers"
)

// hangTime is how long a target may be silent before an attempt has stalled. Responses have no timeout.
const hangTime = time.Second

// attempt follows a request on one target to the end of the response, and counts it for the target's cohort. It is nil
// outside of refreshes.
type attempt struct {
	x         *exchange
	cohort    *cohort
	begin     time.Time
	took      time.Duration // until the head that says that a static file is missing
	timer     *time.Timer   // runs while the exchange waits for the target, and not for the client
	body      io.Reader
	state     atomic.Int32
	isCounted atomic.Bool
}

const (
	attemptOpen = iota
	attemptStalled
	attemptResumed // further pauses are those of a stream
	attemptEnded
)

func (x *exchange) startAttempt(c *cohort, begin time.Time) *attempt {
	if c == nil {
		return nil
	}
	a := &attempt{x: x, cohort: c, begin: begin}
	if !x.affinity.isStatic && x.target.admitted.Load() { // see head
		a.count()
	}
	a.timer = time.AfterFunc(hangTime, func() {
		if a.state.CompareAndSwap(attemptOpen, attemptStalled) {
			a.count()
			c.stalled.Add(1)
		}
	})
	if x.upload != nil {
		x.upload.stall = a.timer
	}
	return a
}

func (a *attempt) count() {
	if !a.isCounted.Swap(true) {
		a.cohort.requests.Add(1)
	}
}

// head takes the result of readHead, and goes on to watch the body if the outcome depends on it. A static file that is
// missing may be another version's, and is left to countMissing. A published port accepts connections before its program
// does, so one that closes before the target's first passed check counts as refused.
func (a *attempt) head(response *http.Response, err error) {
	if a == nil {
		return
	}
	isMisplaced := err == nil && a.x.affinity.isStatic && a.x.affinity.misses(response)
	if isMisplaced {
		a.took = time.Since(a.begin)
		a.end(false)
		return
	}
	isRefused := err != nil && !a.isCounted.Load() && !a.x.target.admitted.Load()
	if isRefused {
		a.end(false)
		return
	}
	a.count()
	a.cohort.latency[providers.LatencyBucket(time.Since(a.begin))].Add(1)
	switch {
	case err != nil, response.StatusCode >= http.StatusInternalServerError:
		a.end(true)
	case response.StatusCode >= http.StatusBadRequest:
		a.end(false)
		a.cohort.clientErrors.Add(1)
	case response.Body == http.NoBody, isEventStream(response):
		a.end(false)
	default:
		a.progress()
		a.body, response.Body = response.Body, io.NopCloser(a)
	}
}

// countMissing counts the response for a static file that no version has.
func (a *attempt) countMissing(response *http.Response) {
	if a == nil || !a.x.affinity.isStatic {
		return
	}
	a.count()
	a.cohort.latency[providers.LatencyBucket(a.took)].Add(1)
	if response.StatusCode == http.StatusNotFound {
		a.cohort.clientErrors.Add(1)
	}
}

// Read reads the body of the response.
func (a *attempt) Read(p []byte) (int, error) {
	a.timer.Reset(hangTime)
	n, err := a.body.Read(p)
	a.progress()
	if err != nil {
		a.end(!errors.Is(err, io.EOF))
	}
	return n, err
}

func (a *attempt) progress() {
	a.timer.Stop()
	if !a.x.clientLeft() && a.state.CompareAndSwap(attemptStalled, attemptResumed) {
		a.cohort.resumed.Add(1)
	}
}

// end counts the outcome, once.
func (a *attempt) end(failed bool) {
	if a == nil {
		return
	}
	a.progress()
	badUpload := a.x.upload != nil && a.x.upload.broken.Load()
	switch state := a.state.Swap(attemptEnded); {
	case state == attemptEnded, badUpload:
	case a.x.target.draining.Load(): // its stop cuts what is still open
	case state == attemptStalled:
		a.cohort.abandoned.Add(1)
		a.cohort.errors.Add(1)
	case failed && !a.x.clientLeft():
		a.cohort.errors.Add(1)
	}
}
