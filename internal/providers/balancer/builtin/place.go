package builtin

import (
	"context"
	"errors"
	"net/http"
	"os"
	"time"

	"github.com/asctl/as/internal/autoscaling/overload"
)

// orphanTime is how long a request keeps its place after its client has left.
const orphanTime = 30 * time.Second

// place is an attempt's place in the gate of its target. It is zero before the pick and after the head of the response.
type place struct {
	target *target
	ticket ticket
}

// freePlace frees a place. status is that of the response, or 0.
func (p *pool) freePlace(at place, status int) {
	if at.target == nil {
		return
	}
	at.target.gate.leave(at.ticket, status)
	at.target.gate.free()
	p.wakeQueuesOf(at.target)
}

func (x *exchange) freePlace(status int) {
	x.pool.freePlace(x.place, status)
	x.place = place{}
}

// noteLostClient tells the queue and the gate that the client has left before the head of a response.
func (x *exchange) noteLostClient() {
	if x.route == nil || x.wasBeacon() {
		return
	}
	x.route.queue.clientLeft(x.queuedFor)
	if x.waitedForTarget() {
		x.place.target.gate.loseClient()
	}
}

func (x *exchange) waitedForTarget() bool {
	sent := x.place.ticket.sent
	return !sent.IsZero() && time.Since(sent) > overload.BeaconTime
}

// statusOfWork returns 0 for a response that may only acknowledge that the client has given up.
func (x *exchange) statusOfWork(response *http.Response) int {
	wasTold := x.conn.abandoned.Load() && !x.conn.untold.Load()
	if wasTold && x.waitedForTarget() {
		return 0
	}
	return response.StatusCode
}

// orphan lets a request whose client has left keep its place and its connection until the target responds. A proxy in
// the instance would close the connection while the program still works, and the next request would wait behind it.
func (x *exchange) orphan() {
	wasSentWhole := x.upload == nil || x.upload.finish(0)
	if !x.conn.untold.Load() || !wasSentWhole {
		return
	}
	p := x.pool
	at := x.place
	conn := x.conn
	request := &http.Request{Method: x.request.Method}
	if !p.background.start(func(ctx context.Context) { p.freePlace(at, conn.awaitStatus(ctx, request)) }) {
		return
	}
	x.place = place{}
	x.conn = nil
}

// awaitStatus returns the status of the response to an abandoned request, or 0, and closes the connection.
func (c *targetConn) awaitStatus(ctx context.Context, request *http.Request) int {
	ctx, cancel := context.WithTimeout(ctx, orphanTime)
	defer cancel()
	defer c.tcp.Close()
	stop := context.AfterFunc(ctx, func() { _ = c.tcp.Close() }) // ends the read
	defer stop()
	_, err := c.in.Peek(1)
	for errors.Is(err, os.ErrDeadlineExceeded) { // each read of an abandoned connection has a deadline
		_, err = c.in.Peek(1)
	}
	response, err := http.ReadResponse(c.in, request) //nolint:bodyclose // closing would read the body
	if err != nil {
		return 0
	}
	return response.StatusCode
}
