package rpc

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"google.golang.org/grpc"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/audit"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// unaudited are the methods that change no state, although their requests have the fields of a
// Mutation.
var unaudited = map[string]bool{pb.MetricService_PutMetrics_FullMethodName: true}

// audited runs the handler of an admitted call. A change gets a line in the audit log. If the log
// is required, room for the line is reserved first, and without it nothing is changed.
func (s *Server) audited(ctx context.Context, message any, handle grpc.UnaryHandler) (any, error) {
	change, ok := message.(Mutation)
	if !ok || change.GetValidateOnly() || unaudited[CallOf(ctx).Method] {
		return handle(ctx, message)
	}
	return s.Audited(ctx, change.GetRequestId(), func() (any, error) { return handle(ctx, message) })
}

// Audited makes a change and records it in the audit log. Unary calls pass through it on their way;
// handlers of streams that change something call it themselves.
func (s *Server) Audited(ctx context.Context, requestID string, change func() (any, error)) (answer any, err error) {
	if s.audit == nil {
		return change()
	}
	c := CallOf(ctx)
	if err := s.audit.Reserve(ctx); err != nil {
		return nil, autoscaling.Errorf(autoscaling.DependencyMissing, "this node makes no change without an audit log, which it cannot write: %v", err)
	}
	finished := false
	defer func() {
		if finished && isNoLeader(err) { // nothing was done; the call goes on to the leader
			s.audit.Release()
			return
		}
		if !finished {
			err = errors.New("panic")
		}
		c.isAudited = true
		s.audit.Write(c.entry(requestID, answer, err))
	}()
	answer, err = change()
	finished = true
	return answer, err
}

// noteDenied records a call that this node has denied. Of each source, only so many a minute are
// recorded: otherwise a flood would push the lines of changes out of the log.
func (s *Server) noteDenied(c *Call, err error) {
	if s.audit == nil || c.isAudited || !isDenied(err) {
		return
	}
	now := time.Now()
	if s.denials.excess(c.Source, now) == 0 {
		s.denials.add(c.Source, now)
		s.audit.Note(c.entry("", nil, err))
	}
}

// isDenied reports whether an error of this node says that the caller may not do something.
func isDenied(err error) bool {
	var refused *autoscaling.Error
	return errors.As(err, &refused) && (refused.Reason == autoscaling.Unauthenticated || refused.Reason == autoscaling.PermissionDenied)
}

// entry returns the line of the call. It has codes only, since texts of errors may quote the
// request.
func (c *Call) entry(requestID string, answer any, err error) audit.Entry {
	e := audit.Entry{
		Principal: c.Principal, Method: c.Method, Resource: c.Resource, RequestID: requestID, CallID: c.ID, Decision: audit.Allowed,
		Command: c.command,
	}
	if c.Source.IsValid() {
		e.Source = c.Source.String()
	}
	if err == nil {
		e.Resource = createdResource(c, answer)
		return e
	}
	e.Decision, e.Reason = audit.Failed, string(reasonInternal)
	if isDenied(err) {
		e.Decision = audit.Denied
	}
	var refused *autoscaling.Error
	if errors.As(err, &refused) {
		e.Reason = strings.TrimSpace(string(refused.Reason) + " " + refused.Metadata["permission"])
	} else if st, known := toStatus(err, c.ID); known {
		e.Reason = string(cmp.Or(reasonOf(st), autoscaling.Reason(st.Code().String())))
	}
	return e
}

// createdResource returns the name of what the call has created, or the resource that it names.
func createdResource(c *Call, answer any) string {
	_, method, _ := strings.Cut(strings.TrimPrefix(c.Method, "/"), "/")
	if created, ok := answer.(interface{ GetName() string }); ok && strings.HasPrefix(method, "Create") {
		return created.GetName()
	}
	return c.Resource
}
