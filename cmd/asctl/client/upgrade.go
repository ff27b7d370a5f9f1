package client

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// StateLevel is the version of the format of the cluster's state in this release. It is a copy of the server's constant, since
// importing that would link Raft into asctl. A test keeps the two equal.
const StateLevel = 9

// HowToUpgrade is the advice for a cluster that is older than asctl.
const HowToUpgrade = `upgrade all nodes with "asctl cluster up", or by hand as docs/operate/upgrade.md describes`

// IsMigrated reports whether the cluster's state has the level of this release, so that no older node can serve it.
func IsMigrated(s *pb.ClusterStatus) bool { return s.GetStateLevel() >= StateLevel }

// IsUpgraded reports whether the node knows the state level of this release.
func IsUpgraded(n *pb.ClusterStatus_Node) bool { return n.StateLevel >= StateLevel }

// isOlder reports whether the node is known to run an older release. Version is empty until the node has been heard from.
func isOlder(n *pb.ClusterStatus_Node) bool { return n.Version != "" && !IsUpgraded(n) }

// OlderNodeLeads reports whether the leader is older than asctl. One is until the last older voter stops.
func OlderNodeLeads(s *pb.ClusterStatus) bool {
	return slices.ContainsFunc(s.GetNodes(), func(n *pb.ClusterStatus_Node) bool { return n.Id == s.Leader && isOlder(n) })
}

// AwaitsMigration reports whether an upgraded node leads an older state. It will migrate that, or hand over to an older voter.
func AwaitsMigration(s *pb.ClusterStatus) bool {
	return s.GetLeader() != "" && !IsMigrated(s) && !OlderNodeLeads(s)
}

// WhyNotMigrated says what a cluster that awaits its migration is waiting for.
func WhyNotMigrated(s *pb.ClusterStatus) string {
	for _, n := range s.GetNodes() {
		for _, c := range n.GetConditions() {
			if c.GetType() == "STATE_NOT_SAVED" {
				return c.GetMessage()
			}
		}
	}
	return fmt.Sprintf("node %s has yet to migrate the state, or to hand over to an older node", s.GetLeader())
}

// OlderNodes names the nodes that are older than asctl, with their versions. It returns "" if there is none.
func OlderNodes(s *pb.ClusterStatus) string {
	var names []string
	for _, n := range s.GetNodes() {
		if !IsUpgraded(n) {
			names = append(names, fmt.Sprintf("%s (version %s)", n.Id, cmp.Or(n.Version, "unknown")))
		}
	}
	return strings.Join(names, ", ")
}

// WayBack returns the warning that says until when, and how, an upgrade to this release can be undone.
func WayBack() string {
	return fmt.Sprintf("the way back to the earlier version ends at the latest when the last older node stops; "+
		"after that it is the file before-level-%d.snapshot in the data directory of the node that migrates the state: "+
		"see docs/operate/upgrade.md", StateLevel)
}
