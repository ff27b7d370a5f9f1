package v1

import (
	"context"

	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// warnOfNames names the groups whose instances are older than the service names of the group that was put.
func (a *api) warnOfNames(ctx context.Context, m *pb.Group, name control.GroupName) {
	view := a.node.View()
	g := view.GroupByID(name.Namespace, name.ID)
	if g == nil || len(m.GetServiceNames()) == 0 {
		return
	}
	warnings := explain.NameWarnings(view.Reader, g, a.operations.Platform.KeepsNames, rpc.CallOf(ctx).Sees)
	for _, warning := range warnings[:min(len(warnings), 20)] { // clients limit the size of headers
		rpc.Warn(ctx, warning)
	}
}
