package app

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/asctl/as/cmd/asctl/client"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// ReadCluster returns the cluster's status. With --wait, it reads until a node responds and there are no obstacles.
func (a *App) ReadCluster(ctx context.Context, obstacles func(*pb.ClusterStatus) []string) (*pb.ClusterStatus, error) {
	timeout, reported := cmp.Or(a.Flags.Timeout, waitPatience), "no node responds"
	waiting, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for { // ends with waiting
		m, err := a.Call(waiting, "GetClusterStatus", &pb.GetClusterStatusRequest{})
		status, _ := m.(*pb.ClusterStatus)
		why := ""
		if err == nil {
			why = strings.Join(obstacles(status), "; ")
		} else if ExitCode(err) == ExitUnavailable {
			why = err.Error()
		}
		if why == "" || !a.Flags.Wait {
			return status, err
		}
		if client.Sleep(waiting, PollInterval) != nil {
			late := Exit{ExitTimedOut, fmt.Errorf("the cluster is not ready after %s: %s", timeout, reported)}
			return nil, cmp.Or[error](ctx.Err(), late)
		}
		if why != reported {
			a.Note("waiting: %s", why)
			reported = why
		}
	}
}
