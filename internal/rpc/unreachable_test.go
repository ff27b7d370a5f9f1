package rpc_test

import (
	"context"
	"fmt"
	"net"
	"strings"
	"syscall"
	"testing"

	"google.golang.org/grpc"

	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestAFollowerSaysWhyItCannotReachTheLeader(t *testing.T) {
	dial := func(context.Context, string) (net.Conn, error) { return nil, syscall.EHOSTUNREACH }
	follower := rpctest.Start(t, 2, func(cfg *rpctest.Config) {
		cfg.DialOptions = append(cfg.DialOptions, grpc.WithContextDialer(dial))
	}).Nodes[1]
	_, err := follower.Clients().PauseGroup(t.Context(), &pb.PauseGroupRequest{Name: rpctest.Web})
	rpctest.WaitFor(t, func() bool { return strings.Contains(follower.Server.CallPath().Problem, "cannot be reached") })
	for _, got := range []string{fmt.Sprint(err), follower.Server.CallPath().Problem} {
		if !strings.Contains(got, " at n1: ") || !strings.Contains(got, "no route to host") {
			t.Errorf("address or cause is missing: %s", got)
		}
	}
}
