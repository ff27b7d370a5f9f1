package rpc_test

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"net"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/rpctest"
	"github.com/asctl/as/internal/sys/intake"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// counted connects to a node over a listener that counts the bytes of unfinished requests.
func counted(t *testing.T, n *rpctest.Node) (*grpc.ClientConn, *intake.Budget) {
	t.Helper()
	bare, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	budget := intake.NewBudget(32<<20, func() { t.Error("a connection was closed") })
	go func() { _ = n.Server.GRPC().Serve(intake.Listen(bare, intake.Limits{}, budget, nil)) }()
	// A window that grows would take a whole response that the caller has not read.
	conn, err := grpc.NewClient("passthrough:///"+bare.Addr().String(), grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithStaticStreamWindowSize(64<<10))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn, budget
}

func TestStreamsAreChargedUntilTheyEnd(t *testing.T) {
	c := rpctest.Start(t, 1)
	rpctest.SetUp(t, c.Nodes[0])
	conn, budget := counted(t, c.Nodes[0])
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	const streams = 20
	for range streams {
		s, err := grpc_health_v1.NewHealthClient(conn).Watch(ctx, &grpc_health_v1.HealthCheckRequest{})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := s.Recv(); err != nil {
			t.Fatal(err)
		}
	}
	if held, want := budget.Held(), int64(streams-1)*rpc.StreamCost; held < want {
		t.Errorf("%d watches are charged %d bytes, want %d", streams, held, want)
	}
	for range streams {
		s, err := pb.NewMetricServiceClient(conn).PutMetricsStream(ctx)
		if err != nil {
			t.Fatal(err)
		}
		if err := s.Send(&pb.PutMetricsStreamRequest{Parent: rpctest.Web, Samples: []*pb.Sample{{Metric: "m"}}}); err != nil {
			t.Fatal(err)
		}
	}
	rpctest.WaitFor(t, func() bool { return len(c.Nodes[0].Samples.Taken()) == streams })
	if held, want := budget.Held(), int64(2*streams-1)*rpc.StreamCost; held < want {
		t.Errorf("%d streams are charged %d bytes, want %d", 2*streams, held, want)
	}
	cancel()
	rpctest.WaitFor(t, func() bool { return budget.Held() < rpc.StreamCost })
}

// callWithLargeHeaders makes 200 calls whose headers take 300 KB in all.
func callWithLargeHeaders(t *testing.T, conn *grpc.ClientConn) {
	t.Helper()
	for range 200 {
		b := make([]byte, 1000)
		_, _ = rand.Read(b) // never fails
		ctx := metadata.AppendToOutgoingContext(context.Background(), "baggage", hex.EncodeToString(b))
		if _, err := pb.NewGroupServiceClient(conn).GetGroup(ctx, &pb.GetGroupRequest{Name: rpctest.Web}); err != nil {
			t.Fatal(err)
		}
	}
}

func TestChargesAreSettledBesideAnOpenStream(t *testing.T) {
	c := rpctest.Start(t, 1)
	rpctest.SetUp(t, c.Nodes[0])
	conn, budget := counted(t, c.Nodes[0])
	stream, err := pb.NewMetricServiceClient(conn).PutMetricsStream(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	send := func(n int) {
		t.Helper()
		if err := stream.Send(&pb.PutMetricsStreamRequest{Parent: rpctest.Web, Samples: []*pb.Sample{{Metric: "m"}}}); err != nil {
			t.Fatal(err)
		}
		rpctest.WaitFor(t, func() bool { return len(c.Nodes[0].Samples.Taken()) == n })
	}
	send(1)
	callWithLargeHeaders(t, conn)
	// Each sweep settles what arrived before the one that came before it. The node sweeps by itself, too.
	sent := 1
	rpctest.WaitFor(t, func() bool {
		c.Nodes[0].Server.SweepCalls(time.Now())
		sent++
		send(sent)
		return budget.Held() <= 4<<10
	})
}

func TestFinishedCallsAreNotCharged(t *testing.T) {
	c := rpctest.Start(t, 1)
	rpctest.SetUp(t, c.Nodes[0])
	conn, budget := counted(t, c.Nodes[0])
	callWithLargeHeaders(t, conn)
	if held := budget.Held(); held > 4<<10 {
		t.Errorf("%d bytes are held for calls with large headers", held)
	}
	for range 50 {
		err := conn.Invoke(context.Background(), "/none/None", &pb.GetGroupRequest{Name: string(make([]byte, 60_000))}, &pb.Group{})
		rpctest.WantError(t, err, codes.Unimplemented, autoscaling.InvalidArgument)
	}
	if held := budget.Held(); held > 256<<10 {
		t.Errorf("%d bytes are held for calls of an unknown method", held)
	}
}
