package client

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/test/bufconn"

	"github.com/asctl/as/internal/sys/bubble"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// nodes are servers by address. Each returns the results of its script. Other addresses refuse
// connections.
type nodes struct {
	mu       sync.Mutex
	scripts  map[string][]error // the result of each call; nil, or none left: success
	calls    []string           // address and request id of each call
	metadata metadata.MD
	servers  map[string]*bufconn.Listener
	leader   string // which all nodes know
}

func startNodes(t *testing.T, scripts map[string][]error) *nodes {
	n := &nodes{scripts: scripts, servers: map[string]*bufconn.Listener{}}
	for address := range scripts {
		listener := bufconn.Listen(1 << 16)
		n.servers[address] = listener
		server := grpc.NewServer(grpc.UnknownServiceHandler(func(_ any, stream grpc.ServerStream) error { return n.handle(address, stream) }))
		done := make(chan struct{})
		go func() { defer close(done); _ = server.Serve(listener) }()
		t.Cleanup(func() { server.Stop(); <-done })
	}
	return n
}

var (
	// errHang makes a node accept a call and never respond.
	errHang = errors.New("hang")
	// errSlowly makes a node wait for a leader, as servers do, before it reports that there is none.
	errSlowly = errors.New("slowly")
)

func (n *nodes) handle(address string, stream grpc.ServerStream) error {
	var request pb.PauseGroupRequest
	method, _ := grpc.MethodFromServerStream(stream)
	if method == pb.ClusterService_GetClusterStatus_FullMethodName {
		if err := stream.RecvMsg(&pb.GetClusterStatusRequest{}); err != nil {
			return err
		}
		return stream.SendMsg(&pb.ClusterStatus{Leader: n.leader})
	}
	if strings.Contains(method, "PutMetrics") {
		if err := stream.RecvMsg(&pb.PutMetricsRequest{}); err != nil {
			return err
		}
	} else if err := stream.RecvMsg(&request); err != nil {
		return err
	}
	n.mu.Lock()
	n.calls = append(n.calls, address+" "+request.RequestId)
	n.metadata, _ = metadata.FromIncomingContext(stream.Context())
	var err error
	if script := n.scripts[address]; len(script) > 0 {
		err, n.scripts[address] = script[0], script[1:]
	}
	n.mu.Unlock()
	if errors.Is(err, errSlowly) {
		if sleeping := Sleep(stream.Context(), 450*time.Millisecond); sleeping != nil {
			return sleeping
		}
		return unavailable("NO_LEADER")
	}
	if errors.Is(err, errHang) {
		<-stream.Context().Done()
		return stream.Context().Err()
	}
	if err != nil {
		return err
	}
	return stream.SendMsg(&pb.Group{Name: address})
}

func (n *nodes) dial(ctx context.Context, address string) (net.Conn, error) {
	if l := n.servers[address]; l != nil {
		return l.DialContext(ctx)
	}
	return nil, errors.New("connection refused")
}

func unavailable(reason string) error {
	s, err := status.New(codes.Unavailable, reason).WithDetails(&errdetails.ErrorInfo{Reason: reason, Domain: "autoscaling"})
	if err != nil {
		panic(err)
	}
	return s.Err()
}

const one, two, three = "127.0.0.1:7401", "127.0.0.1:7402", "127.0.0.1:7403"

func (n *nodes) client(t *testing.T, o Options) *Cluster {
	o.Dial = n.dial
	if o.Addresses == nil {
		o.Addresses = []string{one, two, three}
	}
	c, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

func pauseGroup(ctx context.Context, c *Cluster) (*pb.Group, error) {
	return pb.NewGroupServiceClient(c).PauseGroup(ctx, &pb.PauseGroupRequest{Name: "namespaces/default/groups/web"})
}

// at returns the addresses that were called, in order.
func (n *nodes) at() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	var found []string
	for _, call := range n.calls {
		address, _, _ := strings.Cut(call, " ")
		found = append(found, address)
	}
	return found
}

func TestACallGoesOnAtTheNextNodeUnderTheSameRequestID(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		n := startNodes(t, map[string][]error{two: {unavailable("OUTCOME_UNKNOWN")}, three: {unavailable("NO_LEADER")}})
		c := n.client(t, Options{})
		g, err := pauseGroup(t.Context(), c)
		if err != nil {
			t.Fatal(err)
		}
		if want := []string{two, three, two}; g.Name != two || !slices.Equal(n.at(), want) {
			t.Errorf("answered by %s after calls at %v, want %v", g.Name, n.at(), want)
		}
		_, id, _ := strings.Cut(n.calls[0], " ")
		for _, call := range n.calls {
			if !strings.HasSuffix(call, " "+id) || len(id) != 36 {
				t.Errorf("request ids changed between attempts: %v", n.calls)
			}
		}
		if _, err := pauseGroup(t.Context(), c); err != nil || n.at()[3] != two {
			t.Errorf("the next call went to %v (%v), not to the node that answered", n.at()[3:], err)
		}
		if strings.HasSuffix(n.calls[3], " "+id) {
			t.Error("two changes had the same request id")
		}
	})
}

func TestNamesAreLeftToTheDialer(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		n := startNodes(t, map[string][]error{"node.invalid:7400": nil})
		if _, err := pauseGroup(t.Context(), n.client(t, Options{Addresses: []string{"node.invalid"}})); err != nil {
			t.Error(err)
		}
	})
}

func TestOtherErrorsAreAnswers(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		refused := status.Error(codes.FailedPrecondition, "no")
		n := startNodes(t, map[string][]error{one: {refused}, two: nil})
		if _, err := pauseGroup(t.Context(), n.client(t, Options{})); status.Code(err) != codes.FailedPrecondition || len(n.at()) != 1 {
			t.Errorf("%v after calls at %v", err, n.at())
		}
	})
}

func TestWhatIsNotRememberedIsNotRepeatedWhenItsOutcomeIsUnknown(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		put := func(c *Cluster) error {
			_, err := pb.NewMetricServiceClient(c).PutMetrics(t.Context(), &pb.PutMetricsRequest{})
			return err
		}
		n := startNodes(t, map[string][]error{one: {unavailable("OUTCOME_UNKNOWN")}, two: nil})
		if err := put(n.client(t, Options{})); Reason(err) != "OUTCOME_UNKNOWN" || len(n.at()) != 1 {
			t.Errorf("%v after calls at %v", err, n.at())
		}
		n = startNodes(t, map[string][]error{one: {unavailable("NO_LEADER")}, two: nil})
		if err := put(n.client(t, Options{})); status.Code(err) == codes.Unavailable || len(n.at()) != 2 {
			t.Errorf("%v after calls at %v", err, n.at())
		}
	})
}

func TestServersThatCannotBeReachedAreReportedSoonAndByAddress(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		n := startNodes(t, nil)
		var notices []string
		start := time.Now()
		_, err := pauseGroup(t.Context(), n.client(t, Options{Addresses: []string{one, two}, Notice: func(s string) { notices = append(notices, s) }}))
		if want := "no server responds at " + one + ", " + two + ": connection refused"; err == nil || err.Error() != want {
			t.Errorf("%v, want %s", err, want)
		}
		if status.Code(err) != codes.Unavailable || time.Since(start) > callPatience/2 {
			t.Errorf("%s after %s", status.Code(err), time.Since(start))
		}
		if len(notices) != 1 || !strings.HasSuffix(notices[0], ": connection refused; trying again") {
			t.Errorf("noticed %q", notices)
		}
	})
}

func TestWithoutALeaderTheErrorHasTheStateOfEachNode(t *testing.T) {
	getGroup := func(ctx context.Context, c *Cluster) error {
		_, err := pb.NewGroupServiceClient(c).GetGroup(ctx, &pb.GetGroupRequest{})
		return err
	}
	pause := func(ctx context.Context, c *Cluster) error { _, err := pauseGroup(ctx, c); return err }
	for _, test := range []struct {
		name, text, reason string
		script             []error
		call               func(context.Context, *Cluster) error
		repeat             bool
	}{
		{"read", "the cluster has no leader; nothing was read", "NO_LEADER", slices.Repeat([]error{unavailable("NO_LEADER")}, 100), getGroup, false},
		{"change", "the cluster has no leader; nothing was changed", "NO_LEADER", slices.Repeat([]error{unavailable("NO_LEADER")}, 100), pause, false},
		{"change that was sent", "the cluster has no leader; whether the change was made is unknown", "OUTCOME_UNKNOWN", []error{errHang, errHang, errHang, errHang, errHang, errHang, errHang, errHang, errHang, errHang}, pause, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				n := startNodes(t, map[string][]error{two: test.script})
				start := time.Now()
				err := test.call(t.Context(), n.client(t, Options{Timeout: 800 * time.Millisecond}))
				var u *Unavailable
				if !errors.As(err, &u) || err.Error() != test.text || Reason(err) != test.reason || (u.RequestID != "") != test.repeat {
					t.Fatalf("%v, reason %s, %+v", err, Reason(err), u)
				}
				want := []string{one + ": connection refused", two + ": responds, but knows no leader", three + ": connection refused"}
				if !slices.Equal(u.Details(), want) {
					t.Errorf("details %q, want %q", u.Details(), want)
				}
				if took := time.Since(start); took > 2*time.Second {
					t.Errorf("took %s", took)
				}
			})
		})
	}
}

func TestANodeThatDoesNotRespondIsNotAMissingLeader(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		n := startNodes(t, map[string][]error{one: slices.Repeat([]error{errHang}, 20)})
		n.leader = "n1"
		_, err := pauseGroup(t.Context(), n.client(t, Options{Addresses: []string{one}, Timeout: 400 * time.Millisecond}))
		var u *Unavailable
		if !errors.As(err, &u) || u.NoLeader || !slices.Equal(u.Details(), []string{one + ": did not respond in time"}) {
			t.Errorf("%v: %+v", err, u)
		}
	})
}

func TestAPortOfHTTPIsNamedAtOnce(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	c, err := New(Options{Addresses: []string{server.URL}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	start := time.Now()
	_, err = pauseGroup(t.Context(), c)
	if err == nil || !strings.HasSuffix(err.Error(), ": this port speaks HTTP; asctl needs the server's gRPC port, by default 7400") || time.Since(start) > deadPatience {
		t.Errorf("%v after %s", err, time.Since(start))
	}
}

func TestPortsOfOtherProgramsAreExplained(t *testing.T) {
	for what, test := range map[string]struct {
		serve func(net.Conn)
		want  string
	}{
		"silent": {func(c net.Conn) { _, _ = io.Copy(io.Discard, c) }, "no connection in time"},
		"closes": {func(net.Conn) {}, "this port closes connections; asctl needs the server's gRPC port, by default 7400, and --ca-cert if the server has certificates"},
		"SSH": {func(c net.Conn) {
			_, _ = io.WriteString(c, "SSH-2.0-OpenSSH_9.2p1 Debian-2\r\n")
			_, _ = io.Copy(io.Discard, c)
		},
			"this port does not speak gRPC; asctl needs the server's gRPC port, by default 7400"},
	} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer listener.Close()
		go func() {
			for { // ends with the listener
				c, err := listener.Accept()
				if err != nil {
					return
				}
				go func() { defer c.Close(); test.serve(c) }()
			}
		}()
		c, err := New(Options{Addresses: []string{listener.Addr().String()}, Timeout: time.Second})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if _, err := pauseGroup(t.Context(), c); err == nil || !strings.HasSuffix(err.Error(), listener.Addr().String()+": "+test.want) {
			t.Errorf("%s: %v", what, err)
		}
	}
}

func TestANodeThatSaysNothingDoesNotUseUpTheTime(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		n := startNodes(t, map[string][]error{one: {errHang}, two: nil})
		g, err := pauseGroup(t.Context(), n.client(t, Options{Timeout: 2 * time.Second}))
		if err != nil || g.Name != two {
			t.Errorf("answered by %v, %v", g, err)
		}
	})
}

func TestRequestIDsThatAreGivenAndDryRuns(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		n := startNodes(t, map[string][]error{one: nil})
		c := n.client(t, Options{RequestID: "mine", Token: "secret", DryRun: true})
		for range 2 {
			if _, err := pauseGroup(t.Context(), c); err != nil {
				t.Fatal(err)
			}
		}
		if want := []string{one + " mine", one + " mine.2"}; !slices.Equal(n.calls, want) {
			t.Errorf("calls %v, want %v", n.calls, want)
		}
		if got := n.metadata.Get("authorization"); !slices.Equal(got, []string{"Bearer secret"}) {
			t.Errorf("authorization %v", got)
		}
		request := &pb.PauseGroupRequest{}
		c.stamp("", request)
		if !request.ValidateOnly {
			t.Error("a dry run was none")
		}
	})
}

func TestAddressesMayBeURLsAndPortsHaveADefault(t *testing.T) {
	for address, want := range map[string]string{
		"host": "host:7400", "host:1": "host:1", "::1": "[::1]:7400", "[::1]:2": "[::1]:2",
		"http://host": "host:7400", "http://host:1/": "host:1", "http://[::1]:2": "[::1]:2",
		"https://host": "", "http://host/v1": "", "ftp://host": "", "host:70000": "", "host:x": "",
	} {
		if got, err := hostAndPort(address, false); got != want || (err == nil) != (want != "") {
			t.Errorf("%s: %s, %v, want %s", address, got, err, want)
		}
	}
	if got, err := hostAndPort("https://host", true); got != "host:7400" || err != nil {
		t.Errorf("with TLS: %s, %v", got, err)
	}
}

func TestWithoutALeaderAChangeIsNotTriedWhenNoTimeIsLeftForTheAnswer(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		n := startNodes(t, map[string][]error{one: slices.Repeat([]error{errSlowly}, 20)})
		_, err := pauseGroup(t.Context(), n.client(t, Options{Timeout: 1200 * time.Millisecond, Addresses: []string{one}}))
		if Reason(err) != "NO_LEADER" || len(n.at()) > 2 {
			t.Errorf("%v after %d calls", err, len(n.at()))
		}
	})
}
