package command

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func clusterVerbs() []verb {
	node := valueIn("NODE", resource.Field{Path: "node_id"})
	node.optional = true
	node.complete = completeNodes
	return append(append(memberVerbs(), upgradeVerbs()...), []verb{
		{
			name: "status", short: "Show the nodes, the leader and warnings, as one of the nodes knows them",
			long:     "Exit codes: 0 the cluster has a leader, 6 it has none.",
			examples: []string{"cluster status"},
			method:   "GetClusterStatus",
			show: func(ctx context.Context, c *call, m proto.Message) error {
				if err := showCluster(ctx, c, m); err != nil || m.(*pb.ClusterStatus).Leader != "" {
					return err
				}
				return app.Exit{Code: app.ExitUnavailable}
			},
		},
		{
			name: "transfer-leadership", short: "Make another node the leader",
			long:     "Without NODE, the node whose log is the most complete becomes the leader.",
			examples: []string{"cluster transfer-leadership n2"},
			method:   "TransferLeadership", args: []argument{node}, run: transferLeadership,
		},
		{
			name: "set-time", short: "Set the cluster's time to the nodes' wall clocks after these were wrong",
			long: `The cluster's time follows the wall clocks but never goes back by itself. If the wall clocks were ahead for a while,
the cluster's time stays ahead; "asctl doctor" and "asctl cluster status" report it. First correct the clocks, then run
this command once.

Schedules continue from the new time. Cooldowns, backoffs and deadlines end at the latest as if they had begun at the new time.
Recorded times do not change.

The command is refused while the wall clocks of a majority of the nodes differ by more than 1 s, unless --force is given.`,
			examples: []string{"cluster set-time"},
			method:   "SetTime",
			flags: []resource.Field{
				{Flag: "force", Path: "force", Usage: "use the median of the wall clocks although those of a majority differ"},
			},
			show: showTime,
		},
		confirmRestoreVerb(),
		testBackupsVerb(),
		clusterUpVerb(),
		clusterReplaceHostVerb(),
		clusterDownVerb(),
	}...)
}

const (
	// electionPatience is how long an election may take after a transfer. It usually takes milliseconds.
	electionPatience = 5 * time.Second
	electionInterval = 20 * time.Millisecond
)

// transferLeadership moves the leadership, and waits until the nodes know the new leader.
func transferLeadership(ctx context.Context, c *call) error {
	read := func(method string, request proto.Message) (*pb.ClusterStatus, error) {
		m, err := c.Call(ctx, method, request)
		if err != nil {
			return nil, err
		}
		return m.(*pb.ClusterStatus), nil
	}
	before, err := read("GetClusterStatus", &pb.GetClusterStatusRequest{})
	if err != nil {
		return err
	}
	start := c.Now()
	after, err := read("TransferLeadership", c.request)
	for deadline := time.Now().Add(electionPatience); err == nil && after.Leader == "" && time.Now().Before(deadline); {
		if err = client.Sleep(ctx, electionInterval); err == nil {
			after, err = read("GetClusterStatus", &pb.GetClusterStatusRequest{})
		}
	}
	if err != nil {
		return err
	}
	if client.AwaitsMigration(after) {
		c.Note("note: %s is upgraded, so it hands the leadership back while an older voter works", after.Leader)
	}
	if c.Flags.FormatGiven {
		return showCluster(ctx, c, after)
	}
	text := fmt.Sprintf("the leader was %s and is now %s, after %s",
		cmp.Or(before.Leader, "missing"), cmp.Or(after.Leader, "missing"), output.Took(c.Now().Sub(start)))
	if before.Leader != "" && after.Leader == before.Leader {
		text = "the leader is still " + after.Leader
	}
	if c.Flags.DryRun {
		text = "the leadership can be transferred from " + before.Leader
	}
	_, err = fmt.Fprintln(c.Out, text)
	return err
}

func nodeVerbs() []verb {
	return []verb{{
		name: "list", short: "List the nodes of the cluster", examples: []string{"node list"}, watches: true,
		run: func(ctx context.Context, c *call) error {
			if c.Flags.Watch {
				return c.Watch(ctx, "", nodes, func(ctx context.Context) ([]proto.Message, error) {
					list, err := readNodes(ctx, c)
					return resource.ItemsIn(list), err
				})
			}
			list, err := readNodes(ctx, c)
			if err != nil {
				return err
			}
			return c.Printer().List(list, resource.ItemsIn(list), nodes.Columns)
		},
	}}
}

// readNodes returns the cluster's status with nothing but its nodes.
func readNodes(ctx context.Context, c *call) (*pb.ClusterStatus, error) {
	m, err := c.Call(ctx, "GetClusterStatus", &pb.GetClusterStatusRequest{})
	if err != nil {
		return &pb.ClusterStatus{}, err
	}
	return &pb.ClusterStatus{Nodes: m.(*pb.ClusterStatus).Nodes}, nil
}

var nodes = &resource.Kind{Noun: "node", Columns: append([]output.Column{
	output.Col("NODE", func(n *pb.ClusterStatus_Node) string { return n.Id }),
	output.Col("ROLE", func(n *pb.ClusterStatus_Node) string { return n.Role.String() }),
	output.Col("VOTER", func(n *pb.ClusterStatus_Node) string { return resource.YesNo(n.Voter) }),
	output.Col("HEALTH", func(n *pb.ClusterStatus_Node) string { return n.Health.String() }),
	output.Col("GRPC", func(n *pb.ClusterStatus_Node) string { return n.GrpcAddress }),
	output.Col("LAG", func(n *pb.ClusterStatus_Node) string { return strconv.FormatInt(n.Lag, 10) }),
	output.ColAt("LAST-CONTACT", func(n *pb.ClusterStatus_Node, now time.Time) string { return output.Age(n.LastContact, now) }),
	output.Col("VERSION", func(n *pb.ClusterStatus_Node) string { return n.Version }),
}, output.InWide(
	output.Col("APPLIED", func(n *pb.ClusterStatus_Node) string { return strconv.FormatInt(n.AppliedIndex, 10) }),
	output.Col("HTTP", func(n *pb.ClusterStatus_Node) string { return n.HttpAddress }),
	output.Col("RAFT", func(n *pb.ClusterStatus_Node) string { return n.RaftAddress }),
)...)}

func showCluster(_ context.Context, c *call, m proto.Message) error {
	status := m.(*pb.ClusterStatus)
	rows := resource.ItemsIn(&pb.ClusterStatus{Nodes: status.Nodes})
	switch {
	case c.AsDocument():
		return c.Printer().One(status, nil)
	case c.Flags.Format == output.Name:
		return c.Printer().List(status, rows, nil)
	}
	fmt.Fprintf(c.Out, "Cluster  %s\nLeader   %s\nTerm     %d\nCommit   %d\nSafety   %s\nUpgrade  %s\n\n",
		cmp.Or(status.ClusterId, "-"), cmp.Or(status.Leader, "none"), status.Term, status.CommitIndex, mayLose(status), stateLevel(status))
	if err := c.Printer().List(status, rows, nodes.Columns); err != nil {
		return err
	}
	conditions := status.Conditions
	for _, n := range status.Nodes {
		conditions = append(conditions, n.Conditions...)
	}
	for _, condition := range conditions {
		fmt.Fprintf(c.Out, "\n%s: %s", condition.Type, output.Escape(condition.Message))
	}
	for _, warning := range status.Warnings {
		fmt.Fprintf(c.Out, "\nwarning: %s", output.Escape(warning))
	}
	if len(conditions)+len(status.Warnings) > 0 {
		fmt.Fprintln(c.Out)
	}
	return nil
}

// mayLose returns how many nodes the cluster can do without.
func mayLose(status *pb.ClusterStatus) string {
	switch {
	case status.Leader == "":
		return "nothing can be changed without a leader"
	case status.MayLose == 1:
		return "may lose 1 node"
	}
	return fmt.Sprintf("may lose %d nodes", status.MayLose)
}

func showTime(_ context.Context, c *call, m proto.Message) error {
	if c.AsDocument() {
		return c.Printer().One(m, nil)
	}
	set := m.(*pb.SetTimeResponse)
	before, now := set.GetBefore().AsTime().Format(time.RFC3339), set.GetTime().AsTime().Format(time.RFC3339)
	text := fmt.Sprintf("the cluster's time was set from %s to %s", before, now)
	switch {
	case !set.GetChanged():
		text = "the cluster's time is right: " + now
	case c.Flags.DryRun:
		text = fmt.Sprintf("the cluster's time would be set from %s to %s", before, now)
	}
	_, err := fmt.Fprintln(c.Out, text)
	return err
}

func completeNodes(ctx context.Context, c *call, _ []string, _ string) ([]string, bool) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	m, err := c.Call(ctx, "GetClusterStatus", &pb.GetClusterStatusRequest{})
	if err != nil {
		return nil, false
	}
	var ids []string
	for _, n := range m.(*pb.ClusterStatus).Nodes {
		ids = append(ids, n.Id)
	}
	return ids, false
}
