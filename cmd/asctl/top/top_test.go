package top

import (
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	tea "charm.land/bubbletea/v2"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/cmd/asctl/client"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// node is a server with 1,000 groups, whose events before the index 4000 are deleted.
type node struct {
	pb.UnimplementedClusterServiceServer
	pb.UnimplementedDecisionServiceServer
	pb.UnimplementedGroupServiceServer
	pb.UnimplementedMetricServiceServer
	pb.UnimplementedEventServiceServer
	pb.UnimplementedConfigurationServiceServer
	leader          string
	events          chan *pb.Event
	listed, queried atomic.Int32
	images          atomic.Int32
	server          *grpc.Server
	address         string
}

func startNode(t *testing.T, leader string) *node {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	n := &node{leader: leader, events: make(chan *pb.Event, 1), server: grpc.NewServer(), address: listener.Addr().String()}
	pb.RegisterClusterServiceServer(n.server, n)
	pb.RegisterDecisionServiceServer(n.server, n)
	pb.RegisterGroupServiceServer(n.server, n)
	pb.RegisterMetricServiceServer(n.server, n)
	pb.RegisterEventServiceServer(n.server, n)
	pb.RegisterConfigurationServiceServer(n.server, n)
	go func() { _ = n.server.Serve(listener) }()
	t.Cleanup(n.server.Stop)
	return n
}

func (n *node) GetClusterStatus(context.Context, *pb.GetClusterStatusRequest) (*pb.ClusterStatus, error) {
	return &pb.ClusterStatus{Leader: n.leader}, nil
}

func (n *node) ListFindings(ctx context.Context, r *pb.ListFindingsRequest) (*pb.ListFindingsResponse, error) {
	if n.leader != "" {
		return &pb.ListFindingsResponse{}, nil
	}
	if r.Consistency != pb.Consistency_STALE {
		return nil, status.Error(codes.FailedPrecondition, "no leader")
	}
	return &pb.ListFindingsResponse{}, grpc.SetHeader(ctx, metadata.Pairs("as-age-ms", "42000"))
}

func (n *node) ListGroups(_ context.Context, r *pb.ListGroupsRequest) (*pb.ListGroupsResponse, error) {
	groups := window(manyGroups(1000), int(r.Skip), int(r.PageSize))
	n.listed.Add(int32(len(groups)))
	return &pb.ListGroupsResponse{Groups: groups, TotalSize: new(int32(1000))}, nil
}

func (n *node) QueryMetrics(_ context.Context, r *pb.QueryMetricsRequest) (*pb.QueryMetricsResponse, error) {
	n.queried.Add(1)
	return &pb.QueryMetricsResponse{Points: []*pb.QueryMetricsResponse_Point{{Time: r.StartTime, Value: new(2.0)}}}, nil
}

func (n *node) ListConfigurationVersions(context.Context, *pb.ListConfigurationVersionsRequest) (*pb.ListConfigurationVersionsResponse, error) {
	n.images.Add(1)
	return &pb.ListConfigurationVersionsResponse{Versions: []*pb.Configuration{{Image: "app:3"}}}, nil
}

func (n *node) WatchEvents(r *pb.WatchEventsRequest, stream grpc.ServerStreamingServer[pb.Event]) error {
	if r.AfterIndex > 0 && r.AfterIndex < 4000 {
		return status.Error(codes.OutOfRange, "deleted")
	}
	if err := stream.SendHeader(metadata.Pairs("as-event-index", "5000")); err != nil || r.AfterIndex < 0 {
		return err
	}
	for {
		select {
		case e := <-n.events:
			_ = stream.Send(e)
		case <-stream.Context().Done():
			return nil
		}
	}
}

func connect(t *testing.T, nodes ...*node) *client.Cluster {
	o := client.Options{Timeout: time.Minute}
	for _, n := range nodes {
		o.Addresses = append(o.Addresses, n.address)
	}
	conn, err := client.New(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

func options() Options {
	env := map[string]string{"LANG": "C.UTF-8"}
	return Options{Namespace: "default", Width: 80, Env: func(k string) string { return env[k] }, Now: func() time.Time { return noon }}
}

func TestOnlyTheRowsAroundTheScreenAreRead(t *testing.T) {
	n := startNode(t, "n1")
	m := newModel(t.Context(), connect(t, n), options(), 24)
	for range 2 {
		m.askedAt = time.Time{}
		if err := m.load(); err != nil {
			t.Fatal(err)
		}
	}
	if rows := int32(m.rows()); n.queried.Load() != rows || n.listed.Load() != 2*3*rows {
		t.Errorf("two reads of %d rows listed %d groups and %d trends", rows, n.listed.Load(), n.queried.Load())
	}
	if n.images.Load() != 1 {
		t.Errorf("two reads of %d rows with the same version read %d images", m.rows(), n.images.Load())
	}
	contains(t, m.frame(), "All 1000 groups are as wanted", "■■│··     ▄", "app:3")
}

func TestAnOpenGroupShowsTheImageOfEachInstance(t *testing.T) {
	n := startNode(t, "n1")
	s := newScreen(t).resize(120, 24)
	from := &source{conn: connect(t, n), now: options().Now}
	from.readImages(t.Context(), pb.Consistency_LINEARIZABLE, &s.data)
	s.data.instances[0].Configuration = &pb.ConfigurationVersion{Name: "app", Version: 3}
	for range 2 {
		from.readImages(t.Context(), pb.Consistency_LINEARIZABLE, &s.data)
	}
	if n.images.Load() != 1 {
		t.Errorf("a new version was read %d times", n.images.Load())
	}
	contains(t, s.key(tea.KeyEnter).frame(), "Reason        Image", "app:3")
}

func TestANodeWithoutALeaderIsReadStaleAndLeft(t *testing.T) {
	m := newModel(t.Context(), connect(t, startNode(t, ""), startNode(t, "n2")), options(), 24)
	for _, want := range []string{"The data is 42s old: the cluster has no leader", "live, n2 leads"} {
		m.askedAt = time.Time{}
		if err := m.load(); err != nil {
			t.Fatal(err)
		}
		contains(t, m.frame(), want, "group-000")
	}
}

func TestTheFeedContinuesAtAnotherNode(t *testing.T) {
	nodes := []*node{startNode(t, "n1"), startNode(t, "n1")}
	conn, f := connect(t, nodes...), &feed{changed: map[string]bool{}}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { f.run(t.Context(), conn, "default") })
	for i, n := range nodes {
		n.events <- &pb.Event{Index: int64(5001 + i), Group: "web", Type: pb.Event_ACTIVITY_STARTED, Activity: fmt.Sprint(i)}
		eventually(t, func() bool { all, _ := f.latest(); return len(all) == i+1 })
		n.server.Stop()
	}
}

type terminal struct {
	mu   sync.Mutex
	text strings.Builder
}

func (s *terminal) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.text.Write(b)
}

func (s *terminal) has(text string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return strings.Contains(s.text.String(), text)
}

func TestTheTerminalIsRestored(t *testing.T) {
	for _, how := range []string{"q", "signal"} {
		ctx, cancel := context.WithCancel(t.Context())
		in, keys := io.Pipe()
		o, out, conn, done := options(), &terminal{}, connect(t, startNode(t, "n1")), make(chan error)
		o.In, o.Out = in, out
		go func() { done <- Run(ctx, conn, o) }()
		eventually(t, func() bool { return out.has("\x1b[?1049h") })
		if how == "q" {
			_, _ = io.WriteString(keys, "q")
		} else {
			cancel()
		}
		if err := <-done; (err == nil) != (how == "q") || !out.has("\x1b[?1049l") {
			t.Errorf("%s: error %v, left the alternate screen: %v", how, err, out.has("\x1b[?1049l"))
		}
		cancel()
		_ = keys.Close()
	}
}

func eventually(t *testing.T, holds func() bool) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); !holds(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("timed out")
		}
	}
}
