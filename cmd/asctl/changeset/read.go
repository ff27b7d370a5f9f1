package changeset

import (
	"context"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// ListByID returns the resources of a kind in a namespace.
func ListByID[M proto.Message](ctx context.Context, conn grpc.ClientConnInterface, k *resource.Kind, namespace string,
) (map[string]M, error) {
	_, items, err := k.List(ctx, conn, resource.Query{Parent: namespace}, 0)
	byID := map[string]M{}
	for _, m := range items {
		byID[output.Last(resource.NameOf(m))] = m.(M)
	}
	return byID, err
}

// UnlessWithheld returns nil if the caller may not make the call, or the cluster's state does not permit it.
func UnlessWithheld(err error) error {
	if slices.Contains([]codes.Code{codes.PermissionDenied, codes.FailedPrecondition}, status.Code(err)) {
		return nil
	}
	return err
}

// ImageFields returns the part of a configuration that selects its image.
func ImageFields(c *pb.Configuration) *pb.Configuration {
	return &pb.Configuration{
		Provider: c.Provider, Image: c.Image, ImagePullSecret: c.ImagePullSecret, HostSelector: c.HostSelector,
		ProviderConfig: c.ProviderConfig,
	}
}

// IsGoneOrGoing reports whether a request has met a deletion, such as that of an orphan by an equal apply.
func IsGoneOrGoing(err error) bool {
	return status.Code(err) == codes.NotFound || client.Reason(err) == "GROUP_DELETING"
}
