package main

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/internal/sys/bubble"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// restartingCluster does not respond for a minute, has no leader for another, and an unhealthy node for a third.
func restartingCluster() *fake {
	f, start := newFake(), time.Now()
	f.answers["GetClusterStatus"] = func(proto.Message) (proto.Message, error) {
		node := &pb.ClusterStatus_Node{Id: "n2", Health: pb.ClusterStatus_Node_HEALTHY}
		switch time.Since(start) / time.Minute {
		case 0:
			return nil, refused(codes.Unavailable, "NO_LEADER", "the node is starting")
		case 1:
			return &pb.ClusterStatus{}, nil
		case 2:
			node.Health = pb.ClusterStatus_Node_UNHEALTHY
		}
		return &pb.ClusterStatus{Leader: "n1", StateLevel: client.StateLevel, Nodes: []*pb.ClusterStatus_Node{node}}, nil
	}
	return f
}

func TestUpgradeCheckWaitsThroughARestart(t *testing.T) {
	for _, c := range []struct {
		flags, once string
		code        int
	}{
		{"", "", 6},
		{"--wait", "waiting: node n2 is UNHEALTHY", 0},
		{"--wait -o json", `"leader"`, 0},
		{"--wait --timeout 90s", "after 1m30s: there is no leader", 124},
		{"--wait --timeout 20s", "after 20s: ", 124},
	} {
		bubble.Test(t, func(t *testing.T) {
			r := runIn(t.Context(), t, restartingCluster(), "", nil, strings.Fields("cluster upgrade-check "+c.flags)...)
			got := r.out.String() + r.err.String()
			said := c.once == "" || strings.Count(got, c.once) == 1
			if r.code != c.code || !said {
				t.Errorf("%q: exit code %d, want %d and %q:\n%s", c.flags, r.code, c.code, c.once, got)
			}
		})
	}
}

func TestUpgradeCheckDoesNotWaitAfterARefusal(t *testing.T) {
	f := newFake().answer("GetClusterStatus", nil, refused(codes.Unauthenticated, "UNAUTHENTICATED", "no token"))
	if r := run(t, f, "", "cluster", "upgrade-check", "--wait"); r.code != 5 {
		t.Errorf("exit code %d: %s", r.code, r.err.String())
	}
}
