package cluster

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/cluster/peer"
)

// Conditions of a node, and of the cluster as a whole.
const (
	// ConditionDisk: it cannot write, and takes no part until it can.
	ConditionDisk autoscaling.ConditionType = "DISK_UNWRITABLE"
	// ConditionDiskLow and ConditionFilesLow: it may soon not be able to work.
	ConditionDiskLow  autoscaling.ConditionType = "DISK_LOW"
	ConditionFilesLow autoscaling.ConditionType = "DESCRIPTORS_LOW"
	// ConditionUnreachable: the node does not respond.
	ConditionUnreachable autoscaling.ConditionType = "NODE_UNREACHABLE"
	// ConditionLagging: it has not applied what was committed a while ago.
	ConditionLagging autoscaling.ConditionType = "NODE_LAGGING"
	// ConditionNoLeader is the cluster's: nothing can be written.
	ConditionNoLeader autoscaling.ConditionType = "NO_LEADER"
	// ConditionStatesDiffer is the cluster's if two nodes have different states
	// after the same log entry. It is a node's if a majority has a state other than
	// that node's.
	ConditionStatesDiffer autoscaling.ConditionType = "STATES_DIFFER"
	// ConditionStateNotSaved: the node cannot save an older state, and so does not migrate it.
	ConditionStateNotSaved autoscaling.ConditionType = "STATE_NOT_SAVED"
	// ConditionPool: the node does not serve a pool of its built-in balancer.
	ConditionPool autoscaling.ConditionType = "POOL_NOT_SERVED"
	// ConditionBackup: the node cannot write backups.
	ConditionBackup autoscaling.ConditionType = "BACKUP_FAILED"
	// ConditionLayers: the node cannot store the layers of pushed images.
	ConditionLayers autoscaling.ConditionType = "LAYERS_NOT_STORED"
	// ConditionAudit: the node cannot write its audit log.
	ConditionAudit autoscaling.ConditionType = "AUDIT_FAILED"
	// ConditionCertificate: a certificate of the node or of its pools expires soon, or has expired.
	ConditionCertificate autoscaling.ConditionType = "CERTIFICATE_EXPIRING"
	// ConditionClocksDiffer and ConditionProvidersDiffer are the cluster's.
	ConditionClocksDiffer    autoscaling.ConditionType = "CLOCKS_DIFFER"
	ConditionProvidersDiffer autoscaling.ConditionType = "PROVIDERS_DIFFER"
)

// conditions are the problems that a node finds with itself, with the time when
// each began.
type conditions struct {
	mu  sync.Mutex
	now []autoscaling.Condition
}

// set replaces the conditions. Those that held before keep their time.
func (c *conditions) set(now []autoscaling.Condition, at autoscaling.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range now {
		now[i].Time = at
		for _, old := range c.now {
			if old.Type == now[i].Type {
				now[i].Time = old.Time
			}
		}
	}
	c.now = now
}

func (c *conditions) all() []autoscaling.Condition {
	c.mu.Lock()
	defer c.mu.Unlock()
	return append([]autoscaling.Condition(nil), c.now...)
}

// ownConditions returns the problems that this node finds with itself. Its pongs
// carry them to the other nodes.
func (n *Node) ownConditions() []autoscaling.Condition {
	all := slices.Concat(n.conditions.all(), n.stuckConditions(), n.saveConditions())
	what, hanging := n.disk.hanging()
	reason, since := n.mute.why()
	switch {
	case n.odd.Load():
		all = append(all, condition(ConditionStatesDiffer, "WRONG", since, "%s", n.digests.difference()))
	case reason != "":
		all = append(all, condition(ConditionDisk, "MUTED", since, "node %s takes no part in the cluster: %s", n.cfg.NodeID, reason))
	case hanging >= n.paced(n.cfg.DiskTimeout): // the others cannot write either
		all = append(all, condition(ConditionDisk, "HANGING", time.Now().Add(-hanging),
			"node %s: the disk does not answer: %q has taken %s so far", n.cfg.NodeID, what, hanging.Round(time.Second)))
	}
	return all
}

// condition returns a condition. A zero time means that its beginning is not
// known.
func condition(kind autoscaling.ConditionType, reason string, since time.Time, format string, args ...any) autoscaling.Condition {
	c := autoscaling.Condition{Type: kind, Reason: reason, Message: note.Text(fmt.Sprintf(format, args...))}
	if !since.IsZero() {
		c.Time = autoscaling.TimeOf(since)
	}
	return c
}

// held returns the cluster's condition while its state is held.
func (n *Node) held() []autoscaling.Condition {
	hold := n.lastKnownView().Hold()
	if hold == nil {
		return nil
	}
	return []autoscaling.Condition{{Type: autoscaling.ConditionRestored, Reason: "HELD", Message: hold.Why, Time: hold.Time}}
}

// peerConditions returns the conditions that another node reported about itself,
// and those that this node observes about it.
func (n *Node) peerConditions(p peer.Peer, commit uint64) []autoscaling.Condition {
	if !p.Up {
		if !p.Known {
			return []autoscaling.Condition{condition(ConditionUnreachable, "NEVER_HEARD", time.Time{},
				"node %s has not been heard of since this node started%s", p.ID, peer.DescribeFailures(p))}
		}
		return []autoscaling.Condition{condition(ConditionUnreachable, "NO_ANSWER", p.LastContact,
			"node %s does not answer%s", p.ID, peer.DescribeFailures(p))}
	}
	all := append([]autoscaling.Condition(nil), p.State.Conditions...)
	if ok, how := n.peerFollows(p, commit); !ok {
		all = append(all, condition(ConditionLagging, "BEHIND", time.Time{}, "node %s does not keep up: %s", p.ID, how))
	}
	return all
}

// differing returns the cluster's condition while the states of nodes differ.
func (n *Node) differing() []autoscaling.Condition {
	text := n.digests.difference()
	if text == "" {
		return nil
	}
	return []autoscaling.Condition{condition(ConditionStatesDiffer, "DIGESTS", time.Time{}, "%s", text)}
}

// withoutLeader returns the cluster's condition while this node knows no leader.
func (n *Node) withoutLeader() []autoscaling.Condition {
	if _, known := n.Leader(); known {
		return nil
	}
	return []autoscaling.Condition{condition(ConditionNoLeader, "NO_LEADER", time.Time{},
		"node %s knows no leader: nothing can be changed; %s", n.cfg.NodeID, n.whyNoLeader())}
}

// whyNoLeader returns why this node takes no part, or else how many nodes it reaches.
func (n *Node) whyNoLeader() string {
	if place := n.place(); len(place) > 0 {
		return place[0]
	}
	up := 1
	peers := n.peers.Peers()
	for _, p := range peers {
		if p.Up && p.State.Mute == "" {
			up++
		}
	}
	return fmt.Sprintf("it reaches %d of %d nodes that take part, itself included, and %d are needed",
		up, len(peers)+1, (len(peers)+1)/2+1)
}
