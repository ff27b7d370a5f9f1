package scheduler

import (
	"context"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers"
)

// keepVolumes precedes the removal of an exclusive group's machine. The provider may not know that it is one: the
// machine may be older than the group's setting, or than this release.
func keepVolumes(ctx context.Context, c providers.Compute, host string, id autoscaling.InstanceID, group string) error {
	keeper, ok := c.(providers.VolumeKeeper)
	if !ok {
		return nil
	}
	return keeper.KeepVolumes(ctx, host, string(id), group)
}

// removeOrphan removes a machine without an instance. group is the full name in its tag, if it has one. A group that the
// state does not have may have been exclusive.
func (o *observer) removeOrphan(ctx context.Context, host string, id autoscaling.InstanceID, group string) error {
	namespace, groupID, hasGroup := strings.Cut(strings.TrimPrefix(group, "namespaces/"), "/groups/")
	g := o.t.State.View().GroupByID(namespace, groupID)
	mayBeExclusive := g == nil || g.Exclusive
	if hasGroup && mayBeExclusive {
		if err := keepVolumes(ctx, o.compute, host, id, group); err != nil {
			return err
		}
	}
	return o.compute.Remove(ctx, o.t.fence, host, string(id))
}
