package dialects

import (
	"cmp"
	"context"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Account is the account of every caller.
const Account = "000000000000"

// maxSkew bounds the difference between a signed time and the node's clock.
const maxSkew = 15 * time.Minute

// Call is one request of a dialect. One goroutine uses it.
type Call struct {
	*Config
	Request   *http.Request
	Header    http.Header // of the response
	RequestID string      // for the response
	// Region is what the request has named. It selects nothing.
	Region string
	// Key is set by Authenticate.
	Key rpc.AccessKey

	// The clients of v1, for the methods that Get, List, Create, Update and Delete do not cover. They act with the
	// caller's key, and give each write its request_id.
	Groups    pb.GroupServiceClient
	Instances pb.InstanceServiceClient
	Rules     pb.RuleServiceClient
	Alarms    pb.AlarmTaskServiceClient
	Hooks     pb.LifecycleHookServiceClient
	Metrics   pb.MetricServiceClient

	Configurations pb.ConfigurationServiceClient

	dialect     string
	server      *rpc.Server
	received    []byte // the body as it arrived
	signature   Signature
	verified    bool
	clientToken string
	done        map[string]int // the number of steps so far, by their kind and resource
}

func newCall(h *Handler, dialect string, r *http.Request) *Call {
	c := &Call{Config: h.config, Request: r, dialect: dialect, server: h.server, done: map[string]int{}}
	conn := channel{c}
	c.Groups, c.Instances, c.Rules = pb.NewGroupServiceClient(conn), pb.NewInstanceServiceClient(conn), pb.NewRuleServiceClient(conn)
	c.Alarms, c.Hooks, c.Metrics = pb.NewAlarmTaskServiceClient(conn), pb.NewLifecycleHookServiceClient(conn), pb.NewMetricServiceClient(conn)
	c.Configurations = pb.NewConfigurationServiceClient(conn)
	return c
}

// Signature is what a request says about its sender.
type Signature struct {
	Operation string
	KeyID     string
	Time      time.Time
	// Matches reports whether the request was signed with the secret. It compares with Equal.
	Matches func(secret string) bool
	// Invocation is the same in all attempts of one call, and in no other call. It may be empty.
	Invocation string
	// Reused is the error for a write that differs from an earlier one with the same Invocation. If it is nil, clients
	// are trusted not to use one twice.
	Reused error
}

// plainOperation matches the names of operations that may enter the audit log.
var plainOperation = regexp.MustCompile(`^[\w /{}.-]{1,128}$`)

// HasAccessControl reports whether signatures are verified.
func (c *Call) HasAccessControl() bool { return c.server.HasAccessControl() }

// Authenticate verifies a signature. Until it has succeeded, native calls have no credentials.
func (c *Call) Authenticate(ctx context.Context, s Signature) (err error) {
	if now := time.Now(); c.HasAccessControl() && (s.Time.Before(now.Add(-maxSkew)) || s.Time.After(now.Add(maxSkew))) {
		return Errorf(Expired, "the request was signed for %s, which is more than 15 minutes from the server's time, %s",
			s.Time.UTC().Format(time.RFC3339), now.UTC().Format(time.RFC3339))
	}
	if !plainOperation.MatchString(s.Operation) {
		s.Operation = "unknown"
	}
	c.signature = s
	c.Key, err = c.server.VerifyKey(ctx, c.dialect+"/"+s.Operation, s.KeyID, s.Matches)
	c.verified = err == nil
	return err
}

// Namespace returns the full name of the namespace that the key selects.
func (c *Call) Namespace() string { return "namespaces/" + c.Key.Namespace }

// repeatable returns a text that all attempts of this call have in common, or "" if its client gives no means to know them.
func (c *Call) repeatable() string {
	switch s := c.signature; {
	case c.clientToken != "":
		return Hash(s.KeyID, s.Operation, "token", c.clientToken)
	case s.Invocation != "":
		return Hash(s.KeyID, s.Operation, "invocation", s.Invocation)
	}
	return ""
}

// NewID returns an id for a resource that the request does not name. All attempts of a call get the same one.
func (c *Call) NewID(prefix string) string {
	return prefix + "-" + Hash(cmp.Or(c.repeatable(), c.RequestID))[:12]
}

// stepID returns the request_id of the next write of a kind, or "" if the call cannot be repeated.
func (c *Call) stepID(step string) string {
	if c.repeatable() == "" {
		return ""
	}
	return Hash(c.repeatable(), step, strconv.Itoa(c.done[step]))
}

// channel is the connection of a Call to v1.
type channel struct{ *Call }

// Invoke makes a native call with the caller's key. A write of a call that may be repeated gets a request_id, unless
// it has one. The id names the method and the resource, not the write's position: a second attempt skips what the first
// one has done.
func (c channel) Invoke(ctx context.Context, method string, args, reply any, opts ...grpc.CallOption) error {
	request := proto.Clone(args.(proto.Message)) // the channel takes the message for itself
	if c.Key.Token != "" {
		ctx = metadata.AppendToOutgoingContext(ctx, rpc.HeaderAuthorization, "Bearer "+c.Key.Token)
	}
	m := request.ProtoReflect()
	id := m.Descriptor().Fields().ByName("request_id")
	if id == nil || c.repeatable() == "" {
		return c.server.Channel().Invoke(ctx, method, request, reply, opts...)
	}
	step := method + c.target(m)
	if !m.Has(id) {
		m.Set(id, protoreflect.ValueOfString(c.stepID(step)))
	}
	err := c.server.Channel().Invoke(ctx, method, request, reply, opts...)
	if c.clientToken == "" && Is(err, autoscaling.IdempotencyMismatch) {
		err = c.signature.Reused // nil: an earlier attempt has done this step, from an earlier state; the reply stays empty
	}
	if err == nil {
		c.done[step]++
	}
	return err
}

func (channel) NewStream(context.Context, *grpc.StreamDesc, string, ...grpc.CallOption) (grpc.ClientStream, error) {
	return nil, Errorf(Internal, "dialects have no streams")
}

// target returns the names by which a request selects its resource. With a ClientToken the id of a new resource is left
// out, so that the same token with another name is a mismatch.
func (c *Call) target(m protoreflect.Message) string {
	names, fields := "", m.Descriptor().Fields()
	for i := range fields.Len() {
		switch f := fields.Get(i); {
		case f.Name() == "name" || f.Name() == "parent" || c.clientToken == "" && strings.HasSuffix(string(f.Name()), "_id"):
			names += " " + m.Get(f).String()
		case i == 0 && f.Message() != nil && f.Cardinality() != protoreflect.Repeated: // of an update
			names += c.target(m.Get(f).Message())
		}
	}
	return names
}
