package rpc_test

import (
	"context"
	"fmt"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
	"github.com/asctl/as/test/tier"
)

// eventPages returns the indexes on each page of a query.
func eventPages(ctx context.Context, t *testing.T, n *rpctest.Node, req *pb.QueryEventsRequest) string {
	t.Helper()
	var pages [][]int64
	for {
		page := rpctest.OK[*pb.QueryEventsResponse](t)(pb.NewEventServiceClient(n.Server.Channel()).QueryEvents(ctx, req))
		var indexes []int64
		for _, e := range page.GetEvents() {
			indexes = append(indexes, e.GetIndex())
		}
		pages = append(pages, indexes)
		req.BeforeIndex = page.GetNextBeforeIndex()
		if req.GetBeforeIndex() == 0 {
			return fmt.Sprint(pages)
		}
	}
}

func TestEventsAreQueriedBackwardsByTheirExactGroup(t *testing.T) {
	c := rpctest.Start(t, 1, withAuth)
	for range 3 {
		c.Emit("default", "web", 1)       // 1 5 9
		c.Emit("default", "web-admin", 1) // 2 6 10
		c.Emit("staging", "web", 1)       // 3 7 11
		c.Emit("", "", 1)                 // 4 8 12
	}
	updated, paused := pb.Event_GROUP_UPDATED, pb.Event_GROUP_PAUSED
	for _, test := range []struct {
		grant string
		req   *pb.QueryEventsRequest
		want  string
	}{
		{"viewer@*", &pb.QueryEventsRequest{Limit: 4}, "[[12 10 9 8] [6 5 4 2] [1]]"},
		{"viewer@*", &pb.QueryEventsRequest{Group: "web", Limit: 3}, "[[9 5 1]]"},
		{"viewer@*", &pb.QueryEventsRequest{Namespace: "staging", Group: "web", Limit: 2}, "[[11 7] [3]]"},
		{"viewer@*", &pb.QueryEventsRequest{Namespace: "-", Group: "web", BeforeIndex: 9}, "[[7 5 3 1]]"},
		{"viewer@*", &pb.QueryEventsRequest{Group: "web", BeforeIndex: 1 << 62}, "[[9 5 1]]"},
		{"viewer@*", &pb.QueryEventsRequest{Group: "we"}, "[[]]"},
		{"viewer@*", &pb.QueryEventsRequest{Group: "web", Types: []pb.Event_Type{paused}}, "[[]]"},
		{"viewer@*", &pb.QueryEventsRequest{Group: "web", Types: []pb.Event_Type{paused, updated}}, "[[9 5 1]]"},
		{"viewer@staging", &pb.QueryEventsRequest{Namespace: "-"}, "[[11 7 3]]"},
		{"viewer@staging", &pb.QueryEventsRequest{Namespace: "-", Group: "web"}, "[[11 7 3]]"},
		{"viewer@default/web-admin", &pb.QueryEventsRequest{Namespace: "-"}, "[[10 6 2]]"},
		{"viewer@default/web-admin", &pb.QueryEventsRequest{Namespace: "-", Group: "web-admin"}, "[[10 6 2]]"},
	} {
		asked := test.req.String()
		if got := eventPages(as(test.grant), t, c.Nodes[0], test.req); got != test.want {
			t.Errorf("%s asks for %s: %s, want %s", test.grant, asked, got, test.want)
		}
	}
	events := pb.NewEventServiceClient(c.Nodes[0].Server.Channel())
	for _, req := range []*pb.QueryEventsRequest{{Limit: 501}, {Limit: -1}, {BeforeIndex: -1}, {Group: "a/b"}, {Types: []pb.Event_Type{999}}} {
		if _, err := events.QueryEvents(as("viewer@*"), req); status.Code(err) != codes.InvalidArgument {
			t.Errorf("%v: %v", req, err)
		}
	}
}

func TestAQuietGroupHasItsEventsAfterOthersHaveFilledTheLog(t *testing.T) {
	tier.Long(t)
	c := rpctest.Start(t, 1)
	rpctest.SetUp(t, c.Nodes[0])
	created := func() *pb.QueryEventsResponse {
		req := &pb.QueryEventsRequest{Group: "web", Types: []pb.Event_Type{pb.Event_GROUP_CREATED}}
		return rpctest.OK[*pb.QueryEventsResponse](t)(c.Nodes[0].Clients().QueryEvents(t.Context(), req))
	}
	if got := created(); len(got.GetEvents()) != 1 || got.GetCompleteSince() != nil {
		t.Errorf("at first: %v", got)
	}
	for range 10 {
		c.Emit(autoscaling.DefaultNamespace, "busy", fsm.MaxEvents/10)
	}
	if got := created(); len(got.GetEvents()) != 1 || got.GetCompleteSince() == nil {
		t.Errorf("with a full log: %v", got)
	}
}
