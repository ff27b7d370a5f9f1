package rpc

import (
	"cmp"
	"context"
	"errors"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/autoscaling"
)

// forward hands a call to the leader, as it came, and returns the leader's response. If this
// node becomes the leader, local handles the call.
func (s *Server) forward(
	ctx context.Context, r *route, message *Encoded, local func(context.Context) (any, error),
) (answer any, err error) {
	err = s.tryLeader(ctx, func(leader Leader) (err error) {
		if leader.Self {
			answer, err = local(ctx)
		} else {
			answer, err = s.hop(ctx, r, leader, message)
		}
		return err
	})
	return answer, err
}

// tryLeader calls attempt with the leader, which may be this node. A call takes one hop: the
// node that it reaches handles it or returns NO_LEADER. tryLeader tries again only after
// NO_LEADER: the attempt had no effect, or cannot have had one (a read). Between attempts, and
// while there is no leader, it waits, at most for LeaderWait.
func (s *Server) tryLeader(ctx context.Context, attempt func(Leader) error) error {
	if CallOf(ctx).forwarded {
		return NoLeader("the call was forwarded to a node that does not lead")
	}
	backoff := leaderBackoff{limit: s.leaderWait, since: time.Now()}
	defer backoff.end()
	for { // ends with the backoff
		err := NoLeader("the cluster has no leader at the moment")
		if leader := s.node.Leader(); leader.Known() {
			err = attempt(leader)
		}
		if err == nil || !isNoLeader(err) {
			return err
		}
		if !backoff.wait(ctx) {
			return cmp.Or(ctx.Err(), err) // the caller's deadline, before ours
		}
	}
}

// forwardDecoded is forward for a call that was decoded here, when this node led.
func (s *Server) forwardDecoded(
	ctx context.Context, r *route, message proto.Message, handle grpc.UnaryHandler,
) (any, error) {
	data, err := proto.Marshal(message)
	if err != nil {
		return nil, err
	}
	return s.forward(ctx, r, &Encoded{Data: data}, func(ctx context.Context) (any, error) { return handle(ctx, message) })
}

// maxForwarding bounds the bytes of the large requests that a node forwards at once; others
// wait. The leader closes the connection that holds the most bytes of unfinished requests, so
// the connections of all followers together must stay below its limit of 32 MiB.
const maxForwarding = MaxRequest

// hop makes one attempt at the leader.
func (s *Server) hop(ctx context.Context, r *route, leader Leader, message *Encoded) (any, error) {
	if size := int64(min(len(message.Data), maxForwarding)); size > smallRequest {
		if err := s.forwarding.Acquire(ctx, size); err != nil {
			return nil, err // of ctx
		}
		defer s.forwarding.Release(size)
	}
	if err := s.checkLeaderKnows(r, leader, message); err != nil {
		return nil, s.refuseForLeader(CallOf(ctx), message, err)
	}
	answer, header, err := s.peers.invoke(outgoing(ctx), leaderCallee(leader), r.method, message)
	if err != nil {
		err = s.hopFailed(ctx, r, leader, err)
		return nil, err
	}
	s.metrics.forwarded.WithLabelValues("answered").Inc()
	passHeader(ctx, header)
	return answer, nil
}

// hopFailed returns what the error of an attempt means: the leader refused, the call
// was not sent, or it was sent and its outcome is unknown.
func (s *Server) hopFailed(ctx context.Context, r *route, leader Leader, err error) error {
	var unsent *unsentError
	if errors.As(err, &unsent) {
		s.metrics.forwarded.WithLabelValues("unsent").Inc()
		s.logger.Debug("leader cannot be reached", "node", leader.ID, "error", unsent.cause)
		cause := status.Convert(unsent.cause).Message()
		return NoLeader("the leader " + leader.ID + " cannot be reached at " + leader.GRPCAddress + ": " + cause)
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	st := status.Convert(err)
	// Cancelled here: the leader was given up. Unavailable without a reason of ours
	// is the connection's own.
	broken := st.Code() == codes.Canceled || st.Code() == codes.Unavailable && reasonOf(st) == ""
	switch {
	case !broken:
		s.metrics.forwarded.WithLabelValues("refused").Inc()
		return err
	case r.repeatable:
		s.metrics.forwarded.WithLabelValues("broken").Inc()
		return NoLeader("the connection to the leader " + leader.ID + " broke")
	}
	s.metrics.forwarded.WithLabelValues("unknown").Inc()
	s.logger.Warn("leader lost with a call under way", "node", leader.ID, "method", r.method, "error", err)
	return autoscaling.Errorf(autoscaling.OutcomeUnknown,
		"the leader %s was lost after the request was sent; it may have been carried out: repeat it with the same request_id",
		leader.ID)
}

// NoLeader returns the refusal of a call that had no effect because the node does not
// lead.
func NoLeader(message string) error {
	return &autoscaling.Error{Reason: autoscaling.NoLeader, Message: message, RetryAfter: leaderRetry}
}

// outgoing returns a context with the headers for the leader: the caller's, and the mark
// of a forwarded call.
func outgoing(ctx context.Context) context.Context {
	c := CallOf(ctx)
	pairs := append([]string{headerForwarded, "1", HeaderRequestID, c.ID}, c.traceHeaders()...)
	if c.mark != "" {
		pairs = append(pairs, HeaderMark, c.mark)
	}
	if c.Source.IsValid() {
		pairs = append(pairs, headerSource, c.Source.String())
	}
	if c.token != "" {
		return metadata.NewOutgoingContext(ctx, metadata.Pairs(append(pairs, HeaderAuthorization, "Bearer "+c.token)...))
	}
	if c.Principal != "" {
		pairs = append(pairs, HeaderPrincipal, c.Principal)
	}
	for _, g := range c.grants {
		pairs = append(pairs, headerGrant, g.String())
	}
	return metadata.NewOutgoingContext(ctx, metadata.Pairs(pairs...))
}

// passHeader hands the leader's headers on to the caller.
func passHeader(ctx context.Context, from metadata.MD) {
	var md metadata.MD
	for _, key := range []string{HeaderAppliedIndex, HeaderAge, HeaderWarning} {
		if values := from[key]; len(values) > 0 {
			if md == nil {
				md = make(metadata.MD, 2)
			}
			md[key] = values
		}
	}
	if md != nil {
		_ = grpc.SetHeader(ctx, md) // fails only where there is no caller
	}
}
