package cluster

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster/peer"
)

// Conditions after a recovery that has left nodes behind.
const (
	// ConditionReplaced is the cluster's: a later incarnation of it manages the machines.
	ConditionReplaced autoscaling.ConditionType = "CLUSTER_REPLACED"
	// ConditionReplacedNodes is a node's: it meets nodes of a cluster that its own has replaced.
	ConditionReplacedNodes autoscaling.ConditionType = "REPLACED_NODES_RUNNING"
)

// replacedNodeTimeout is how long a node of a replaced cluster counts as running. It dials every second.
const replacedNodeTimeout = 10 * time.Second

// succession is what this node has seen of later and earlier incarnations of its cluster.
type succession struct {
	mu       sync.Mutex
	later    autoscaling.UID      // as identity.Later, but it counts even if the disk fails
	stopWork context.CancelFunc   // ends the leader's work; may be nil
	earlier  map[string]time.Time // by node: its last handshake
}

// replacedBy returns the incarnation that has replaced that of this node's state, or "". A restore in this cluster is not
// one: a deposed leader may meet its incarnation, but only until it has applied the restore.
func (n *Node) replacedBy() autoscaling.UID {
	n.succession.mu.Lock()
	later := n.succession.later
	n.succession.mu.Unlock()
	if id := n.self.get(); id != nil && id.Later.Replaces(later) {
		later = id.Later
	}
	if later == "" || !n.isBefore(later) {
		return ""
	}
	return later
}

func (n *Node) isBefore(later autoscaling.UID) bool {
	var own autoscaling.UID
	if c := n.machine.View().Cluster(); c != nil {
		own = c.Incarnation
	}
	return later.Replaces(own)
}

// MeetIncarnation tells the node of an incarnation of its cluster. If that is later than its own, the leader's work is
// cancelled before the call returns, and the node neither does it again nor accepts changes, also after a restart.
func (n *Node) MeetIncarnation(later autoscaling.UID) {
	if !n.isBefore(later) || !later.Replaces(n.replacedBy()) {
		return
	}
	s := &n.succession
	s.mu.Lock()
	if later.Replaces(s.later) {
		s.later = later
	}
	if s.stopWork != nil {
		s.stopWork()
	}
	s.mu.Unlock()
	n.log.Error("this node stops acting", "node", n.cfg.NodeID, "reason", replacedText(later))
	n.storeLater(later)
}

func (n *Node) storeLater(later autoscaling.UID) {
	if err := n.self.change(func(id *identity) error { id.Later = later; return nil }); err != nil {
		n.log.Warn("could not store the cluster's latest incarnation", "error", err)
	}
}

// followSuccession takes over what the other nodes of this lineage have met, so that the next leader knows it. It forgets
// an incarnation that has become this node's own.
func (n *Node) followSuccession() {
	own := n.self.get()
	if own == nil || !own.Phase.HasData() {
		return
	}
	if own.Later != "" && n.replacedBy() == "" {
		n.storeLater("")
	}
	for _, p := range n.peers.Peers() {
		if p.Up && p.State.ReplacedBy != "" && p.State.Identity.Lineage == own.Lineage {
			n.MeetIncarnation(p.State.ReplacedBy)
		}
	}
}

// meetLineage compares lineages with a node that has proved its identity. The lineage of a recovered cluster is its first
// incarnation. A former node cannot stop this cluster, but is reported if a recovery has left it behind.
func (n *Node) meetLineage(other peer.Identity, isFormer bool) {
	own := n.identity()
	ours, theirs := autoscaling.UID(own.Lineage), autoscaling.UID(other.Lineage)
	switch {
	case own.Fresh() || own.Cluster != other.Cluster:
	case theirs.Replaces(ours) && !isFormer:
		n.MeetIncarnation(theirs)
	case ours.Replaces(theirs):
		s := &n.succession
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.earlier == nil {
			s.earlier = map[string]time.Time{}
		}
		s.earlier[other.Node] = time.Now()
	}
}

// leadUnlessReplaced does the leader's work. In a replaced cluster it only waits for ctx: the node keeps leading, so that
// the state can still be read.
func (n *Node) leadUnlessReplaced(ctx context.Context, s *session) error {
	working, cancel := context.WithCancel(ctx)
	defer cancel()
	n.succession.mu.Lock()
	n.succession.stopWork = cancel
	n.succession.mu.Unlock()
	n.followSuccession()
	if n.replacedBy() == "" {
		if err := n.cfg.Lead(working, Leadership{Term: s.term}); n.replacedBy() == "" {
			return err
		}
	}
	n.log.Error("this node leads a replaced cluster and does nothing", "term", s.term)
	<-ctx.Done()
	return nil
}

// acceptingChanges is accepting for callers that change the state.
func (n *Node) acceptingChanges(ctx context.Context) (*session, error) {
	s, err := n.accepting(ctx)
	if later := n.replacedBy(); err == nil && later != "" {
		return nil, autoscaling.Errorf(autoscaling.WrongState, "%s", replacedText(later))
	}
	return s, err
}

func replacedText(later autoscaling.UID) string {
	return fmt.Sprintf("this cluster was replaced by a recovery or restore (incarnation %s) and changes nothing any more: "+
		"stop its nodes, empty their data directories, and join them to the new cluster; if there is none, "+
		"run asserver recover on one of them", later)
}

// replacedCondition returns the cluster's condition if it was replaced.
func (n *Node) replacedCondition() []autoscaling.Condition {
	later := n.replacedBy()
	if later == "" {
		return nil
	}
	return []autoscaling.Condition{condition(ConditionReplaced, "LATER_INCARNATION", time.Time{}, "%s", replacedText(later))}
}

// replacedNodes returns this node's condition while nodes of a replaced cluster run.
func (n *Node) replacedNodes() []autoscaling.Condition {
	s := &n.succession
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.earlier, func(_ string, met time.Time) bool { return time.Since(met) > n.paced(replacedNodeTimeout) })
	if len(s.earlier) == 0 {
		return nil
	}
	return []autoscaling.Condition{condition(ConditionReplacedNodes, "EARLIER_LINEAGE", time.Time{},
		"node %s meets nodes that run with the data of the replaced cluster: %s",
		n.cfg.NodeID, strings.Join(slices.Sorted(maps.Keys(s.earlier)), ", "))}
}
