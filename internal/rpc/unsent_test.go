package rpc_test

import (
	"context"
	"fmt"
	"net"
	"runtime"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// largeConfiguration returns a configuration of almost 3 MB.
func largeConfiguration() *pb.Configuration {
	c := rpctest.SimConfiguration()
	c.Env = map[string]string{}
	for i := range 90 {
		c.Env[fmt.Sprintf("V%d", i)] = strings.Repeat("x", 32_000)
	}
	return c
}

// unreading returns a connection that takes 64 KiB of each response until its caller reads it.
func unreading(t *testing.T, n *rpctest.Node) *grpc.ClientConn {
	t.Helper()
	conn, err := grpc.NewClient("passthrough:///"+n.ID, grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return n.Dial(ctx) }),
		grpc.WithStaticStreamWindowSize(64<<10), grpc.WithStaticConnWindowSize(1<<20))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

func TestUnreadAnswersAreBounded(t *testing.T) {
	c := rpctest.Start(t, 2)
	ctx := context.Background()
	create := &pb.CreateConfigurationRequest{Parent: rpctest.Namespace, ConfigurationId: "large", Configuration: largeConfiguration()}
	rpctest.OK[*pb.Configuration](t)(c.Nodes[0].Clients().CreateConfiguration(ctx, create))
	get := &pb.GetConfigurationRequest{Name: rpctest.Namespace + "/configurations/large"}
	for _, n := range c.Nodes { // the leader, and one that forwards
		conn := unreading(t, n)
		var unread []grpc.ClientStream
		for range 20 {
			s, err := conn.NewStream(ctx, &grpc.StreamDesc{}, pb.ConfigurationService_GetConfiguration_FullMethodName)
			if err != nil {
				t.Fatal(err)
			}
			if err := s.SendMsg(get); err != nil {
				t.Fatal(err)
			}
			unread = append(unread, s)
		}
		rpctest.WaitFor(t, func() bool { return n.Server.WaitingAnswers() > 0 })
		rpctest.WaitFor(t, func() bool { return n.Server.WaitingAnswers() == 0 })
		// Writes are carried out, and small responses still come.
		create.ConfigurationId = "large-" + n.ID
		create.RequestId = create.ConfigurationId
		_, err := pb.NewConfigurationServiceClient(conn).CreateConfiguration(ctx, create)
		rpctest.WantError(t, err, codes.Unavailable, autoscaling.OutcomeUnknown)
		rpctest.OK[*pb.ClusterStatus](t)(pb.NewClusterServiceClient(conn).GetClusterStatus(ctx, &pb.GetClusterStatusRequest{}))
		answered := 0
		for _, s := range unread {
			if err := s.RecvMsg(&pb.Configuration{}); err != nil {
				rpctest.WantError(t, err, codes.ResourceExhausted, autoscaling.LimitExceeded)
				continue
			}
			answered++
		}
		if want := rpc.MaxUnsent / (90 * 32_000); answered != want {
			t.Errorf("%s: %d responses were kept, want %d", n.ID, answered, want)
		}
		rpctest.OK[*pb.Configuration](t)(pb.NewConfigurationServiceClient(conn).CreateConfiguration(ctx, create))
	}
}

func TestAnswersAreChargedUntilTheyAreRead(t *testing.T) {
	c := rpctest.Start(t, 1)
	rpctest.SetUp(t, c.Nodes[0])
	rpctest.OK[*pb.Configuration](t)(c.Nodes[0].Clients().CreateConfiguration(context.Background(), &pb.CreateConfigurationRequest{
		Parent: rpctest.Namespace, ConfigurationId: "large", Configuration: largeConfiguration(),
	}))
	conn, budget := counted(t, c.Nodes[0])
	for _, cancelled := range []bool{false, true} {
		ctx, cancel := context.WithCancel(context.Background())
		s, err := conn.NewStream(ctx, &grpc.StreamDesc{}, pb.ConfigurationService_GetConfiguration_FullMethodName)
		if err != nil {
			t.Fatal(err)
		}
		if err := s.SendMsg(&pb.GetConfigurationRequest{Name: rpctest.Namespace + "/configurations/large"}); err != nil {
			t.Fatal(err)
		}
		rpctest.WaitFor(t, func() bool { return budget.Held() > 2<<20 })
		rpctest.OK[*pb.Group](t)(pb.NewGroupServiceClient(conn).GetGroup(context.Background(), &pb.GetGroupRequest{Name: rpctest.Web}))
		if held := budget.Held(); held < 2<<20 {
			t.Errorf("%d bytes are held for a response that was not read", held)
		}
		if cancelled {
			cancel()
		} else if err := s.RecvMsg(&pb.Configuration{}); err != nil {
			t.Fatal(err)
		}
		rpctest.WaitFor(t, func() bool {
			if cancelled { // grpc leaves a response to the collector if the cancellation overtakes it
				runtime.GC()
			}
			return budget.Held() < 300<<10
		})
		cancel()
	}
}
