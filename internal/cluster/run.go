package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/asctl/as/internal/cluster/peer"
	"github.com/asctl/as/internal/sys/beat"
)

// runOnce runs the node on the data as it is.
func (n *Node) runOnce(ctx context.Context) (err error) {
	open := n.openStorage
	if n.damage != "" {
		open = n.openIdentity
	}
	storage, closeStorage, err := open()
	if err != nil {
		return err
	}
	defer func() {
		if closeStorage != nil {
			err = errors.Join(err, closeStorage())
		}
	}()
	if err := n.openSelf(storage); err != nil {
		return err
	}

	listener, err := n.cfg.Network.Listen(n.cfg.RaftAddr)
	if err != nil {
		return fmt.Errorf("raft address: %w", err)
	}
	mux := peer.NewMux(listener, n.channel, n.log.Named("peer"))
	stream := newStream(mux, n.dialRaft, n.cfg.AdvertiseRaft, n.open.Load)
	n.stream.Store(stream)
	defer n.open.Store(false)

	// Everything below runs on after ctx has ended, until leadership has been handed
	// over.
	serving, stopServing := context.WithCancel(context.WithoutCancel(ctx))
	var wg sync.WaitGroup
	defer wg.Wait()
	defer stopServing()
	wg.Go(func() { n.report(mux.Run(serving)) })
	n.peers.SetPeers(n.initialPeers())
	wg.Go(func() { n.report(n.peers.Run(serving, mux.Peer())) })
	wg.Go(func() { n.serveFiles(serving, mux.Files()) })

	// If another process already uses this node's id, the node learns that before it
	// takes part.
	n.peers.Tried(ctx, 300*time.Millisecond)
	select {
	case err := <-n.failed:
		return err
	default:
	}
	if err := n.joinRefusing(ctx, stream); err != nil {
		if ctx.Err() != nil {
			return nil // it stops
		}
		return err
	}
	closing := closeStorage
	closeStorage = nil
	return n.live(ctx, storage, stream, closing)
}

// runRaft runs Raft and what depends on it, until ctx ends or the node fails.
func (n *Node) runRaft(ctx context.Context, storage *Storage, stream *stream) error {
	storage = n.disk.watch(storage)
	r, err := n.startRaft(storage, stream)
	if err != nil {
		return err
	}
	n.raft.Store(r)
	n.followConfiguration()
	n.log.Info("node started", "node", n.cfg.NodeID, "address", n.cfg.AdvertiseRaft, "term", r.CurrentTerm(), "index", r.LastIndex())

	background, stop := context.WithCancel(context.WithoutCancel(ctx))
	var wg sync.WaitGroup
	wg.Go(func() { n.verifier.run(background) })
	wg.Go(func() { n.followPeers(background) })
	wg.Go(func() { n.watchReserve(background) })
	wg.Go(func() { stream.keepReady(background, n.peers) })
	wg.Go(func() { n.supervise(background) })
	wg.Go(func() { n.takeDigests(background) })
	wg.Go(func() { n.keepStoredState(background, r, storage) })
	ended := make(chan struct{})
	var watching sync.WaitGroup
	watching.Go(func() { n.watchDisk(background, storage, ended) })
	defer watching.Wait()
	defer close(ended)
	n.tryOpen()
	if alone(servers(r), n.cfg.NodeID) {
		n.report(n.campaign()) // no other node could lead, so there is no reason to wait
	}

	select {
	case <-ctx.Done():
		n.log.Info("node stops", "node", n.cfg.NodeID)
	case err = <-n.failed:
		n.log.Error("node fails", "node", n.cfg.NodeID, "error", err)
	case why := <-n.replaced:
		err = &forgotError{why: why}
	case err = <-n.broken:
	}
	if !n.muted() {
		n.resign()
	}
	// Leadership ends first, with its writer: what the writer proposed is completed
	// only while Raft runs. Raft ends last, before its storage is closed.
	stop()
	// The followers may never acknowledge the last entries: if their disks hang, they
	// still send heartbeats. A muted node waits for no entry.
	giveUp := time.AfterFunc(n.paced(n.cfg.DiskTimeout), func() {
		n.mute.set("the node stops, and the other nodes do not acknowledge its last entries")
	})
	wg.Wait()
	giveUp.Stop()
	n.keepMarks()
	stopped := r.Shutdown()
	n.transport.Load().Close() // ends what Raft still waits for
	err = errors.Join(err, n.waitUnlessMuted(stopped))
	n.stored.Store(r.LastIndex())
	n.raft.Store(nil)
	return err
}

func alone(servers []raft.Server, id string) bool {
	return len(servers) == 1 && string(servers[0].ID) == id
}

// followPeers keeps up to date what depends on the other nodes: the clock, and
// the list of nodes to talk to.
func (n *Node) followPeers(ctx context.Context) {
	changed, stop := n.peers.Watch()
	defer stop()
	for {
		n.readiness.look(n)
		n.keepTime()
		n.watchTerm()
		n.noteLeader()
		n.noteLeaderSeen()
		n.followSuccession()
		select {
		case <-changed:
		case <-beat.Next(time.Second):
			n.followConfiguration()
			n.lookAtSelf()
			n.watchFollowers()
		case <-ctx.Done():
			return
		}
	}
}
