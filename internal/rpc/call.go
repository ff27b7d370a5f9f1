package rpc

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/x509"
	"encoding/hex"
	"net/netip"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/access"
)

// Call is what the pipeline knows of a call besides its message: the same for reads
// and writes.
type Call struct {
	ID     string // finds the call in logs; callers may choose it
	Method string // e.g. "/autoscaling.v1.GroupService/GetGroup"
	// Principal is the caller, such as "cert:alice"; see identify. It is recorded with what the
	// call starts.
	Principal string
	Source    netip.Addr // the address that the call comes from; the zero address where it is not known
	local     netip.Addr // the address at which it arrived, likewise
	// Resource is the resource that the request names, or its parent where one is
	// created or listed, e.g. "namespaces/default/groups/web". It is empty for methods
	// of the cluster. In a stream it is that of the last message.
	Resource string

	route     *route
	command   []string // that the request asks to run
	mark      string   // see HeaderMark
	forwarded bool     // by another node
	isAudited bool     // the audit log has its line
	prepared  *Encoded // is sent in place of the handler's response; nil: that is encoded
	refused   error    // the refusal of a header or of the caller

	limited  bool                // access control is on
	isNode   bool                // a node calls for itself, as one that joins the cluster
	token    string              // that the caller has sent; empty: none
	keyID    string              // of the access key that VerifyKey looks for; empty in all other calls
	until    time.Time           // the caller's streams end then; zero: with the token, if there is one
	grants   []autoscaling.Grant // of the caller
	instance string              // the full name of the instance that calls; empty: another caller
	decision access.Decision     // about the last message
	span     trace.Span          // nil: there are no traces

	nodeCertificate *x509.Certificate // of the connection, if that is a node's
}

// Namespace returns the namespace of the resource; empty for hosts and methods of the cluster.
func (c *Call) Namespace() string {
	after, ok := strings.CutPrefix(c.Resource, "namespaces/")
	if !ok {
		return ""
	}
	namespace, _, _ := strings.Cut(after, "/")
	return namespace
}

type callKey struct{}

// CallOf returns the call that a handler serves.
func CallOf(ctx context.Context) *Call {
	if c, ok := ctx.Value(callKey{}).(*Call); ok {
		return c
	}
	return &Call{}
}

// newCall reads the caller's headers.
func (s *Server) newCall(ctx context.Context, r *route) *Call {
	c := &Call{Method: r.method, route: r, limited: s.auth.Enabled}
	var badID, badMark error
	c.mark, badMark = header(ctx, HeaderMark)
	if c.ID, badID = header(ctx, HeaderRequestID); c.ID == "" {
		c.ID = s.ids.next()
	}
	if c.refused = cmp.Or(s.identify(ctx, c), badID, badMark); c.refused == nil {
		c.refused = s.limiters.take(c)
	}
	s.startSpan(ctx, c)
	return c
}

func (c *Call) in(ctx context.Context) context.Context {
	if c.span != nil {
		ctx = trace.ContextWithSpan(ctx, c.span)
	}
	return context.WithValue(ctx, callKey{}, c)
}

// callIDs numbers the calls of a process under a random prefix: cheap, and unique
// enough to find a line in a log.
type callIDs struct {
	prefix string
	last   atomic.Uint64
}

func newCallIDs() *callIDs {
	var b [6]byte
	_, _ = rand.Read(b[:]) // never fails
	return &callIDs{prefix: hex.EncodeToString(b[:]) + "-"}
}

func (c *callIDs) next() string { return c.prefix + strconv.FormatUint(c.last.Add(1), 10) }
