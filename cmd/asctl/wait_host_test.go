package main

import (
	"strings"
	"testing"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestDrainWaitsUntilTheHostIsEmpty(t *testing.T) {
	_, drained := twoHosts()
	f := newFake().answer("DrainHost", drained, nil)
	left := drained.Allocated.Instances
	f.answers["GetHost"] = func(proto.Message) (proto.Message, error) {
		left--
		h := proto.CloneOf(drained)
		h.Allocated.Instances, h.Drain.Blockers = left, nil
		return h, nil
	}
	r := run(t, f, "", "host", "drain", "sim/h2", "--wait")
	if r.code != 0 || r.out.String() != "host/sim/h2 drained\n" {
		t.Errorf("exit %d: %s", r.code, r.out.String())
	}
	for _, line := range []string{"2 instances left\n  Instance web/i-00000000000000001 stays: it is protected.\n", "1 instances left\n"} {
		if !strings.Contains(r.err.String(), line) {
			t.Errorf("%q is missing in %q", line, r.err.String())
		}
	}
}

func TestRemoveWaitsUntilTheRecordIsGone(t *testing.T) {
	empty := &pb.Host{Name: "hosts/sim/h2", Drain: &pb.Host_Drain{Remove: true}}
	gone, err := status.New(codes.NotFound, "no host").WithDetails(&errdetails.ErrorInfo{Reason: "NOT_FOUND"})
	if err != nil {
		t.Fatal(err)
	}
	f := newFake().answer("DeleteHost", empty, nil).answer("GetHost", nil, gone.Err())
	if r := run(t, f, "", "host", "remove", "sim/h2", "--wait"); r.code != 0 || r.out.String() != "host/sim/h2 removed\n" {
		t.Errorf("exit %d: %s%s", r.code, r.out.String(), r.err.String())
	}
	f.answer("GetHost", &pb.Host{Name: empty.Name}, nil)
	if r := run(t, f, "", "host", "remove", "sim/h2", "--wait"); r.code == 0 || !strings.Contains(r.err.String(), "cancelled") {
		t.Errorf("after an uncordon: exit %d: %s", r.code, r.err.String())
	}
}

func TestDrainGoesOnWhenTheWaitEnds(t *testing.T) {
	_, drained := twoHosts()
	f := newFake(drained).answer("DrainHost", drained, nil)
	r := run(t, f, "", "host", "drain", "sim/h2", "--wait", "--timeout", "300ms")
	if r.code != 124 || !strings.Contains(r.err.String(), "its drain goes on") {
		t.Errorf("exit %d: %s", r.code, r.err.String())
	}
}

func TestDrainWaitEndsWhenTheDrainIsBlocked(t *testing.T) {
	_, drained := twoHosts()
	blocked := proto.CloneOf(drained)
	blocked.Conditions = []*pb.Condition{{Type: "DRAIN_BLOCKED", Status: pb.Condition_TRUE}}
	f := newFake(blocked).answer("DrainHost", drained, nil)
	r := run(t, f, "", "host", "drain", "sim/h2", "--deadline", "2026-01-31T20:00:00Z", "--wait")
	if r.code != 124 || r.out.Len() > 0 || !strings.Contains(r.err.String(), "the drain of host sim/h2 is blocked") {
		t.Errorf("exit %d: %s%s", r.code, r.out.String(), r.err.String())
	}
}

func TestDrainForARebootEndsAndNamesWhatStays(t *testing.T) {
	_, drained := twoHosts()
	drained.Drain.ForReboot = true
	ready := proto.CloneOf(drained)
	ready.Drain = &pb.Host_Drain{ForReboot: true, ReadyForReboot: true, Staying: []string{"Group db will be down."}}
	f := newFake(ready).answer("DrainHost", drained, nil)
	r := run(t, f, "", "host", "drain", "sim/h2", "--for-reboot", "--wait")
	namesIt := strings.HasSuffix(r.err.String(), "Group db will be down.\n")
	if r.code != 0 || r.out.String() != "host/sim/h2 is ready for its reboot\n" || !namesIt {
		t.Errorf("exit %d: %s%s", r.code, r.out.String(), r.err.String())
	}
}
