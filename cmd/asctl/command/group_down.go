package command

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	downFilter   = `kind = "REQUESTS_FAILING" OR kind = "NO_HEALTHY_INSTANCE" OR kind = "NOTHING_IN_SERVICE"`
	maxDownNotes = 20
)

// noteGroupsDown tells a person which of the listed groups do not serve. Scripts get only the table.
func (c *call) noteGroupsDown(ctx context.Context, conn *client.Cluster, list resource.Query, groups []proto.Message) {
	if !c.ErrTerminal || c.AsDocument() || c.Flags.Format == output.Name || len(groups) == 0 {
		return
	}
	query := resource.Query{Parent: list.Parent, Consistency: list.Consistency, Filter: downFilter}
	_, findings, _ := resource.Findings.List(ctx, conn, query, maxDownNotes) // the list is of use without them
	for _, m := range findings {
		f := m.(*pb.Finding)
		if slices.ContainsFunc(groups, func(g proto.Message) bool { return resource.NameOf(g) == f.Group }) {
			c.Note("warning: %s: %s See: %s", output.Last(f.Group), f.Problem, resource.CommandOn(f.Group, "doctor"))
		}
	}
}
