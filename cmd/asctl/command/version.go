package command

import (
	"context"
	"fmt"
	"runtime"
	"time"

	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/internal/sys/version"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// versionPatience is how long the nodes have to tell their versions, since the client's is known without them.
const versionPatience = 2 * time.Second

func versionVerb() verb {
	client := false
	return verb{
		name: "version", short: "Show the versions of asctl and of the nodes",
		examples: []string{"version", "version --client"},
		setup: func(c *call) {
			c.command.Flags().BoolVar(&client, "client", false, "show only the version of asctl")
		},
		check: formatIgnored,
		run: func(ctx context.Context, c *call) error {
			rows := [][]string{{"COMPONENT", "VERSION"}, {"asctl", clientVersion()}}
			if client {
				return output.WriteTable(c.Out, rows, c.Style())
			}
			if c.Flags.Timeout == 0 {
				c.Flags.Timeout = versionPatience
			}
			m, err := c.Call(ctx, "GetClusterStatus", &pb.GetClusterStatusRequest{})
			if err == nil {
				for _, n := range m.(*pb.ClusterStatus).Nodes {
					rows = append(rows, []string{"node " + n.Id, n.Version})
				}
			}
			if written := output.WriteTable(c.Out, rows, c.Style()); written != nil {
				return written
			}
			if err != nil {
				c.Note("the versions of the nodes are unknown: %v", err)
			}
			return nil
		},
	}
}

// clientVersion returns the version of this binary, with the Go version and the platform.
func clientVersion() string {
	return fmt.Sprintf("%s %s %s/%s", version.String(), runtime.Version(), runtime.GOOS, runtime.GOARCH)
}
