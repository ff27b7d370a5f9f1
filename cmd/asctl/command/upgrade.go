package command

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/client"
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
			name: "finalize-upgrade", short: "Wait until an upgrade is complete",
			long: `The cluster migrates its state by itself when the last older node has stopped. This command waits for that.

Exit codes: 0 the state has the level of all voters, 4 some voters are upgraded and others are not, 124 timed out.`,
			examples: []string{"cluster finalize-upgrade"},
			method:   "FinalizeUpgrade", run: finalizeUpgrade,
		},
	}
}

// changesOlderNodes reports whether the command is one of those that save, repair and upgrade a cluster of any version.
func changesOlderNodes(c *cobra.Command) bool {
	for c.HasParent() && c.Parent().HasParent() {
		c = c.Parent()
	}
	return slices.Contains([]string{"cluster", "snapshot", "host"}, c.Name())
}

func finalizeUpgrade(ctx context.Context, c *call) error {
	status, err := c.ReadCluster(ctx, migrationObstacles)
	if err == nil && len(migrationObstacles(status)) > 0 {
		c.Flags.Wait = true
		status, err = c.ReadCluster(ctx, migrationObstacles)
	}
	if err != nil {
		return err
	}
	if client.OlderNodeLeads(status) && hasUpgradedVoter(status) { // that leader might raise the state to its own level, and succeed
		return app.Exit{Code: app.ExitConflict, Err: fmt.Errorf("the state is not migrated until these nodes are upgraded, too: %s",
			client.OlderNodes(status))}
	}
	m, err := c.Call(ctx, "FinalizeUpgrade", c.request)
	if err != nil {
		return err
	}
	defer noteTokens(ctx, c)
	status = m.(*pb.ClusterStatus)
	if client.OlderNodeLeads(status) {
		c.Note("warning: %v: %s", client.ErrOlderNodes, client.HowToUpgrade)
	}
	if c.Flags.FormatGiven {
		return showCluster(ctx, c, status)
	}
	_, err = fmt.Fprintln(c.Out, "the cluster has "+stateLevel(status))
	return err
}

// migrationObstacles returns why it is open whether the state will be migrated now.
func migrationObstacles(status *pb.ClusterStatus) []string {
	switch {
	case client.AwaitsMigration(status):
		return []string{client.WhyNotMigrated(status)}
	case status.Leader == "" && !client.IsMigrated(status) && hasUpgradedVoter(status):
		return []string{"there is no leader"}
	}
	return nil
}

func hasUpgradedVoter(status *pb.ClusterStatus) bool {
	return slices.ContainsFunc(status.Nodes, func(n *pb.ClusterStatus_Node) bool { return n.Voter && client.IsUpgraded(n) })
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
		if !client.IsMigrated(status) {
			fmt.Fprintln(c.Out, "still to upgrade: "+output.Escape(client.OlderNodes(status)))
			fmt.Fprintln(c.Out, client.WayBack())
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
	found := migrationObstacles(status)
	for _, n := range status.Nodes {
		switch {
		case n.Health == pb.ClusterStatus_Node_HEALTHY:
		case n.Version != "" && n.StateLevel < status.StateLevel:
			found = append(found, fmt.Sprintf("node %s is %s, and its version %s cannot read the state: upgrade it now, or remove it",
				n.Id, n.Health, n.Version))
		default:
			found = append(found, fmt.Sprintf("node %s is %s", n.Id, n.Health))
		}
	}
	if status.MayLose < 1 && countVotes(status) > 2 { // fewer can never lose one
		found = append(found, "the cluster may lose 0 nodes: nothing could be changed while a node restarts")
	}
	return found
}

// countVotes returns how many voters the cluster has, or may be about to have. The status warns of each node that waits
// for its vote, and of no demoted one.
func countVotes(status *pb.ClusterStatus) (n int) {
	if len(status.Warnings) > 0 {
		return len(status.Nodes)
	}
	for _, node := range status.Nodes {
		if node.Voter {
			n++
		}
	}
	return n
}
