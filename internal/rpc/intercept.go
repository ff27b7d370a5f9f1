package rpc

import (
	"context"
	"errors"
	"io"
	"sync/atomic"
	"time"

	"buf.build/go/protovalidate"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/autoscaling"
)

// interceptor returns what a decoded unary call passes on its way to the handler.
func (s *Server) interceptor(r *route) grpc.UnaryServerInterceptor {
	return func(ctx context.Context, message any, info *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
		return s.serve(ctx, r, message, func(ctx context.Context, message any) (any, error) {
			answer, err := s.admitAndHandle(ctx, message, info, handle)
			if err != nil && r.place != anywhere && isNoLeader(err) {
				// The lead was lost on the way to the writer; nothing was written.
				return s.forwardDecoded(ctx, r, message.(proto.Message), func(ctx context.Context, message any) (any, error) {
					return s.audited(ctx, message, handle) // this node may lead again
				})
			}
			return answer, err
		})
	}
}

// admitAndHandle is the interceptor of a call that is being served already.
func (s *Server) admitAndHandle(
	ctx context.Context, message any, _ *grpc.UnaryServerInfo, handle grpc.UnaryHandler,
) (any, error) {
	if err := s.admit(CallOf(ctx), message); err != nil {
		return nil, err
	}
	return s.audited(ctx, message, handle)
}

// admit decides whether a decoded message goes on to its handler. From here on the
// call is known in full: principal, method and resource.
func (s *Server) admit(c *Call, message any) error {
	m, ok := message.(proto.Message)
	if !ok {
		return nil
	}
	c.Resource = c.route.resourceOf(m)
	if r, ok := m.(interface{ GetCommand() []string }); ok {
		c.command = r.GetCommand()
	}
	if err := s.authorize(c, m); err != nil {
		return err
	}
	return s.validate(m)
}

// manyViolations is the size above which a request gets only its first violation of the rules
// in the .proto files. Each violation takes time and memory, and a large request can have
// thousands.
const manyViolations = 64 << 10

// validate checks a message against all rules.
func (s *Server) validate(m proto.Message) error {
	if surelyValid(m) {
		return nil
	}
	return s.checkRules(m)
}

// checkRules checks texts, times, and the rules in the .proto files.
func (s *Server) checkRules(m proto.Message) error {
	if err := checkTexts(m); err != nil {
		return err
	}
	if err := checkTimes(m); err != nil {
		return err
	}
	err := s.validator.Validate(m, protovalidate.WithFailFast())
	if err != nil && proto.Size(m) <= manyViolations {
		err = s.validator.Validate(m)
	}
	var broken *protovalidate.ValidationError
	if errors.As(err, &broken) {
		return invalid(m.ProtoReflect().Descriptor(), broken).Err()
	}
	return err
}

// Redact returns a response about a namespace as it may be shown: the same message, or a changed copy.
type Redact func(c *Call, response proto.Message) proto.Message

// RedactWith makes the response of each unary call pass the function. It must be called before the server serves.
func (s *Server) RedactWith(redact Redact) { s.redact = redact }

// serve runs a unary call: it names the call, measures it, catches its panics and
// makes a status of its error.
func (s *Server) serve(ctx context.Context, r *route, message any, handle grpc.UnaryHandler) (answer any, err error) {
	start := time.Now()
	c := s.newCall(ctx, r)
	defer func() {
		if p := recover(); p != nil {
			answer, err = nil, s.panicked(r.method, c.ID, p).Err()
		}
		err = s.finish(c, start, err)
	}()
	if c.refused != nil {
		return nil, c.refused
	}
	if answer, err = handle(c.in(ctx), message); err != nil {
		return nil, err
	}
	c.traceActivity(answer)
	if m, isOwn := answer.(proto.Message); isOwn && s.redact != nil { // the leader has redacted a forwarded one
		if shown := s.redact(c, m); shown != m {
			answer = shown
			c.prepared = nil
		}
	}
	if c.prepared != nil {
		answer = c.prepared
	}
	return s.charge(ctx, answer, r.repeatable)
}

// serveStream is serve for a stream.
func (s *Server) serveStream(r *route, stream grpc.ServerStream, handle func(grpc.ServerStream) error) (err error) {
	start := time.Now()
	c := s.newCall(stream.Context(), r)
	defer func() {
		if p := recover(); p != nil {
			err = s.panicked(r.method, c.ID, p).Err()
		}
		err = s.finish(c, start, err)
	}()
	if c.refused != nil {
		return c.refused
	}
	ctx, end := context.WithCancelCause(c.in(stream.Context()))
	defer end(nil)
	defer s.sessions.follow(c, end)()
	admitting := &admittingStream{ServerStream: stream, ctx: ctx, call: c, server: s}
	defer admitting.release()
	return endedBy(ctx, handle(admitting))
}

// finish returns the error that the caller sees, and counts the call.
func (s *Server) finish(c *Call, start time.Time, err error) error {
	if err == nil {
		c.route.metrics.ended(codes.OK, time.Since(start))
		c.endSpan(codes.OK)
		return nil
	}
	s.noteDenied(c, err)
	st := s.report(c, err)
	c.route.metrics.ended(st.Code(), time.Since(start))
	c.endSpan(st.Code())
	return st.Err()
}

// report returns the status that the caller gets for an error, and logs it.
func (s *Server) report(c *Call, err error) *status.Status {
	st, known := toStatus(err, c.ID)
	if !known {
		s.logger.Error("call failed", "method", c.Method, "id", c.ID, "error", err)
	} else if s.logger.IsDebug() {
		s.logger.Debug("call refused", "method", c.Method, "id", c.ID, "code", st.Code(), "error", st.Message())
	}
	return st
}

// admittingStream admits each message that it receives.
type admittingStream struct {
	grpc.ServerStream
	ctx    context.Context
	call   *Call
	server *Server
	peeked *Encoded     // the next message, if peek has received it
	held   atomic.Int64 // bytes of the last message, see HoldRequest
}

func (a *admittingStream) Context() context.Context { return a.ctx }

func (a *admittingStream) RecvMsg(m any) error {
	if err := a.receive(m); err != nil {
		return err
	}
	if a.ctx.Err() != nil { // the token has ended while nothing came
		a.release() // the handler may have returned
		return a.ctx.Err()
	}
	if a.call.command != nil { // input of an admitted command, received beside the handler, which owns the call
		return a.server.validate(m.(proto.Message))
	}
	return a.server.admit(a.call, m)
}

// peek receives the next message into m and admits it, and keeps it for the next call of
// receive. It returns nil at the end of the stream, which receive finds again.
func (a *admittingStream) peek(m proto.Message) error {
	next := new(Encoded)
	if err := a.receive(next); err == io.EOF {
		return nil
	} else if err != nil {
		return err
	}
	if err := unreadable(next.decode(m)); err != nil {
		return err
	}
	a.peeked = next
	return a.server.admit(a.call, m)
}

// receive receives a message; it does not admit it. The message before must not be used any
// more. Large messages are counted like the requests of unary calls.
func (a *admittingStream) receive(m any) error {
	if next := a.peeked; next != nil {
		a.peeked = nil
		if to, ok := m.(*Encoded); ok {
			*to = *next
			return nil
		}
		return unreadable(next.decode(m))
	}
	a.release()
	d := &decoding{to: m}
	if arrival := arrivalOf(a.ctx); arrival != nil {
		d.admit = func(size int) error {
			arrival.complete(size)
			if err := a.server.HoldRequest(size); err != nil {
				return err
			}
			a.held.Store(int64(size))
			return nil
		}
	}
	return d.receive(a.ServerStream.RecvMsg)
}

// release ends the count of the last message. Each goroutine that receives calls it at its end.
func (a *admittingStream) release() { a.server.ReleaseRequest(int(a.held.Swap(0))) }

// isNoLeader reports whether an error means that nothing was done because the node
// that was asked does not lead.
func isNoLeader(err error) bool {
	var refused *autoscaling.Error
	if errors.As(err, &refused) {
		return refused.Reason == autoscaling.NoLeader
	}
	st, ok := status.FromError(err)
	return ok && st.Code() == codes.Unavailable && reasonOf(st) == autoscaling.NoLeader
}
