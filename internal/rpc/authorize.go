package rpc

import (
	"context"
	"crypto/x509"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/access"
	"github.com/asctl/as/internal/rpc/oidc"
	"github.com/asctl/as/internal/trust/secret"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Auth are the settings of access control.
type Auth struct {
	Enabled bool   // else every caller may do everything
	Cluster string // the name that the certificates of this cluster's nodes have
	// CheckNode returns an error if a node's valid certificate does not count, and whether the node is a member, which
	// alone may forward calls. If it is nil, each such certificate is a member's.
	CheckNode func(id string, certificate *x509.Certificate) (isMember bool, err error)
	// Secret returns the secret by which this node permits the first token; "": there is none. It may
	// be nil.
	Secret func() string
	// Issuers verifies the tokens of OpenID Connect issuers; nil: there are none.
	Issuers *oidc.Verifier
	// Keys are the master keys, from which access keys are derived; nil: there are none.
	Keys *secret.Keyring
}

// HasAccessControl reports whether callers may do only what they are permitted.
func (s *Server) HasAccessControl() bool { return s.auth.Enabled }

// Grants returns what the caller may do.
func (c *Call) Grants() []autoscaling.Grant { return c.grants }

// decide returns how far the caller may make a call.
func (c *Call) decide(p pb.Permission, resource string) access.Decision {
	if c.instance != "" {
		return access.DecideInstance(c.instance, p, resource)
	}
	return access.Decide(c.grants, p, resource)
}

// authorize decides whether the caller may make the call with the message. Each request of a
// batch names a resource of its own.
func (s *Server) authorize(c *Call, m proto.Message) error {
	if !s.auth.Enabled {
		return nil
	}
	c.decision = access.Allowed
	if c.route.ofCluster {
		return c.require(c.route.permission, "")
	}
	if c.reachesThroughGroup() {
		c.decision = access.Own
		return nil
	}
	if d := c.decideAcrossGroups(); d != access.Denied {
		c.decision = d
		return nil
	}
	if c.route.items == nil {
		return c.require(c.route.permission, c.Resource)
	}
	items := m.ProtoReflect().Get(c.route.items).List()
	for i := range items.Len() {
		name, _ := c.route.itemResource.in(items.Get(i).Message())
		if err := c.require(c.route.permission, name.String()); err != nil {
			return err
		}
	}
	return nil
}

// require returns PERMISSION_DENIED unless the caller has a permission for a resource, whether
// that exists or not.
func (c *Call) require(p pb.Permission, resource string) error {
	d := c.decide(p, resource)
	if c.isNode && p == pb.Permission_STATUS {
		d = access.Allowed
	}
	if c.decision = min(c.decision, d); d != access.Denied {
		return nil
	}
	return c.denied(p, resource)
}

func (c *Call) denied(p pb.Permission, resource string) error {
	on := resource
	if on == "" {
		on = "the cluster"
	}
	var roles []string
	for _, r := range access.RolesWith(p) {
		roles = append(roles, string(r))
	}
	err := autoscaling.Errorf(autoscaling.PermissionDenied, "%s does not have the permission %s on %s; roles with it: %s",
		c.Principal, p, on, strings.Join(roles, ", "))
	if held := access.OutOfScope(c.grants, p); len(held) > 0 {
		err = autoscaling.Errorf(autoscaling.PermissionDenied, "%s does not have the permission %s on %s: that is outside the scope of %s",
			c.Principal, p, on, strings.Join(held, ", "))
	}
	err.Resource, err.Metadata = resource, map[string]string{"permission": p.String()}
	return err
}

// Sees reports whether the caller may read a resource, for lists whose rows belong to several
// groups, to several namespaces or to the cluster.
func (c *Call) Sees(resource string) bool {
	return !c.limited || c.decide(pb.Permission_VIEW, resource) == access.Allowed
}

// EditsIn reports whether the caller may edit a group of the namespace.
func (c *Call) EditsIn(namespace string) bool {
	return !c.limited || access.EditsGroupsIn(c.grants, namespace)
}

// limitedToGroups reports whether the caller may not edit the whole namespace of the call.
func (c *Call) limitedToGroups() bool {
	return c.limited && c.decide(pb.Permission_EDIT, autoscaling.NamespaceResource(c.Namespace())) != access.Allowed
}

// Visible returns the filter of a list whose rows are all in the parent that the request names;
// nil if the caller may see all of them. name returns the full name of a record or of what it
// belongs to.
func Visible[R any](ctx context.Context, name func(R) string) func(R) bool {
	c := CallOf(ctx)
	if !c.limited || c.decision == access.Allowed {
		return nil
	}
	return func(r R) bool { return c.Sees(name(r)) }
}

// CheckStarted refuses callers that may read only what they have started. startedBy is the
// principal that started the resource; it is empty if there is no such resource, which these
// callers must not find out.
func (c *Call) CheckStarted(startedBy string) error {
	if c.decision == access.Own && startedBy != c.Principal {
		return c.denied(pb.Permission_VIEW, c.Resource)
	}
	return nil
}

// IsInstance reports whether the caller has an instance's own token.
func (c *Call) IsInstance() bool { return c.instance != "" }

// CheckInstance refuses instances that act for others. Requests that name a group say in other fields
// which instance they are about.
func (c *Call) CheckInstance(id autoscaling.InstanceID) error {
	if c.instance == "" || strings.HasSuffix(c.instance, "/instances/"+string(id)) {
		return nil
	}
	err := autoscaling.Errorf(autoscaling.PermissionDenied, "%s may do this only for itself, and has to name itself", c.Principal)
	err.Resource = c.Resource
	return err
}

// AuthorizeStatus decides whether the caller may read what is no method of the API: metrics,
// and the API's description. The context is that of a call, or has the same metadata. The error
// is a status.
func (s *Server) AuthorizeStatus(ctx context.Context) error {
	if !s.auth.Enabled {
		return nil
	}
	c := &Call{ID: s.ids.next(), decision: access.Allowed}
	err := s.identify(ctx, c)
	if err == nil {
		err = c.require(pb.Permission_STATUS, "")
	}
	if err == nil {
		return nil
	}
	return s.report(c, err).Err()
}

// guardReflection protects the description of the API that gRPC itself offers.
func (s *Server) guardReflection(srv any, stream grpc.ServerStream, info *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
	if strings.HasPrefix(info.FullMethod, "/grpc.reflection.") {
		if err := s.AuthorizeStatus(stream.Context()); err != nil {
			return err
		}
	}
	return handle(srv, stream)
}
