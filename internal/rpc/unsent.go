package rpc

import (
	"context"
	"math/rand/v2"
	"runtime"
	"sync"
	"time"

	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/autoscaling"
)

// Responses stay in memory until their caller reads them. They are charged to their connection,
// as unfinished requests are. These limits are for responses that are larger than smallRequest.
const (
	maxUnsent      = 8 << 20     // bytes of one connection; further responses wait
	maxWaiting     = 16 << 20    // bytes of the waiting responses of all connections; others are refused
	answerPatience = time.Second // how long a response waits
)

// Tracking a response takes a microsecond. So only one of answerSample small responses is
// tracked, and charged for all of them. It is a random one, so that a caller cannot read just
// the responses that count.
const (
	answerSample = 16
	answerCost   = 2 << 10 // for the stream, which stays open until its response is written
)

// charge charges a response to the caller's connection until it is written, and returns it.
// It returns an error if the caller does not read its earlier responses. Responses that do
// not go over gRPC are returned as they are.
func (s *Server) charge(ctx context.Context, answer any, repeatable bool) (any, error) {
	a := arrivalOf(ctx)
	if a == nil {
		return answer, nil
	}
	switch size := sizeOf(answer); {
	case size > smallRequest:
		return s.chargeLarge(ctx, a, answer, min(size, MaxRequest), repeatable) // a single response must fit
	case rand.N(answerSample) > 0:
		return encodeSmall(answer, size), nil
	default:
		return s.track(answer, a.from.hold(a.all, answerSample*(size+answerCost)))
	}
}

func (s *Server) chargeLarge(ctx context.Context, a *arrival, answer any, size int64, repeatable bool) (any, error) {
	if !s.awaitRoom(ctx, a.from, size) {
		return nil, unread(repeatable)
	}
	releaseHeld := a.from.hold(a.all, size)
	release := func() {
		releaseHeld()
		a.from.unsent.Release(size)
	}
	if a.from.conn.IsClosed() { // nothing is charged to it any more, so nothing is encoded for it
		release()
		return nil, unread(repeatable)
	}
	return s.track(answer, release)
}

// sizeOf returns the size of a message when it is encoded.
func sizeOf(message any) int64 {
	switch m := message.(type) {
	case *Encoded:
		return int64(len(m.Data))
	case proto.Message:
		return int64(proto.Size(m))
	}
	return 0
}

// encodeSmall encodes a message after sizeOf, which spares finding the sizes of its parts again.
// It leaves large messages to grpc, which has buffers for them, and those that need a repair.
func encodeSmall(message any, size int64) any {
	if m, ok := message.(proto.Message); ok && mem.IsBelowBufferPoolingThreshold(int(size)) {
		if data, err := (proto.MarshalOptions{UseCachedSize: true}).Marshal(m); err == nil {
			return &Encoded{Data: data}
		}
	}
	return message
}

// awaitRoom waits until a connection has room for a large response, and reports whether it has.
func (s *Server) awaitRoom(ctx context.Context, c *connAccount, size int64) bool {
	if c.unsent.TryAcquire(size) {
		return true
	}
	defer s.waitingAnswers.Add(-size)
	if s.waitingAnswers.Add(size) > maxWaiting {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, answerPatience)
	defer cancel()
	return c.unsent.Acquire(ctx, size) == nil
}

// unread returns the error for a caller that does not read its responses.
func unread(repeatable bool) error {
	e := &autoscaling.Error{
		Reason: autoscaling.LimitExceeded, RetryAfter: RetryLater,
		Message: "this connection has too many answers that were not read; read them, then retry",
	}
	if !repeatable {
		e.Reason = autoscaling.OutcomeUnknown
		e.Message = "the request may have been carried out, but this connection has too many answers that were not read; " +
			"read them, then repeat the request with the same request_id"
	}
	return e
}

// chargedStream charges its responses until they are written.
type chargedStream struct {
	arrivingStream
	server *Server
}

func (s chargedStream) SendMsg(m any) error {
	answer, err := s.server.charge(s.Context(), m, true)
	if err != nil {
		return err
	}
	return s.arrivingStream.SendMsg(answer)
}

// hold charges n bytes to a connection until the returned function is called.
func (c *connAccount) hold(all *arrivals, n int64) (release func()) {
	all.mu.Lock()
	c.charged += n
	all.mu.Unlock()
	c.conn.Hold(n) // may close connections, so not under the lock
	return func() {
		all.mu.Lock()
		defer all.mu.Unlock()
		c.charged -= n
		c.conn.Release(n)
	}
}

// tracked is an encoded message.
type tracked struct{ data mem.BufferSlice }

// track encodes a message. It calls released once, when grpc has written or dropped the message.
// It adds an empty buffer, whose pool grpc informs. grpc forgets the messages of some broken
// streams without that: then the garbage collector finds them.
func (s *Server) track(message any, released func()) (*tracked, error) {
	released = sync.OnceFunc(released)
	data, err := s.codec.Marshal(message)
	if err != nil {
		released()
		return nil, err
	}
	p := &notice{released}
	runtime.AddCleanup(p, func(released func()) { released() }, released)
	return &tracked{append(data, mem.NewBuffer(&noData, p))}, nil
}

// noData has no bytes, but the capacity of a buffer that grpc returns to its pool.
var noData = make([]byte, 0, 4<<10)

// notice is the pool of one buffer.
type notice struct{ released func() }

func (*notice) Get(size int) *[]byte { b := make([]byte, size); return &b }
func (n *notice) Put(*[]byte)        { n.released() }
