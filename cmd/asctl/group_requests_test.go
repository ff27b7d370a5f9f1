package main

import (
	"context"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func recentRequests(path string) *pb.QueryRequestsResponse {
	return &pb.QueryRequestsResponse{
		Requests: []*pb.RecentRequest{{
			Time: timestamppb.New(time.Unix(90, 0)), Node: "n1", Client: "192.0.2.7", Method: "GET", Host: "shop.test", Path: path,
			Status: 500, Duration: durationpb.New(12 * time.Millisecond), Instance: "i-0123456789abcdef0", Version: 3,
		}},
		MissingNodes:          []*pb.QueryRequestsResponse_MissingNode{{Node: "n3", Reason: "it does not respond"}},
		AllSinceTime:          timestamppb.New(time.Unix(60, 0)),
		FailedOrSlowSinceTime: timestamppb.New(time.Unix(1, 0)),
		NextCursor:            path,
	}
}

func TestGroupRequestsShowsRowsAsTextAndSaysWhatIsMissing(t *testing.T) {
	f := newFake()
	var asked proto.Message
	f.answers["QueryRequests"] = func(request proto.Message) (proto.Message, error) {
		asked = request
		return recentRequests("/<b>\x1b[2J"), nil
	}
	r := onTerminal(t, f, "", map[string]string{"NO_COLOR": "1"},
		"group", "requests", "web", "--status", "5xx", "--slower", "1s", "--since", "10m", "--limit", "7")
	want := &pb.QueryRequestsRequest{
		Parent: "namespaces/default/groups/web", Status: "5xx", SlowerThan: durationpb.New(time.Second),
		SinceTime: timestamppb.New(now.Add(-10 * time.Minute)), Limit: 7,
	}
	if !proto.Equal(asked, want) {
		t.Errorf("asked for %v", asked)
	}
	const out = `TIME                      STATUS  DURATION  WAIT    INSTANCE             VERSION  CLIENT           METHOD  HOST       PATH         REASON
1970-01-01T00:01:30.000Z  500     12ms      0s      i-0123456789abcdef0  3        192.0.2.7        GET     shop.test  /<b>\x1b[2J  -
`
	const notes = `warning: the requests of node n3 are missing: it does not respond
the nodes have all requests since 1970-01-01T00:01:00Z, and those that got 5xx or took over 1s since 1970-01-01T00:00:01Z
`
	if r.code != 0 || r.out.String() != out || r.err.String() != notes {
		t.Errorf("exit code %d:\n%s%s", r.code, r.out.String(), r.err.String())
	}
}

func TestGroupRequestsFollowsFromItsCursor(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	f := newFake()
	f.answers["QueryRequests"] = func(request proto.Message) (proto.Message, error) {
		cursor := request.(*pb.QueryRequestsRequest).Cursor
		if cursor == "/a/a" {
			cancel()
			return nil, ctx.Err()
		}
		return recentRequests(cursor + "/a"), nil
	}
	r := runIn(ctx, t, f, "", nil, "group", "requests", "web", "--follow")
	lines := strings.Split(strings.TrimSpace(r.out.String()), "\n")
	if len(lines) != 3 || strings.Index(lines[0], "HOST") != strings.Index(lines[2], "shop.test  /a/a") {
		t.Errorf("want titles and two rows below them:\n%s", r.out.String())
	}
	if strings.Count(r.err.String(), "node n3") != 1 {
		t.Errorf("want one warning:\n%s", r.err.String())
	}
}
