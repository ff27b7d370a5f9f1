package command

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func upgradeVerbs() []verb {
	return []verb{
		{
			name: "upgrade-check", short: "Say whether the next node may be upgraded",
			long: `Nodes are upgraded one at a time. Go on to the next one when this command permits it.
--wait waits for that, also while no node responds.

Exit codes: 0 go on, 4 wait, 124 --wait timed out.`,
			examples: []string{"cluster upgrade-check"},
			run:      checkUpgrade,
		},
		{
			name: "finalize-upgrade", short: "Let the cluster use what is new in the version that all nodes have",
			long: `Until then, nodes can go back to the earlier version. Afterwards nodes of earlier versions refuse to start. The command
is refused while some nodes are upgraded and others are not.`,
			examples: []string{"cluster finalize-upgrade"},
			method:   "FinalizeUpgrade",
			show: func(ctx context.Context, c *call, m proto.Message) error {
				defer noteTokens(ctx, c)
				if c.Flags.FormatGiven {
					return showCluster(ctx, c, m)
				}
				text := "the cluster has " + stateLevel(m.(*pb.ClusterStatus))
				if c.Flags.DryRun {
					text = "the upgrade can be finalized"
				}
				_, err := fmt.Fprintln(c.Out, text)
				return err
			},
		},
	}
}

// stateLevel returns the level of the state and those that the voters know.
func stateLevel(status *pb.ClusterStatus) string {
	var known []string
	for _, n := range status.Nodes {
		if n.Voter {
			known = append(known, strconv.Itoa(int(n.StateLevel)))
		}
	}
	return fmt.Sprintf("state level %d (voters: %s)", status.StateLevel, strings.Join(known, ", "))
}

// noteTokens warns of each group's token that can run commands on the nodes. The called node responds itself, since the
// leader is upgraded last. A failure does not change the command's result.
func noteTokens(ctx context.Context, c *call) {
	conn, err := c.Connect()
	if err != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	_, items, err := resource.Findings.List(ctx, conn, resource.Query{
		Parent: resource.NamespaceName("-"), Filter: `kind = "TOKEN_RUNS_COMMANDS"`, Consistency: pb.Consistency_STALE,
	}, 0)
	if err != nil {
		c.Note("warning: the tokens of groups could not be checked; see asctl doctor")
	}
	for _, m := range items {
		f := m.(*pb.Finding)
		c.Note("warning: %s %s", f.Problem, f.Next)
	}
}

func checkUpgrade(ctx context.Context, c *call) error {
	status, err := c.ReadCluster(ctx, upgradeObstacles)
	if err != nil {
		return err
	}
	defer noteTokens(ctx, c)
	obstacles := upgradeObstacles(status)
	switch {
	case c.AsDocument():
		if err := c.Printer().One(status, nil); err != nil {
			return err
		}
	case len(obstacles) > 0:
		fmt.Fprintln(c.Out, "wait before you upgrade the next node:")
		for _, o := range obstacles {
			fmt.Fprintln(c.Out, "- "+output.Escape(o))
		}
	default:
		fmt.Fprintf(c.Out, "the next node may be upgraded; %s, which leads, comes last\n", status.Leader)
		if upgraded(status) {
			fmt.Fprintln(c.Out, `all voters are upgraded: run "asctl cluster finalize-upgrade" once you will not go back`)
		}
	}
	if len(obstacles) > 0 {
		return app.Exit{Code: app.ExitConflict}
	}
	return nil
}

// upgradeObstacles returns why no node should be stopped now.
func upgradeObstacles(status *pb.ClusterStatus) []string {
	if status.Leader == "" {
		return []string{"there is no leader"}
	}
	var found []string
	for _, n := range status.Nodes {
		if n.Health != pb.ClusterStatus_Node_HEALTHY {
			found = append(found, fmt.Sprintf("node %s is %s", n.Id, n.Health))
		}
	}
	if status.MayLose < 1 && voters(status) > 2 { // fewer can never lose one
		found = append(found, "the cluster may lose 0 nodes: nothing could be changed while a node restarts")
	}
	return found
}

func voters(status *pb.ClusterStatus) (n int) {
	for _, node := range status.Nodes {
		if node.Voter {
			n++
		}
	}
	return n
}

// upgraded reports whether all voters know a higher level than that of the state.
func upgraded(status *pb.ClusterStatus) bool {
	for _, n := range status.Nodes {
		if n.Voter && n.StateLevel <= status.StateLevel {
			return false
		}
	}
	return true
}
