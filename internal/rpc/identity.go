package rpc

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"time"

	"github.com/fullstorydev/grpchan/inprocgrpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/text"
	"github.com/asctl/as/internal/rpc/oidc"
	"github.com/asctl/as/internal/trust/pki"
)

// The metadata that callers may send.
const (
	HeaderRequestID = "x-request-id" // names the call in our logs
	HeaderPrincipal = "as-principal" // names the caller, see identify
	// HeaderAuthorization has the caller's token, as "Bearer TOKEN".
	HeaderAuthorization = "authorization"
	// HeaderMark has the digest that a project of the namespace must have, or the change is refused.
	HeaderMark = "as-mark"
)

// The metadata that a node sends with a call that it forwards.
const (
	headerForwarded = "as-forwarded"
	headerSource    = "as-source" // the address that the call came from
	headerGrant     = "as-grant"  // one for each grant in the caller's certificate
)

// maxHeader bounds the bytes of a caller's header.
const maxHeader = 128

// identify is the only place that finds out which caller a call has. A node that forwards a
// call passes on what the caller has proven. With access control, these headers are ignored
// unless the connection proves that it is a node's. Without it, any client may name its
// principal: that is a note for the record, proves nothing, and permits nothing. A token is passed
// on as it is, so that the leader finds out by itself whether it is valid.
func (s *Server) identify(ctx context.Context, c *Call) error {
	from := originOf(ctx)
	c.Source, c.local = from.address, from.local
	if s.isNode(from.certificate) {
		c.nodeCertificate = from.certificate
	}
	isMember, err := s.checkNode(c)
	saysForwarded := len(metadata.ValueFromIncomingContext(ctx, headerForwarded)) > 0
	switch {
	case err != nil && saysForwarded: // the caller behind that node is to try another one
		return NoLeader(err.Error())
	case err != nil:
		return err
	}
	trusted := !s.auth.Enabled || isMember
	if c.forwarded = trusted && saysForwarded; c.forwarded {
		if err := c.readForwarded(ctx); err != nil {
			return err
		}
	}
	if !s.auth.Enabled {
		c.Principal, err = header(ctx, HeaderPrincipal)
		return err
	}
	if c.Principal != "" {
		return nil
	}
	if c.token, err = bearer(ctx); err != nil {
		return err
	}
	if s.auth.Issuers != nil && oidc.IsToken(c.token) {
		return s.readIssued(ctx, c)
	}
	if c.token != "" {
		return s.readToken(ctx, c)
	}
	if c.nodeCertificate != nil {
		c.Principal, c.isNode = "node:"+from.certificate.Subject.CommonName, true
		return nil
	}
	return c.readCertificate(from.certificate)
}

// readForwarded reads what another node has found out about the caller.
func (c *Call) readForwarded(ctx context.Context) (err error) {
	if values := metadata.ValueFromIncomingContext(ctx, headerSource); len(values) == 1 {
		if source, err := netip.ParseAddr(values[0]); err == nil {
			c.Source = source
		}
	}
	for _, value := range metadata.ValueFromIncomingContext(ctx, headerGrant) {
		g, err := autoscaling.ParseGrant(value)
		if err != nil {
			return err
		}
		c.grants = append(c.grants, g)
	}
	c.Principal, err = boundedHeader(ctx, HeaderPrincipal, len("oidc:")+oidc.MaxName)
	return err
}

// readCertificate reads who the caller is from its certificate.
func (c *Call) readCertificate(certificate *x509.Certificate) error {
	if certificate == nil {
		return autoscaling.Errorf(autoscaling.Unauthenticated, "this needs a token or a client certificate")
	}
	if !time.Now().Before(certificate.NotAfter) { // it was valid when the connection began
		return autoscaling.Errorf(autoscaling.Unauthenticated, "the client certificate expired at %s; connect again with a new one",
			certificate.NotAfter.UTC().Format(time.RFC3339))
	}
	client, err := pki.ClientOf(certificate)
	if err != nil {
		return autoscaling.Errorf(autoscaling.Unauthenticated, "the client certificate cannot be used: %v", err)
	}
	if len(client.Name) > maxName || !text.Plain(client.Name) {
		return autoscaling.Errorf(autoscaling.Unauthenticated,
			"the common name of the client certificate must have at most %d printable ASCII characters", maxName)
	}
	c.Principal, c.grants, c.until = "cert:"+client.Name, client.Grants, certificate.NotAfter
	return nil
}

// maxName bounds the name of a client, so that its principal fits into a header.
const maxName = 64

// isNode reports whether a verified certificate is that of a node of this cluster. Only nodes
// have certificates of servers.
func (s *Server) isNode(c *x509.Certificate) bool {
	if c == nil || !slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageServerAuth) {
		return false
	}
	node, ok := pki.NodeOf(c)
	return ok && node.Cluster == s.auth.Cluster
}

// checkNode refuses a call that comes with the certificate of a removed or replaced node.
func (s *Server) checkNode(c *Call) (isMember bool, err error) {
	if c.nodeCertificate == nil || s.auth.CheckNode == nil {
		return c.nodeCertificate != nil, nil
	}
	node, _ := pki.NodeOf(c.nodeCertificate)
	if isMember, err = s.auth.CheckNode(node.ID, c.nodeCertificate); err != nil {
		return false, autoscaling.Errorf(autoscaling.Unauthenticated, "%v", err)
	}
	return isMember, nil
}

// header returns the value of a caller's header. It refuses a value that could not
// be handed on to the leader, or would be recorded cut.
func header(ctx context.Context, key string) (string, error) {
	return boundedHeader(ctx, key, maxHeader)
}

func boundedHeader(ctx context.Context, key string, limit int) (string, error) {
	values := metadata.ValueFromIncomingContext(ctx, key)
	switch {
	case len(values) == 0:
		return "", nil
	case len(values[0]) > limit:
		return "", autoscaling.FieldErrorf(key, "has %d bytes, at most %d are allowed", len(values[0]), limit)
	}
	if err := CheckHeader(key, values[0]); err != nil {
		return "", err
	}
	return values[0], nil
}

// CheckHeader refuses a header value that is not printable ASCII.
func CheckHeader(key, value string) *autoscaling.Error {
	if text.Plain(value) {
		return nil
	}
	return autoscaling.FieldErrorf(key, "must consist of printable ASCII characters")
}

// origin is where a call comes from.
type origin struct {
	address     netip.Addr        // the zero address where it is not known
	local       netip.Addr        // the other end of the connection, likewise
	certificate *x509.Certificate // of the client, verified; nil: none
}

type originKey struct{}

// WithConnection notes the "host:port" that a call comes from and the state of TLS, which is
// nil in the clear, for calls over Channel.
func WithConnection(ctx context.Context, hostPort string, state *tls.ConnectionState) context.Context {
	address, _ := netip.ParseAddrPort(hostPort)
	local, _ := ctx.Value(http.LocalAddrContextKey).(net.Addr)
	return context.WithValue(ctx, originKey{}, origin{address.Addr().Unmap(), ipOf(local), verified(state)})
}

func ipOf(address net.Addr) netip.Addr {
	if a, ok := address.(*net.TCPAddr); ok {
		return a.AddrPort().Addr().Unmap()
	}
	return netip.Addr{}
}

func originOf(ctx context.Context) origin {
	if client := inprocgrpc.ClientContext(ctx); client != nil {
		ctx = client
	}
	if from, ok := ctx.Value(originKey{}).(origin); ok {
		return from
	}
	var from origin
	if p, ok := peer.FromContext(ctx); ok {
		from.address, from.local = ipOf(p.Addr), ipOf(p.LocalAddr)
		if c, ok := p.AuthInfo.(authInfo); ok {
			if info, ok := c.AuthInfo.(credentials.TLSInfo); ok {
				from.certificate = verified(&info.State)
			}
		}
	}
	return from
}

// verified returns the client's certificate if the handshake has verified it.
func verified(state *tls.ConnectionState) *x509.Certificate {
	if state == nil || len(state.VerifiedChains) == 0 {
		return nil
	}
	return state.VerifiedChains[0][0]
}
