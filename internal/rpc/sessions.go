package rpc

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// sessions are the open streams of callers with tokens, and of nodes. They end when the token does, or the node
// is removed or replaced.
type sessions struct {
	mu   sync.Mutex
	open map[*Call]context.CancelCauseFunc
}

// tokenSweep is how often the tokens of open streams are checked.
const tokenSweep = 250 * time.Millisecond

// follow ends the context of a stream when its token or certificate ends, until stop is called.
func (s *sessions) follow(c *Call, end context.CancelCauseFunc) (stop func()) {
	stopTimer := func() bool { return false }
	if !c.until.IsZero() {
		stopTimer = time.AfterFunc(time.Until(c.until), func() {
			end(autoscaling.Errorf(autoscaling.Unauthenticated, "the credentials of the caller expired at %s", c.until.UTC().Format(time.RFC3339)))
		}).Stop
	}
	if !c.endsWithToken() && c.nodeCertificate == nil {
		return func() { stopTimer() }
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.open[c] = end
	return func() {
		stopTimer()
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.open, c)
	}
}

func (c *Call) endsWithToken() bool { return c.token != "" && c.until.IsZero() }

// checkSession returns why an open stream must end, or nil.
func (s *Server) checkSession(c *Call) error {
	if _, err := s.checkNode(c); err != nil || !c.endsWithToken() {
		return err
	}
	_, err := s.findHolder(c)
	return err
}

// endSessions ends the streams whose tokens or nodes are not valid any more, until ctx ends.
func (s *Server) endSessions(ctx context.Context) {
	tick := time.NewTicker(tokenSweep)
	defer tick.Stop()
	for { // ends with ctx
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		s.sessions.mu.Lock()
		for c, end := range s.sessions.open {
			if err := s.checkSession(c); err != nil {
				end(err)
			}
		}
		s.sessions.mu.Unlock()
	}
}

// endedBy returns why the token of a stream has ended it, or err.
func endedBy(ctx context.Context, err error) error {
	if refused := (*autoscaling.Error)(nil); err != nil && errors.As(context.Cause(ctx), &refused) {
		return refused
	}
	return err
}
