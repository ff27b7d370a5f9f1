package command

import (
	"context"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// checkBusy has the leader ask the instances of a group, so that the list has fresh answers. It warns once of each way in
// which the check fails, and of checks that outlast the request.
func (c *call) checkBusy(ctx context.Context, list resource.Query) error {
	switch {
	case list.Parent == "":
		return app.Usagef("--check-busy needs a GROUP")
	case list.Consistency == pb.Consistency_STALE:
		return app.Usagef("--check-busy is not possible with --stale: only the leader has the answers")
	case c.Flags.Watch:
		return app.Usagef("--check-busy is not possible with --watch")
	}
	response, err := c.Call(ctx, "CheckBusy", &pb.CheckBusyRequest{Parent: list.Parent})
	if err != nil {
		return err
	}
	told := map[string]bool{}
	hasToldOfWait := false
	for _, i := range response.(*pb.CheckBusyResponse).Instances {
		if i.Busy == nil && !hasToldOfWait {
			hasToldOfWait = true
			c.Note("warning: the busy check of %s has not answered yet: it may take 30s, so repeat the command then", resource.ShortName(i.Name))
		}
		if failure := i.Busy.GetMessage(); failure != "" && !told[failure] {
			told[failure] = true
			c.Note("warning: the busy check of %s has failed: %s", resource.ShortName(i.Name), output.Line(failure))
		}
	}
	return nil
}
