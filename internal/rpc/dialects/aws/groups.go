package aws

import (
	"context"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func groupOperations() table { return table{} }

// findGroup returns the group of a name. Clients match the words of the error.
func findGroup(ctx context.Context, c *call, name string) (*pb.Group, error) {
	g, err := dialects.Find[*pb.Group](ctx, c, c.Namespace(), name)
	if dialects.Is(err, autoscaling.NotFound) {
		return nil, dialects.Errorf(autoscaling.NotFound, "AutoScalingGroup name not found: there is no group %.255q", name)
	}
	return g, err
}
