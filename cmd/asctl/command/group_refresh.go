package command

import (
	"context"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func refreshVerbs(group argument) []verb {
	return []verb{
		{
			name: "refresh", short: "Replace the instances of a group by ones of the version that it names",
			long: "Canaries serve beside the old instances first. If new instances fail, the refresh is rolled back. A running\n" +
				"refresh is cancelled. With --wait, the exit code is 1 unless the refresh ends SUCCESSFUL.",
			examples: []string{"group refresh web --wait", "group refresh web --all"},
			method:   "RefreshGroup", args: []argument{group}, show: showRefresh("started", pb.Refresh_SUCCESSFUL),
			flags: []resource.Field{
				{Flag: "all", Path: "all", Usage: "also replace instances that are not outdated, and pull their image again"},
				{Flag: "fast", Path: "fast", Usage: "skip canaries and waits, as when the old version no longer starts"},
			},
		},
		{
			name: "continue-refresh", short: "End the present wait of a group's refresh",
			long:     "This approves the canaries or a checkpoint, or cuts a delay or the bake time short.",
			examples: []string{"group continue-refresh web"},
			method:   "ContinueRefresh", args: []argument{group}, show: showRefresh("continued", pb.Refresh_SUCCESSFUL),
		},
		{
			name: "cancel-refresh", short: "Cancel the refresh of a group",
			long:     "Canaries leave and all other instances stay. The group launches the old version until it names another one.",
			examples: []string{"group cancel-refresh web"},
			method:   "CancelRefresh", args: []argument{group}, show: showCancelled,
		},
		{
			name: "rollback", short: "Take the newest refresh of a group back, even if it has ended",
			long: "With --wait, the exit code is 1 unless the refresh ends ROLLED_BACK. To go back further, name the version:\n" +
				"asctl group update web --configuration web@3.",
			examples: []string{"group rollback web --wait"},
			method:   "RollbackGroup", args: []argument{group}, show: showRefresh("is rolling back", pb.Refresh_ROLLED_BACK),
		},
	}
}

// showRefresh shows a group whose refresh was changed. With --wait it first waits for the refresh to end in the state goal.
func showRefresh(done string, goal pb.Refresh_State) func(context.Context, *call, proto.Message) error {
	return func(ctx context.Context, c *call, m proto.Message) error {
		g, what := m.(*pb.Group), done
		if c.Flags.Wait && !c.Flags.DryRun {
			var err error
			if g, err = c.WaitForRefresh(ctx, g, goal); err != nil {
				return err
			}
			if _, err := c.WaitUntilServing(ctx, g, app.Goal{}); err != nil {
				return err
			}
		}
		f := g.Refresh
		if !resource.RefreshRuns(f) {
			what = "ended " + f.GetState().String()
		}
		if f.GetState() == pb.Refresh_ROLLED_BACK && f.GetSkipped() > 0 {
			c.Note("warning: the rollback has skipped %d of the instances, which keep their version", f.GetSkipped())
		}
		if c.Flags.FormatGiven {
			return c.Printer().One(g, resource.Groups.Columns)
		}
		c.Done(resource.Groups.Noun, g.Name, fmt.Sprintf("refresh %d (%s) %s", f.GetId(), resource.RefreshVersions(f), what))
		if resource.RefreshRuns(f) && !c.Flags.DryRun {
			c.Note("to follow it: %s", resource.CommandOn(g.Name, "group get", "--wait"))
		}
		return nil
	}
}

// goalOf returns the state that a running refresh is on its way to.
func goalOf(f *pb.Refresh) pb.Refresh_State {
	if f.State == pb.Refresh_ROLLING_BACK {
		return pb.Refresh_ROLLED_BACK
	}
	return pb.Refresh_SUCCESSFUL
}

func showCancelled(ctx context.Context, c *call, m proto.Message) error {
	if m.(*pb.Group).Refresh.GetCancelRequested() {
		return showRefresh("is cancelled when its preDeploy job has ended", pb.Refresh_CANCELLED)(ctx, c, m)
	}
	return c.ShowChanged(ctx, resource.Groups, m, "refresh cancelled")
}
