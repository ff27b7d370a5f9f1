package resource

import (
	"context"
	"fmt"

	"google.golang.org/grpc"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// NeedLevel refuses a setting below the state level from which every node knows it. An older node would drop it silently.
func NeedLevel(ctx context.Context, conn grpc.ClientConnInterface, level int32, setting string) error {
	status, err := pb.NewClusterServiceClient(conn).GetClusterStatus(ctx, &pb.GetClusterStatusRequest{})
	if err != nil {
		return err
	}
	if status.StateLevel < level {
		return fmt.Errorf("%s needs state level %d: upgrade all nodes, then run `asctl cluster finalize-upgrade`", setting, level)
	}
	return nil
}
