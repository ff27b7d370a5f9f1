package cluster

import (
	"crypto/x509"
	"errors"
	"fmt"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster/peer"
)

// A node's certificate may be valid for years, so the state ends its use: with the node's removal, and when another
// machine is admitted under its id. DESIGN.md says why neither can lock a cluster out.

// ErrNotAdded marks the certificate of a node that the cluster does not know. Such a node may only ask to join.
var ErrNotAdded = errors.New("it is not a member of the cluster")

var errRemoved = errors.New("it was removed from the cluster")

// CheckCertificate returns nil if a verified certificate of the node with the id is that of a present or announced
// member, as far as this node knows.
func (n *Node) CheckCertificate(id string, certificate *x509.Certificate) error {
	record := n.lastKnownView().Node(id)
	var why error
	switch {
	case record != nil && certificate.NotBefore.Unix() < record.OldestCertificate:
		return fmt.Errorf("the certificate of node %q is refused: it is older than the one with which the node was last "+
			"installed, so it may be that of a replaced machine; issue a new one (asctl tls issue node %[1]s)", id)
	case record == nil:
		why = ErrNotAdded
	case record.Wish == autoscaling.WishRemoved:
		why = errRemoved
	default:
		return nil
	}
	// Raft's configuration is ahead of the state at a start, and a node that is being removed may still have to vote.
	members := n.members()
	if _, isMember := members[id]; isMember || len(members) == 0 && record == nil {
		return nil
	}
	return fmt.Errorf("the certificate of node %q is refused: %w; to have it there, run \"asctl cluster add-node\"", id, why)
}

// leaderlessTrust is how long a node without a leader still relies on its own list of members.
const leaderlessTrust = 10 * time.Second

// trust implements peer.ChannelConfig.Trust.
func (n *Node) trust(id string, certificate *x509.Certificate) (peer.Trust, error) {
	err := n.CheckCertificate(id, certificate)
	isOutsider := errors.Is(err, ErrNotAdded) || errors.Is(err, errRemoved)
	switch {
	case err == nil:
		return peer.Trusted, nil
	case !isOutsider:
		return peer.Refused, err
	case n.mayHaveMissed(id):
		return peer.Trusted, nil
	case errors.Is(err, errRemoved):
		return peer.Removed, err
	}
	return peer.Stranger, err
}

// mayHaveMissed reports whether to trust a node that is not a member as far as this one knows, since it may have been
// added while this one was away. That holds for the current leader, and for any node after leaderlessTrust without a
// leader.
func (n *Node) mayHaveMissed(id string) bool {
	if leader := n.leaderID(); leader != "" {
		return leader == id
	}
	return time.Since(*n.leaderSeen.Load()) >= n.paced(leaderlessTrust)
}

// noteLeaderSeen is called at least once a second.
func (n *Node) noteLeaderSeen() {
	if n.leaderID() != "" {
		n.leaderSeen.Store(new(time.Now()))
	}
}
