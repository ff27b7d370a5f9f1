package rpc_test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/test/bufconn"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/rpctest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/internal/sys/requestlog"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// receive gives the node a request to the group web that has ended at that second, which is also its path.
func receive(n *rpctest.Node, second int64, status int) {
	i := n.Instances()[0]
	n.Requests.Add(&requestlog.Request{
		Group: string(i.Group), Instance: string(i.ID), Time: time.Unix(second, 0), Path: fmt.Sprint("/", second), Status: status,
	})
}

func queryRequests(t *testing.T, n *rpctest.Node, req *pb.QueryRequestsRequest) *pb.QueryRequestsResponse {
	t.Helper()
	req.Parent = rpctest.Web
	return rpctest.OK[*pb.QueryRequestsResponse](t)(pb.NewRequestServiceClient(n.Conn).QueryRequests(t.Context(), req))
}

func wantRequests(t *testing.T, response *pb.QueryRequestsResponse, want ...string) {
	t.Helper()
	var got []string
	for _, r := range response.GetRequests() {
		got = append(got, r.GetNode()+r.GetPath())
	}
	for _, m := range response.GetMissingNodes() {
		got = append(got, m.GetNode()+": "+m.GetReason())
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestRequestsOfAllNodesAreMergedByTime(t *testing.T) {
	c := rpctest.Start(t, 3)
	rpctest.SetUp(t, c.Nodes[0])
	c.Lead(nil)
	for second := range int64(4) {
		receive(c.Nodes[second%3], 10+second, http.StatusOK)
	}
	wantRequests(t, queryRequests(t, c.Nodes[1], &pb.QueryRequestsRequest{}), "n1/10", "n2/11", "n3/12", "n1/13")

	newest := queryRequests(t, c.Nodes[1], &pb.QueryRequestsRequest{Limit: 1})
	wantRequests(t, newest, "n1/13")
	if newest.GetOmittedCount() != 3 {
		t.Errorf("%d are omitted, want 3", newest.GetOmittedCount())
	}

	receive(c.Nodes[2], 5, http.StatusOK) // its clock is behind
	next := queryRequests(t, c.Nodes[0], &pb.QueryRequestsRequest{Cursor: newest.GetNextCursor()})
	wantRequests(t, next, "n3/5")
	wantRequests(t, queryRequests(t, c.Nodes[2], &pb.QueryRequestsRequest{Cursor: next.GetNextCursor()}))
}

func TestOneErrorIsFoundWithItsInstanceOverREST(t *testing.T) {
	c := rpctest.Start(t, 2)
	rpctest.SetUp(t, c.Nodes[0])
	busy := c.Nodes[1]
	receive(busy, 10, http.StatusInternalServerError)
	receive(busy, 11, http.StatusOK)
	for range 100_000 {
		busy.Requests.Add(&requestlog.Request{Group: "other", Time: time.Unix(20, 0), Status: http.StatusOK})
	}
	busy.Requests.Add(&requestlog.Request{Group: "other", Time: time.Unix(21, 0), Status: http.StatusBadGateway})

	body := c.Nodes[0].REST(http.MethodGet, "/v1/"+rpctest.Web+"/requests:query?status=5xx", nil).Body.String()
	body = strings.Join(strings.Fields(body), "")
	for _, want := range []string{
		`"path":"/10"`, `"instance":"` + string(busy.Instances()[0].ID), `"version":1`,
		`"allSinceTime":"1970-01-01T00:00:20Z"`, `"failedOrSlowSinceTime":"1970-01-01T00:00:01Z"`,
	} {
		if !strings.Contains(body, want) || strings.Count(body, `"status"`) != 1 {
			t.Errorf("want one request, and %s in %s", want, body)
		}
	}
}

func TestNodesWhoseRequestsAreMissingAreNamed(t *testing.T) { bubble.Test(t, nameMissingNodes) }

func nameMissingNodes(t *testing.T) {
	older := bufconn.Listen(1 << 20)
	withoutMethod := grpc.NewServer()
	go func() { _ = withoutMethod.Serve(older) }() // until it is stopped
	defer withoutMethod.Stop()
	frozen := bufconn.Listen(1 << 20) // accepts nothing
	defer frozen.Close()
	var c *rpctest.Cluster
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		switch address {
		case "n2":
			return older.DialContext(ctx)
		case "n3":
			return frozen.DialContext(ctx)
		}
		return c.Nodes[3].Dial(ctx)
	}
	c = rpctest.Start(t, 4, func(cfg *rpctest.Config) {
		if cfg.V1.NodeID == "n1" {
			cfg.DialOptions = append(cfg.DialOptions, grpc.WithContextDialer(dial))
		}
	})
	rpctest.SetUp(t, c.Nodes[0])
	for n, node := range c.Nodes {
		receive(node, int64(10+n), http.StatusOK)
	}
	first := queryRequests(t, c.Nodes[0], &pb.QueryRequestsRequest{})
	wantRequests(t, first, "n1/10", "n4/13", "n2: it runs an older version", "n3: it does not respond")
	// This node reaches all.
	wantRequests(t, queryRequests(t, c.Nodes[3], &pb.QueryRequestsRequest{Cursor: first.GetNextCursor()}), "n2/11", "n3/12")
}

func TestAnElectionHidesNoRequestsOfFollowers(t *testing.T) {
	const latency = 400 * time.Millisecond
	slowly := func(
		ctx context.Context, desc *grpc.StreamDesc, conn *grpc.ClientConn, method string, open grpc.Streamer, options ...grpc.CallOption,
	) (grpc.ClientStream, error) {
		time.Sleep(latency)
		return open(ctx, desc, conn, method, options...)
	}
	bubble.Test(t, func(t *testing.T) {
		c := rpctest.Start(t, 3, func(cfg *rpctest.Config) {
			cfg.DialOptions = append(cfg.DialOptions, grpc.WithStreamInterceptor(slowly))
		})
		rpctest.SetUp(t, c.Nodes[0])
		for n, node := range c.Nodes {
			receive(node, int64(10+n), http.StatusOK)
		}
		for _, leader := range c.Nodes {
			c.Lead(leader)
			for range 5 * time.Second / latency {
				wantRequests(t, queryRequests(t, c.Nodes[0], &pb.QueryRequestsRequest{}), "n1/10", "n2/11", "n3/12")
			}
		}
	})
}

func TestRequestsNeedTheRightToReadTheirGroup(t *testing.T) {
	c := rpctest.Start(t, 2, func(cfg *rpctest.Config) { // the leader is open, so that it can be filled
		if cfg.V1.NodeID == "n2" {
			cfg.Auth = rpc.Auth{Enabled: true, Cluster: "main"}
		}
	})
	rpctest.SetUp(t, c.Nodes[0])
	receive(c.Nodes[0], 10, http.StatusOK)
	query := func(grant, group string) (*pb.QueryRequestsResponse, error) {
		client := pb.NewRequestServiceClient(c.Nodes[1].Server.Channel())
		return client.QueryRequests(as(grant), &pb.QueryRequestsRequest{Parent: group})
	}
	wantRequests(t, rpctest.OK[*pb.QueryRequestsResponse](t)(query("viewer@default/web", rpctest.Web)), "n1/10")
	for _, grant := range []string{"viewer@default/other", "admin@team"} {
		_, err := query(grant, rpctest.Web)
		rpctest.WantError(t, err, codes.PermissionDenied, autoscaling.PermissionDenied)
	}
	_, err := query("admin@team", "namespaces/team/groups/"+string(c.Nodes[0].Instances()[0].Group))
	rpctest.WantError(t, err, codes.NotFound, autoscaling.NotFound)
}

func TestAMalformedQueryOfRequestsIsRefused(t *testing.T) {
	n := rpctest.Start(t, 1).Nodes[0]
	rpctest.SetUp(t, n)
	for _, req := range []*pb.QueryRequestsRequest{{Status: "bad"}, {Cursor: "bad"}, {Limit: 1001}} {
		req.Parent = rpctest.Web
		_, err := pb.NewRequestServiceClient(n.Conn).QueryRequests(t.Context(), req)
		rpctest.WantError(t, err, codes.InvalidArgument, autoscaling.InvalidArgument)
	}
}
