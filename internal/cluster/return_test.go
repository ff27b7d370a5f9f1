package cluster_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/asctl/as/internal/cluster"
	"github.com/asctl/as/internal/cluster/clustertest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

func TestALeaderWhoseDiskHangsWhileANodeIsTakenBackLetsItsCallersGo(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		c, disks := withBrokenDisks(t, 5)
		leader, w := c.Leader(), c.Followers()[0]
		c.Kill(w)
		c.Wait(w)
		disks[leader.ID].hang()
		answer := make(chan error, 1)
		go func() { answer <- leader.Do(context.Background(), put("x", "2")) }()
		time.Sleep(10 * time.Millisecond)
		c.Wipe(w)
		c.Start(w)
		<-answer
		time.Sleep(10 * time.Second)
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		if err := leader.Do(ctx, put("x", "3")); err == nil || strings.Contains(err.Error(), "unknown") {
			t.Errorf("a change at a node that does not lead: %v", err)
		}
		disks[leader.ID].thaw()
		time.Sleep(5 * time.Second)
	})
}

func TestLeadershipIsHandedToNoNodeThatDoesNotVote(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		var low sync.Map
		c := clustertest.New(t, clustertest.Options{Configure: func(cfg *cluster.Config) {
			id := cfg.NodeID
			cfg.Resources = func() cluster.Resources {
				if _, ok := low.Load(id); ok {
					return cluster.Resources{DiskFree: 1, DiskTotal: 1 << 40}
				}
				return cluster.Resources{DiskFree: 1 << 39, DiskTotal: 1 << 40}
			}
		}})
		c.Write(put("x", "1"))
		f := c.Followers()
		low.Store(c.Leader().ID, true)
		low.Store(f[0].ID, true)
		c.Kill(f[1])
		c.Wait(f[1])
		c.Wipe(f[1])
		time.Sleep(40 * time.Second)
		c.Start(f[1])
		for start := time.Now(); time.Since(start) < 5*time.Second; time.Sleep(10 * time.Millisecond) {
			at := time.Now()
			c.Write(put("x", "2"))
			if took := time.Since(at); took > 500*time.Millisecond {
				t.Fatalf("a write took %v while the only node with room does not vote", took)
			}
		}
	})
}

// deafLogs does not store the entry that makes a node a voter while it is armed.
type deafLogs struct {
	raft.LogStore
	node    raft.ServerID
	armed   atomic.Bool
	reached atomic.Bool
}

func (d *deafLogs) StoreLog(log *raft.Log) error { return d.StoreLogs([]*raft.Log{log}) }

func (d *deafLogs) StoreLogs(logs []*raft.Log) error {
	for _, l := range logs {
		if l.Type != raft.LogConfiguration || !d.armed.Load() {
			continue
		}
		if slices.ContainsFunc(raft.DecodeConfiguration(l.Data).Servers, func(s raft.Server) bool {
			return s.ID == d.node && s.Suffrage == raft.Voter && l.Index > 3
		}) {
			d.reached.Store(true)
			return errors.New("the node dies here")
		}
	}
	return d.LogStore.StoreLogs(logs)
}

// Of three nodes one was taken back and votes again, but all die before it learns that.
// Another one loses its data.
func TestANodeThatDoesNotKnowYetThatItVotesHelpsToElectALeader(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		stores := map[string]*deafLogs{}
		c := clustertest.New(t, clustertest.Options{Configure: func(cfg *cluster.Config) {
			if d := stores[cfg.NodeID]; d == nil || cfg.Storage.Logs != d {
				stores[cfg.NodeID] = &deafLogs{LogStore: cfg.Storage.Logs, node: raft.ServerID(cfg.NodeID)}
				cfg.Storage.Logs = stores[cfg.NodeID]
			}
		}})
		c.Write(put("x", "1"))
		c.WaitApplied()
		back, lost := c.Followers()[0], c.Followers()[1]
		c.Kill(back)
		c.Wait(back)
		c.Wipe(back)
		c.Start(back)
		c.Eventually("it is taken back", func() bool { return version(back.View(), "x") == "1" })
		stores[back.ID].armed.Store(true)
		c.Eventually("it votes", stores[back.ID].reached.Load)
		c.Write(put("x", "2"))
		for _, m := range c.Members {
			c.Kill(m)
		}
		for _, m := range c.Members {
			c.Wait(m)
		}
		stores[back.ID].armed.Store(false)
		c.Wipe(lost)
		for _, m := range c.Members {
			c.Start(m)
		}
		c.Write(put("y", "3"))
		if x := version(c.Leader().View(), "x"); x != "2" {
			t.Errorf("x=%q", x)
		}
		c.EnsureSame()
	})
}

// Before it hears from the leader that took it back, a node could follow one that does
// not know yet that it was replaced, and help it to commit.
func TestANodeIsTakenBackInTheTermOfItsLeader(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		var c *clustertest.Cluster
		var back *clustertest.Member
		died := make(chan struct{})
		c = clustertest.New(t, clustertest.Options{Configure: func(cfg *cluster.Config) {
			if back == nil || cfg.NodeID != back.ID {
				return
			}
			select {
			case <-died:
				return
			default:
			}
			s := *cfg.Storage
			d := &dying{IdentityStore: cfg.Storage.Identity, after: true}
			d.left.Store(2) // the admission
			d.die = func() { c.Kill(back); close(died) }
			s.Identity = d
			cfg.Storage = &s
		}})
		c.Write(put("x", "1"))
		c.WaitApplied()
		back = c.Followers()[0]
		c.Kill(back)
		c.Wait(back)
		c.Wipe(back)
		c.Start(back)
		<-died
		c.Wait(back)
		c.Partition(back)
		c.Start(back)
		time.Sleep(time.Second)
		if got, want := back.Status().Term, c.Leader().Status().Term; got != want {
			t.Errorf("it is in term %d, its leader in %d", got, want)
		}
		c.Heal()
		c.Write(put("x", "2"))
		c.EnsureSame()
	})
}
