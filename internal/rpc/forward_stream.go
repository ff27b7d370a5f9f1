package rpc

import (
	"context"
	"errors"
	"fmt"
	"io"

	"google.golang.org/grpc"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/sys/heap"
)

// streamHandler is unaryHandler for streams.
func (s *Server) streamHandler(r *route) grpc.StreamHandler {
	return func(srv any, stream grpc.ServerStream) error {
		return s.serveStream(r, stream, func(stream grpc.ServerStream) error {
			if r.place == anywhere || s.node.Leader().Self {
				return r.stream(srv, stream)
			}
			return s.forwardStream(stream, r, srv)
		})
	}
}

// maxForwardedStreams bounds the streams that a node forwards at once. They share the
// connection to the leader with all other forwarded calls, which need the rest of maxStreams.
const maxForwardedStreams = maxStreams / 4

// forwardStream hands a stream to the leader, message by message, as they come. It
// takes one hop, like a unary call. Once a message was sent nothing is repeated. The
// leader's stream is opened after the first valid message: silent callers take no room there.
// If that message asks for STALE, this node handles the stream.
func (s *Server) forwardStream(stream grpc.ServerStream, r *route, srv any) error {
	ctx, cancel := context.WithCancelCause(stream.Context())
	defer cancel(nil)
	client := stream.(*admittingStream)
	if err := client.peek(r.newRequest()); err != nil {
		return err
	}
	if r.place == onReader && client.peeked != nil && isStale(client.peeked.Data, r.consistency) {
		return r.stream(srv, stream)
	}
	if s.forwardedStreams.Add(1) > maxForwardedStreams {
		s.forwardedStreams.Add(-1)
		return &autoscaling.Error{
			Reason: autoscaling.LimitExceeded, RetryAfter: RetryLater,
			Message: fmt.Sprintf("this node forwards at most %d streams to the leader; retry later, or connect to another node", maxForwardedStreams),
		}
	}
	up, done, leader, err := s.openStream(ctx, r)
	if up == nil {
		s.forwardedStreams.Add(-1)
		if err != nil {
			return err
		}
		return r.stream(srv, stream) // this node leads by now
	}
	defer s.forwardedStreams.Add(-1)
	defer done()
	// This goroutine ends at the latest when the handler returns: that ends the
	// caller's stream, and cancel the leader's.
	go s.sendUp(ctx, client, up, leader, cancel)
	for {
		answer := new(Encoded)
		if err := up.RecvMsg(answer); err != nil {
			if errors.Is(err, io.EOF) {
				return nil
			}
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			return s.hopFailed(ctx, r, leader, err)
		}
		if err := client.SendMsg(answer); err != nil {
			return err
		}
	}
}

// sendUp sends the caller's messages to the leader until there are no more.
func (s *Server) sendUp(
	ctx context.Context, from *admittingStream, to grpc.ClientStream, leader Leader, cancel context.CancelCauseFunc,
) {
	r := from.call.route
	defer from.release()
	defer func() {
		if p := recover(); p != nil {
			cancel(s.Panicked(r.method, p).Err()) // ends the call
		}
	}()
	hasBulk := false
	for {
		message := new(Encoded)
		switch err := from.receive(message); { // the leader admits it
		case err == io.EOF:
			_ = to.CloseSend() // never fails
			return
		case err != nil:
			cancel(err) // the caller broke off, which the leader must not take for the end of the stream
			return
		}
		if err := s.checkLeaderKnows(r, leader, message); err != nil {
			cancel(err)
			return
		}
		if !hasBulk && len(message.Data) > smallRequest {
			hasBulk = true
			defer heap.StartStream()()
		}
		if s.sendMessage(ctx, to, message) != nil {
			return // RecvMsg of the other direction has the status
		}
	}
}

// sendMessage sends a message of a stream to the leader. Large ones share the bound of unary
// requests until they are written.
func (s *Server) sendMessage(ctx context.Context, to grpc.ClientStream, message *Encoded) error {
	size := int64(min(len(message.Data), maxForwarding))
	if size <= smallRequest {
		return to.SendMsg(message)
	}
	if err := s.forwarding.Acquire(ctx, size); err != nil {
		return err
	}
	defer s.forwarding.Release(size)
	written := make(chan struct{})
	tracked, err := s.track(message, func() { close(written) })
	if err != nil {
		return err
	}
	if err := to.SendMsg(tracked); err != nil {
		return err
	}
	select {
	case <-written:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// openStream opens the stream at the leader. It returns nil when this node leads.
func (s *Server) openStream(
	ctx context.Context, r *route,
) (up grpc.ClientStream, done func(), leader Leader, err error) {
	err = s.tryLeader(ctx, func(found Leader) (err error) {
		if leader = found; leader.Self {
			return nil
		}
		if err := s.checkLeaderKnows(r, leader, new(Encoded)); err != nil { // the method; sendUp checks the messages
			return err
		}
		if up, done, err = s.peers.open(outgoing(ctx), leaderCallee(leader), &r.streamDesc, r.method); err != nil {
			return s.hopFailed(ctx, r, leader, err)
		}
		return nil
	})
	return up, done, leader, err
}
