package rpc

import (
	"context"
	"crypto/subtle"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/metadata"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/access"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	// tokenDoubt is how long a node accepts tokens without news from the leader: a token may have
	// been revoked meanwhile.
	tokenDoubt = 5 * time.Second
	// defaultTokenWait covers the time in which a follower learns of a commit; see Config.TokenWait.
	defaultTokenWait = time.Second
)

// tokens is what a node remembers about the use of tokens.
type tokens struct {
	used     sync.Map // by id, an *atomic.Int64: the Unix time of the last use
	failures failures
}

// LastUse returns when this node got the last call with a token; the zero time: not since it was
// started.
func (s *Server) LastUse(id string) time.Time {
	if at, ok := s.tokens.used.Load(id); ok {
		return time.Unix(at.(*atomic.Int64).Load(), 0)
	}
	return time.Time{}
}

func (t *tokens) noteUse(id string, now time.Time) {
	at, ok := t.used.Load(id)
	if !ok {
		at, _ = t.used.LoadOrStore(id, new(atomic.Int64))
	}
	at.(*atomic.Int64).Store(now.Unix())
}

// bearer returns the token that a caller has sent, or "".
func bearer(ctx context.Context) (string, error) {
	values := metadata.ValueFromIncomingContext(ctx, HeaderAuthorization)
	if len(values) == 0 {
		return "", nil
	}
	scheme, token, _ := strings.Cut(values[0], " ")
	if len(values) > 1 || !strings.EqualFold(scheme, "Bearer") || token == "" {
		return "", autoscaling.Errorf(autoscaling.Unauthenticated, "the header %s must be sent once, as Bearer TOKEN", HeaderAuthorization)
	}
	return token, nil
}

// readToken finds out who the caller is by its token.
func (s *Server) readToken(ctx context.Context, c *Call) error {
	if c.route != nil && c.route.method == pb.TokenService_BootstrapToken_FullMethodName && s.readSecret(c) {
		return nil
	}
	h, err := s.awaitHolder(ctx, c)
	if err != nil {
		return err
	}
	if h.token != "" {
		s.tokens.noteUse(h.token, time.Now())
	}
	c.Principal, c.grants, c.instance = h.principal, h.grants, h.instance
	return nil
}

// awaitHolder is findHolder with further attempts on newer states. Only failed attempts are limited, so that
// a program with a wrong token does not lock out others at the same address.
func (s *Server) awaitHolder(ctx context.Context, c *Call) (holder, error) {
	h, err := s.findHolder(c)
	if isUnauthenticated(err) {
		if err := s.tokens.failures.refuseGuesses(c.Source, time.Now()); err != nil && !c.forwarded {
			return holder{}, err
		}
	}
	if err != nil {
		h, err = s.findHolderInNews(ctx, c)
	}
	if isUnauthenticated(err) && !c.forwarded {
		s.tokens.failures.add(c.Source, time.Now())
	}
	return h, err
}

// holder is the caller to which a token belongs.
type holder struct {
	principal string
	grants    []autoscaling.Grant
	token     string // the id of the token's record; empty for instances
	instance  string // the full name; empty for other callers

	keySecret, keyToken string // derived for an access key; empty for other callers
}

// findHolder returns the holder of a call's token if the token is valid now. Without news from the leader, only callers
// on this node's host are accepted, and no token is said to be wrong: it may be newer than the state. An incomplete
// state accepts nobody: it may have a token that a later entry of the node's own log revokes.
func (s *Server) findHolder(c *Call) (holder, error) {
	_, age := s.node.Applied()
	view, _, complete := s.lastKnown()
	h, err := s.holderIn(view, c)
	if !complete || age > tokenDoubt && (err != nil || !c.fromOwnHost()) {
		return holder{}, NoLeader("the state of this node may be older than " + tokenDoubt.String() +
			", so it cannot tell whether the token is valid")
	}
	return h, err
}

// fromOwnHost reports whether the call comes from loopback, or from the address at which it arrived.
func (c *Call) fromOwnHost() bool {
	return c.Source.IsLoopback() || c.Source.IsValid() && c.Source == c.local
}

// holderIn returns the holder of a call's token in a state.
func (s *Server) holderIn(view fsm.View, c *Call) (holder, error) {
	if c.keyID != "" {
		return s.keyHolder(view, c.keyID)
	}
	if id, ok := autoscaling.InstanceOfBearer(c.token); ok {
		return findInstance(view.Reader, id, c.token)
	}
	id, _ := access.TokenID(access.TokenPrefix, c.token)
	t := view.Token(id)
	switch {
	case t == nil || !access.IsToken(t, c.token):
		return holder{}, autoscaling.Errorf(autoscaling.Unauthenticated, "the token is unknown or was revoked")
	case t.HasExpired(s.node.Now()):
		return holder{}, autoscaling.Errorf(autoscaling.Unauthenticated, "the token as_%s expired at %s", t.ID, t.ExpireTime)
	}
	return holder{principal: t.Principal(), grants: t.Grants, token: t.ID}, nil
}

// findInstance returns the instance that the text identifies. It must belong to a group still: its
// token ends with it.
func findInstance(r fsm.Reader, id autoscaling.InstanceID, text string) (holder, error) {
	i := r.FindInstance(id)
	if i != nil && !i.State.Final() {
		if k, g := r.InstanceKey(i.TokenKey), r.Group(i.Group); k != nil && g != nil && k.IsToken(id, text) {
			return holder{
				principal: "instance:" + string(id), instance: autoscaling.InstanceResource(g.Namespace, g.ID, id),
				grants: []autoscaling.Grant{{Role: autoscaling.RoleInstance, Namespace: g.Namespace, Groups: []string{g.ID}}},
			}, nil
		}
	}
	return holder{}, autoscaling.Errorf(autoscaling.Unauthenticated, "the token is not that of an existing instance")
}

// readSecret accepts the secret by which the first token is created, which only this node has.
func (s *Server) readSecret(c *Call) bool {
	if s.auth.Secret == nil {
		return false
	}
	own := s.auth.Secret()
	if own == "" || subtle.ConstantTimeCompare(access.HashToken(own), access.HashToken(c.token)) != 1 {
		return false
	}
	c.Principal, c.token = "bootstrap", ""
	if id, ok := access.TokenID(access.ResetPrefix, own); ok {
		c.Principal = ResetPrincipal + id
	}
	c.grants = []autoscaling.Grant{{Role: autoscaling.RoleAdmin, Namespace: "*"}}
	return true
}

// ResetPrincipal begins the principal of callers with the secret of a reset; its id follows.
const ResetPrincipal = "reset:"

// findHolderInNews repeats findHolder until it succeeds, at most for TokenWait. Only the leader knows that its state is
// the newest: a follower's heartbeats do not say what is committed.
func (s *Server) findHolderInNews(ctx context.Context, c *Call) (holder, error) {
	ctx, cancel := context.WithTimeout(ctx, s.tokenWait)
	defer cancel()
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for { // ends with ctx
		_, age := s.node.Applied()
		h, err := s.findHolder(c)
		if err == nil || age == 0 || ctx.Err() != nil {
			return h, err
		}
		select {
		case <-ctx.Done():
		case <-tick.C:
		}
	}
}

func isUnauthenticated(err error) bool {
	refused, ok := err.(*autoscaling.Error)
	return ok && refused.Reason == autoscaling.Unauthenticated
}
