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
