package cluster

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/cluster/peer"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/sys/beat"
)

// keeper is a leader's work on membership during one term. Nothing else in the
// cluster changes Raft's configuration while it runs, and the keeper waits for each change.
// With the barrier at the start of the term, the configuration that it sees is
// therefore always a committed one.
type keeper struct {
	node   *Node
	began  time.Time
	caught map[string]time.Time // when the node was first found caught up
	away   map[string]time.Time // when the node was first found not to answer
	failed map[string]string    // the last error, logged once
}

// keepMembers has Raft's configuration follow the roles that the state records for
// the nodes. It readmits nodes that have lost their data, and makes nodes voters when
// they have caught up.
//
//	added                  → AddNonvoter → no data: admitted (see below)
//	voter, other directory → DemoteVoter → directory in the state → told to the node → caught up → AddVoter
//	demoted                → DemoteVoter
//	removed                → leads: hands over → RemoveServer → told to the node
//
// Each step is recorded in Raft's configuration or in the state, so that the next
// leader continues from there.
func (n *Node) keepMembers(ctx context.Context) {
	k := &keeper{node: n, caught: map[string]time.Time{}, away: map[string]time.Time{}, failed: map[string]string{}}
	k.began = time.Now()
	n.removed.Store(nil)
	changed, stop := n.peers.Watch()
	defer stop()
	for {
		k.pass(ctx)
		select {
		case <-changed:
		case <-n.wished:
		case <-beat.Next(time.Second):
		case <-ctx.Done():
			return
		}
	}
}

func (k *keeper) pass(ctx context.Context) {
	n := k.node
	if n.replacedBy() != "" { // a wiped node must be free to join the new cluster
		return
	}
	for _, s := range servers(n.raft.Load()) {
		id := string(s.ID)
		record := n.machine.View().Node(id)
		p, ok := n.peers.Peer(id)
		up := ok && p.Up && p.Identity.Node == id
		if up || id == n.cfg.NodeID {
			delete(k.away, id)
		} else {
			delete(k.caught, id)
		}
		switch {
		case ctx.Err() != nil:
			return
		case leaves(s, record):
			k.report(id, n.retire(ctx, s, record))
		case id == n.cfg.NodeID:
			k.report(id, cmp.Or(k.readdressSelf(s), k.recordDirectory(ctx, n.identity(), n.firstCertificate)))
		case up:
			k.report(id, k.settle(ctx, s, p))
		default:
			if address := k.movedTo(id, record); address != "" {
				k.report(id, k.readdress(s, address))
			} else {
				k.report(id, k.removeDead(ctx, id))
			}
		}
	}
	k.addNodes(ctx)
}

func (k *keeper) report(id string, err error) {
	text := ""
	if err != nil {
		text = err.Error()
	}
	if k.failed[id] != text && text != "" {
		k.node.log.Warn("a node's membership was not settled; trying again", "node", id, "error", text)
	}
	k.failed[id] = text
}

// leaves reports whether the node is to lose its vote or its place.
func leaves(s raft.Server, record *autoscaling.Node) bool {
	return record != nil && (record.Wish == autoscaling.WishRemoved ||
		record.Wish == autoscaling.WishNonvoter && s.Suffrage == raft.Voter)
}

// retire demotes or removes a node.
func (n *Node) retire(ctx context.Context, s raft.Server, record *autoscaling.Node) error {
	r := n.raft.Load()
	if s.Suffrage == raft.Voter { // another node may have failed since the request
		if err := n.members().enoughWithout(record.ID, func(string) bool { return false }); err != nil {
			return err
		}
	}
	if record.ID == n.cfg.NodeID {
		return n.TransferLeadership(ctx, "") // the next leader does the rest
	}
	if record.Wish == autoscaling.WishNonvoter {
		n.log.Info("a node is demoted", "node", record.ID)
		return await(r.DemoteVoter(s.ID, 0, catchUp), n.mute.begins())
	}
	n.log.Info("a node is removed", "node", record.ID)
	return await(r.RemoveServer(s.ID, 0, catchUp), n.mute.begins())
}

// minVoters is how many voters the leader leaves when it removes dead nodes by itself.
const minVoters = 3

// removeDead removes a node that has been away for too long, if the settings ask for
// that.
func (k *keeper) removeDead(ctx context.Context, id string) error {
	n := k.node
	since, known := k.away[id]
	if !known {
		k.away[id] = time.Now()
		return nil
	}
	after := n.machine.View().Cluster().GetAutopilot().RemoveDeadAfter
	voters := n.voters()
	if after == 0 || time.Since(since) < after || voters[id] && len(voters) <= minVoters {
		return nil
	}
	n.log.Warn("a node is removed because it has been away for too long", "node", id, "for", time.Since(since).Round(time.Second))
	return n.recordWish(ctx, autoscaling.NodeChange{ID: id, Wish: autoscaling.WishRemoved})
}

// addNodes adds the nodes that the state has and Raft's configuration has not, and
// notes those that are not members any more.
func (k *keeper) addNodes(ctx context.Context) {
	n := k.node
	now, removed := n.members(), map[string]bool{}
	for record := range n.machine.View().Nodes() {
		if _, there := now[record.ID]; there || record.Wish == "" || ctx.Err() != nil {
			continue
		}
		if record.Wish == autoscaling.WishRemoved {
			removed[record.ID] = true
			k.report(record.ID, k.bury(ctx, record))
			continue
		}
		n.log.Info("a node is added", "node", record.ID, "address", record.RaftAddress)
		f := n.raft.Load().AddNonvoter(raft.ServerID(record.ID), raft.ServerAddress(record.RaftAddress), 0, catchUp)
		k.report(record.ID, await(f, n.mute.begins()))
	}
	n.removed.Store(&removed)
	for _, c := range n.peers.Callers() {
		if n.cfg.AutoJoin && !c.Claim.Phase.HasData() && n.machine.View().Node(c.Record.ID) == nil {
			change := autoscaling.NodeChange{ID: c.Record.ID, Address: c.Record.RaftAddress, Wish: autoscaling.WishVoter}
			k.report(c.Record.ID, n.recordWish(ctx, change))
		}
	}
}

// bury reduces the record of a node that was removed to what a later return of the node
// needs. The rest would count as a description of a node of the cluster.
func (k *keeper) bury(ctx context.Context, record *autoscaling.Node) error {
	if record.RaftAddress == "" {
		return nil
	}
	return k.node.Do(ctx, func(tx *fsm.Tx) error {
		if r := tx.Node(record.ID); r != nil && r.Wish == autoscaling.WishRemoved {
			putMembership(tx, autoscaling.Node{ID: r.ID, Directory: r.Directory, Admitted: r.Admitted, Wish: r.Wish}, note.NodeRemoved(r.ID))
		}
		return nil
	})
}

// bootstrapGrace is how long a new leader lets a slow node finish the bootstrap by itself. Admitting it would take its
// vote, and of the two voters that three nodes then have, neither may lose its data.
const bootstrapGrace = 10 * time.Second

// settle takes the next step for one node.
func (k *keeper) settle(ctx context.Context, s raft.Server, p peer.Peer) error {
	record := k.node.machine.View().Node(p.ID)
	directory := ""
	if record != nil {
		directory = record.Directory
	}
	switch {
	case p.Claim.Forgot != "":
		return nil // it sets its data aside and comes back with another directory
	case p.Claim.Phase == peer.Founds && time.Since(k.began) < k.node.paced(bootstrapGrace):
		return nil
	case !p.Claim.Phase.HasData():
		return k.admit(ctx, s, p, record)
	case directory == "":
		return k.recordDirectory(ctx, p.Identity, p.Claim.FirstCertificate)
	case directory != p.Identity.Directory:
		return nil // an older directory: the node learns that when it says hello
	case s.Suffrage != raft.Voter && record.Wish == autoscaling.WishVoter:
		return k.promote(s, p, record)
	}
	return nil
}

// movedTo returns the new address from which the node calls with the data directory that was admitted, or "". Another
// directory may be a copy, or that of another node with the same id.
func (k *keeper) movedTo(id string, record *autoscaling.Node) string {
	c, moved := k.node.peers.Moved(id)
	if !moved || !c.Claim.HasData() || record == nil || c.Identity.Directory != record.Directory {
		return ""
	}
	return c.Record.RaftAddress
}

// readdressSelf corrects this node's own address, which only the leader can do for a node that is alone.
func (k *keeper) readdressSelf(s raft.Server) error {
	if !k.node.cfg.advertises {
		return nil
	}
	return k.readdress(s, k.node.cfg.AdvertiseRaft)
}

// readdress has Raft reach the node at the address. Its vote stays as it is: AddNonvoter takes none.
func (k *keeper) readdress(s raft.Server, address string) error {
	if string(s.Address) == address {
		return nil
	}
	n := k.node
	n.log.Info("a node has a new address", "node", s.ID, "before", s.Address, "address", address)
	return await(n.raft.Load().AddNonvoter(s.ID, raft.ServerAddress(address), 0, catchUp), n.mute.begins())
}

// promote makes a node a voter once it has had, for the stabilization time, everything
// that was committed when it was admitted, and has not been far behind.
func (k *keeper) promote(s raft.Server, p peer.Peer, record *autoscaling.Node) error {
	n := k.node
	if err := checkLevel(n.machine.View().Reader, &p.Record); err != nil {
		return err
	}
	commit := n.raft.Load().CommitIndex()
	has := min(p.State.Commit, p.State.Last)
	if !p.Claim.Open || has < record.Admitted || has+farBehind < commit {
		delete(k.caught, p.ID)
		return nil
	}
	since, ok := k.caught[p.ID]
	if !ok {
		k.caught[p.ID] = time.Now()
		return nil
	}
	if time.Since(since) < n.paced(n.machine.View().Cluster().GetAutopilot().StabilizationTime) {
		return nil
	}
	if err := await(n.raft.Load().AddVoter(s.ID, s.Address, 0, catchUp), n.mute.begins()); err != nil {
		return fmt.Errorf("promote: %w", err)
	}
	delete(k.caught, p.ID)
	n.log.Info("a node has caught up: it votes", "node", p.ID)
	return nil
}
