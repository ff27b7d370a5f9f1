package command

import (
	"testing"

	"github.com/asctl/as/cmd/asctl/client"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestSmallClustersCanBeUpgraded(t *testing.T) {
	for size, want := range map[int]int{1: 0, 2: 0, 3: 1} { // obstacles while no node may be lost
		status := &pb.ClusterStatus{Leader: "n1", StateLevel: client.StateLevel}
		for range size {
			status.Nodes = append(status.Nodes, &pb.ClusterStatus_Node{Id: "n1", Voter: true, Health: pb.ClusterStatus_Node_HEALTHY})
		}
		if found := upgradeObstacles(status); len(found) != want {
			t.Errorf("%d voters: %v", size, found)
		}
	}
}

func TestNoNodeIsUpgradedWhileAnotherWaitsForItsVote(t *testing.T) {
	status := &pb.ClusterStatus{Leader: "n1", StateLevel: client.StateLevel}
	for _, votes := range []bool{true, true, false} {
		status.Nodes = append(status.Nodes, &pb.ClusterStatus_Node{Id: "n1", Voter: votes, Health: pb.ClusterStatus_Node_HEALTHY})
	}
	if found := upgradeObstacles(status); len(found) != 0 {
		t.Errorf("with a demoted node: %v", found)
	}
	status.Warnings = []string{`node "n3" does not vote until it has caught up`}
	if found := upgradeObstacles(status); len(found) != 1 {
		t.Errorf("with a node that has lost its data: %v", found)
	}
}
