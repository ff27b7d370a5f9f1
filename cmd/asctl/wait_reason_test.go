package main

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/timestamppb"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestWaitTellsTheLastErrorOfACheckOnce(t *testing.T) {
	running := scaleOut(pb.Activity_IN_PROGRESS, 50, 0)
	f := newFake(running, &pb.Instance{
		Name: webGroup + "/instances/i-1", Activity: running.Name, State: pb.Instance_PENDING_PROCEED, Step: "CHECK",
		StatusReason: "GET /up answered 404 Not Found", UpdateTime: &timestamppb.Timestamp{Seconds: 1},
	}).answer("SetDesiredCapacity", running, nil)
	r := run(t, f, "", "group", "set-desired", "web", "5", "--wait", "--timeout", "2s")
	const want = "instance i-1 is waiting for its health check: GET /up answered 404 Not Found\n"
	if strings.Count(r.err.String(), want) != 1 {
		t.Errorf("exit code %d, stderr:\n%s", r.code, r.err.String())
	}
}
