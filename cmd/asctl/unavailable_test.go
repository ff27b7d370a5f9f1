package main

import (
	"context"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/internal/sys/bubble"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// leaderless is a node that responds, but knows no leader.
func leaderless(reason string) *fake {
	var level int32 // as on a node that has yet to catch up
	if reason == "OUTCOME_UNKNOWN" {
		level = newLevel
	}
	f := newFake().answer("GetClusterStatus", &pb.ClusterStatus{
		StateLevel: level,
		Nodes:      []*pb.ClusterStatus_Node{{Id: "n1"}},
		Conditions: []*pb.Condition{{Type: "NO_LEADER", Status: pb.Condition_TRUE, Message: "node n1 reaches 1 of 3 nodes, and 2 are needed"}},
	}, nil)
	for _, method := range []string{"SetDesiredCapacity", "ListGroups"} {
		f.answer(method, nil, refused(codes.Unavailable, reason, "the cluster has no leader at the moment"))
	}
	return f
}

func TestWithoutALeaderTheStateOfEachNodeIsShownAndAnUnknownChangeCanBeRepeated(t *testing.T) {
	nodes := "  127.0.0.9:1: connection refused\n" +
		"  127.0.0.1:7400: node n1 reaches 1 of 3 nodes, and 2 are needed\n"
	for _, test := range []struct {
		name, reason, line, want string
	}{
		{"read", "NO_LEADER", "group list", "asctl: the cluster has no leader; nothing was read (NO_LEADER)\n" + nodes},
		{"change", "NO_LEADER", "group set-desired web 5", "asctl: the cluster has no leader; nothing was changed (NO_LEADER)\n" + nodes},
		{
			"change that may have been made", "OUTCOME_UNKNOWN", "group set-desired web 5 --request-id mine",
			"asctl: the cluster has no leader; whether the change was made is unknown (OUTCOME_UNKNOWN)\n" + nodes +
				"  repeat the command with --request-id mine: the change is made at most once\n",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			words := strings.Fields("--addr 127.0.0.9:1,127.0.0.1:7400 --timeout 800ms " + test.line)
			bubble.Test(t, func(t *testing.T) {
				if r := run(t, leaderless(test.reason), "", words...); r.code != 6 || r.err.String() != test.want {
					t.Errorf("exit code %d, stderr:\n%s\nwant:\n%s", r.code, r.err.String(), test.want)
				}
			})
		})
	}
	bubble.Test(t, func(t *testing.T) {
		r := run(t, leaderless("OUTCOME_UNKNOWN"), "", "--timeout", "300ms", "group", "set-desired", "web", "5")
		id := r.fake.seen[1].(*pb.SetDesiredCapacityRequest).RequestId
		if want := "  repeat the command with --request-id " + id + ": the change is made at most once\n"; !strings.HasSuffix(r.err.String(), want) {
			t.Errorf("stderr:\n%s\nwant at the end %s", r.err.String(), want)
		}
	})
}

func TestAnInterruptedChangeSaysHowToRepeatIt(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		ctx, interrupt := context.WithCancel(t.Context())
		f := newFake()
		f.answers["PauseGroup"] = func(proto.Message) (proto.Message, error) {
			interrupt()
			time.Sleep(time.Second) // the response comes too late
			return webTier()[1], nil
		}
		r := runIn(ctx, t, f, "", nil, "group", "pause", "web", "--request-id", "mine")
		want := "asctl: interrupted; whether the change was made is unknown (OUTCOME_UNKNOWN)\n" +
			"  repeat the command with --request-id mine: the change is made at most once\n"
		if r.code != app.ExitInterrupted || r.err.String() != want {
			t.Errorf("exit code %d, stderr:\n%s\nwant:\n%s", r.code, r.err.String(), want)
		}
		time.Sleep(time.Second) // until the server has ended
	})
}

func TestTheConfirmationOfARestoreMayTakeMinutesAndIsSentOnce(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		f := newFake()
		f.answers["ConfirmRestore"] = func(proto.Message) (proto.Message, error) {
			f.mu.Unlock() // for further requests
			defer f.mu.Lock()
			time.Sleep(3 * time.Minute)
			return threeNodes(), nil
		}
		r := runIn(t.Context(), t, f, "", nil, "--addr", "127.0.0.1:7400,127.0.0.1:7401", "cluster", "confirm-restore", "--adopt")
		if r.code != 0 || len(f.seen) != 1 {
			t.Errorf("exit code %d after %d requests, stderr %q", r.code, len(f.seen), r.err.String())
		}
	})
}

func TestTheStateOfAClusterWithoutALeaderIsAnError(t *testing.T) {
	r := run(t, leaderless(""), "", "cluster", "status")
	for _, want := range []string{"Leader   none\n", "\nNO_LEADER: node n1 reaches 1 of 3 nodes, and 2 are needed\n"} {
		if r.code != 6 || !strings.Contains(r.out.String(), want) {
			t.Errorf("exit code %d, output without %q:\n%s", r.code, want, r.out.String())
		}
	}
}

func TestDoctorWithoutALeaderReadsTheFindingsOfOneNode(t *testing.T) {
	f := leaderless("NO_LEADER")
	f.answers["ListFindings"] = func(m proto.Message) (proto.Message, error) {
		if m.(*pb.ListFindingsRequest).Consistency != pb.Consistency_STALE {
			return nil, refused(codes.Unavailable, "NO_LEADER", "the cluster has no leader at the moment")
		}
		return &pb.ListFindingsResponse{Findings: []*pb.Finding{{Severity: pb.Finding_ERROR, Kind: "NO_LEADER", Problem: "It has no leader."}}}, nil
	}
	bubble.Test(t, func(t *testing.T) {
		if r := run(t, f, "", "doctor"); r.code != 1 || !strings.Contains(r.out.String(), "what: It has no leader.") {
			t.Errorf("exit code %d, stdout:\n%s\nstderr:\n%s", r.code, r.out.String(), r.err.String())
		}
	})
}
