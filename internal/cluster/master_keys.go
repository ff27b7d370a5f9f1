package cluster

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// The conditions of master keys: of a node that cannot use its own, and of a cluster whose nodes have different ones.
const (
	ConditionMasterKey        autoscaling.ConditionType = "MASTER_KEY_UNUSABLE"
	ConditionMasterKeysDiffer autoscaling.ConditionType = "MASTER_KEYS_DIFFER"
)

// masterKeysDiffer compares this node's keys with those of the nodes that it hears from. Older versions tell none and
// are left out.
func (n *Node) masterKeysDiffer(rows []autoscaling.NodeStatus) []autoscaling.Condition {
	own := n.cfg.MasterKeys()
	for _, row := range rows {
		p, ok := n.peers.Peer(row.ID)
		if ok && p.Up && p.Known && p.State.TellsKeys && !slices.Equal(p.State.MasterKeys, own) {
			return []autoscaling.Condition{condition(ConditionMasterKeysDiffer, "KEY_IDS", time.Time{},
				"the master keys of the nodes differ: %s has %s, and %s has %s", n.cfg.NodeID, cmp.Or(strings.Join(own, ", "), "none"),
				row.ID, cmp.Or(strings.Join(p.State.MasterKeys, ", "), "none"))}
		}
	}
	return nil
}

// MajorityHasKey reports whether most voters had the master key when this node last heard from them.
func (n *Node) MajorityHasKey(keyID string) bool {
	voters, holders := n.voters(), 0
	for id := range voters {
		p, _ := n.peers.Peer(id)
		keys := p.State.MasterKeys
		if id == n.cfg.NodeID {
			keys = n.cfg.MasterKeys()
		}
		if slices.Contains(keys, keyID) {
			holders++
		}
	}
	return holders > len(voters)/2
}
