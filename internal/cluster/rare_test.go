package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/asctl/as/internal/cluster"
	"github.com/asctl/as/internal/cluster/clustertest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// The tests here are of faults that meet in a rare order: each once lost data, or
// left a node or a cluster without service.

func TestANodeWhoseDiskWasFullIsNotAnOlderCopyOfItself(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		c, disks := withBrokenDisks(t, 3)
		for range 5 {
			c.Write(put("x", "1"))
			time.Sleep(time.Second)
		}
		full, other := c.Followers()[0], c.Followers()[1]
		disks[full.ID].fail(syscall.ENOSPC)
		c.Write(put("x", "2"))
		time.Sleep(5 * time.Second)
		c.Restart(other) // it meets the node anew
		time.Sleep(5 * time.Second)
		if text := strings.Join(full.Status().Warnings, "\n"); strings.Contains(text, "older copy") {
			t.Errorf("while its disk is full: %s", text)
		}
	})
}

func TestAllNodesServeAgainAfterAllDisksWereFullAndTheNetworkFailed(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		c, disks := withBrokenDisks(t, 3)
		for range 5 {
			c.Write(put("x", "1"))
			time.Sleep(time.Second)
		}
		for _, d := range disks {
			d.fail(syscall.ENOSPC)
		}
		ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
		_ = c.Leader().Do(ctx, put("x", "2"))
		cancel()
		time.Sleep(5 * time.Second)
		for _, m := range c.Members {
			for _, o := range c.Members {
				if m != o {
					c.Network.Break(m.ID, o.ID)
				}
			}
		}
		time.Sleep(time.Second)
		c.Heal()
		time.Sleep(5 * time.Second)
		for _, d := range disks {
			d.mend()
		}
		time.Sleep(time.Minute)
		for _, m := range c.Members {
			if ok, reasons := m.Ready(); !ok {
				t.Errorf("%s is not ready: %q", m.ID, reasons)
			}
		}
	})
}

// lateIdentity stores an identity only after ready, if that comes. It spins: time
// stands still while another goroutine waits for the one that stores.
type lateIdentity struct {
	cluster.IdentityStore
	ready func() bool
}

func (l lateIdentity) Save(b []byte) error {
	for range 100_000 {
		if l.ready() {
			break
		}
		runtime.Gosched()
	}
	return l.IdentityStore.Save(b)
}

// A node that agreed to a founding dies; the others found the cluster and lead; it
// comes back, and founds by itself before or while the leader admits it.
func TestANodeThatDiedWhileFoundingVotesWhenItReturns(t *testing.T) {
	tier.Long(t)
	for _, admittedFirst := range []bool{false, true} {
		t.Run(fmt.Sprintf("admitted first %t", admittedFirst), func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				died, made := make(chan struct{}), make(chan struct{})
				var c *clustertest.Cluster
				runs := 0
				c = clustertest.New(t, clustertest.Options{Configure: func(cfg *cluster.Config) {
					if cfg.NodeID != "n3" {
						return
					}
					runs++
					s := *cfg.Storage
					if runs == 1 {
						d := &dying{IdentityStore: cfg.Storage.Identity}
						d.left.Store(3)
						d.die = func() { <-made; c.Kill(c.Members[2]); close(died) }
						s.Identity = d
					} else if admittedFirst {
						s.Identity = lateIdentity{cfg.Storage.Identity, func() bool {
							record := c.Members[0].View().Node("n3")
							return record != nil && record.Admitted > 0
						}}
					}
					cfg.Storage = &s
				}})
				close(made)
				<-died
				m := c.Members[2]
				c.Wait(m)
				c.Write(put("x", "1"))
				time.Sleep(5 * time.Second)
				c.Start(m)
				time.Sleep(time.Minute)
				if !m.Running() {
					t.Fatalf("n3 has ended: %v", c.Wait(m))
				}
				for _, row := range c.Leader().Status().Nodes {
					if !row.Voter {
						t.Errorf("%s does not vote", row.ID)
					}
				}
			})
		})
	}
}

// failOnce is a log that cannot store its first entry.
type failOnce struct {
	raft.LogStore
	tries *int
}

func (f failOnce) StoreLog(l *raft.Log) error { return f.StoreLogs([]*raft.Log{l}) }
func (f failOnce) StoreLogs(l []*raft.Log) error {
	*f.tries++
	if *f.tries == 1 {
		return errors.New("killed here")
	}
	return f.LogStore.StoreLogs(l)
}

func TestAClusterIsFoundedAfterADeathBetweenItsFirstTermAndItsFirstEntry(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		tries := 0
		c := clustertest.New(t, clustertest.Options{Nodes: 1, Configure: func(cfg *cluster.Config) {
			s := *cfg.Storage
			s.Logs = failOnce{cfg.Storage.Logs, &tries}
			cfg.Storage = &s
		}})
		m := c.Members[0]
		if err := c.Wait(m); err == nil {
			t.Fatal("the first run did not end")
		}
		c.Start(m)
		time.Sleep(time.Minute)
		if ok, reasons := m.Ready(); !ok {
			t.Errorf("not ready: %q", reasons)
		}
	})
}

// Of five nodes one lags behind. Two lose their data, are taken back and die before
// they have the log; then the two nodes that have everything are lost.
func TestNodesWithoutTheLogElectNoLeaderThatLags(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		var c *clustertest.Cluster
		armed := map[string]chan struct{}{}
		disks := map[string]*brokenDisk{}
		c = clustertest.New(t, clustertest.Options{Nodes: 5, Configure: func(cfg *cluster.Config) {
			if disks[cfg.NodeID] == nil {
				d := &brokenDisk{LogStore: cfg.Storage.Logs, StableStore: cfg.Storage.Stable}
				cfg.Storage.Logs, cfg.Storage.Stable, disks[cfg.NodeID] = d, d, d
			}
			died := armed[cfg.NodeID]
			if died == nil {
				return
			}
			delete(armed, cfg.NodeID)
			s, id := *cfg.Storage, cfg.NodeID
			d := &dying{IdentityStore: cfg.Storage.Identity, after: true}
			d.left.Store(2) // the admission
			d.die = func() {
				c.Kill(c.Members[slices.IndexFunc(c.Members, func(m *clustertest.Member) bool { return m.ID == id })])
				close(died)
			}
			s.Identity = d
			cfg.Storage = &s
		}})
		c.Write(put("x", "1"))
		c.WaitApplied()
		time.Sleep(3 * time.Second)
		f := c.Followers()
		lagging, wiped, leader, last := f[0], f[1:3], c.Leader(), f[3]
		disks[lagging.ID].hang()
		for _, v := range []string{"2", "3", "4", "5"} {
			c.Write(put("x", v))
		}
		for _, w := range wiped {
			c.Kill(w)
			c.Wait(w)
			c.Wipe(w)
			died := make(chan struct{})
			armed[w.ID] = died
			c.Start(w)
			<-died
			c.Wait(w)
			c.Write(put("x", "6"))
		}
		c.Write(put("x", "7"))
		for _, m := range []*clustertest.Member{leader, last, lagging} {
			c.Kill(m)
		}
		disks[lagging.ID].thaw()
		for _, m := range []*clustertest.Member{leader, last, lagging} {
			c.Wait(m)
		}
		rest := append([]*clustertest.Member{lagging}, wiped...)
		for _, m := range rest {
			c.Start(m)
		}
		time.Sleep(20 * time.Second)
		for _, m := range rest {
			ctx, cancel := context.WithTimeout(context.Background(), time.Second)
			v, err := m.LinearizableView(ctx)
			cancel()
			if err == nil {
				t.Errorf("%s leads and has x=%q; 7 was acknowledged", m.ID, version(v, "x"))
			}
		}
		c.Start(leader)
		c.Start(last)
		time.Sleep(20 * time.Second)
		if v, err := c.Leader().LinearizableView(context.Background()); err != nil || version(v, "x") != "7" {
			t.Errorf("with all nodes: x=%q, %v", version(v, "x"), err)
		}
	})
}

// Raft ended between storing a snapshot from the leader and handing it to the state.
func TestASnapshotNewerThanTheStateIsReadWhenTheStorageIsOpenedAnew(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		c, disks := withBrokenDisks(t, 3)
		f, l := c.Followers()[0], c.Leader()
		disks[f.ID].fail(syscall.ENOSPC)
		for _, v := range []string{"2", "3", "4"} {
			c.Write(put("x", v))
		}
		time.Sleep(time.Second)
		var servers []raft.Server
		for _, m := range c.Members {
			servers = append(servers, raft.Server{ID: raft.ServerID(m.ID), Address: raft.ServerAddress(m.Address)})
		}
		snapshot, err := l.Machine().Snapshot()
		if err != nil {
			t.Fatal(err)
		}
		_, transport := raft.NewInmemTransport("")
		sink, err := f.Storage.Snapshots.Create(1, l.AppliedIndex(), l.Status().Term, raft.Configuration{Servers: servers}, 1, transport)
		if err != nil {
			t.Fatal(err)
		}
		if err := snapshot.Persist(sink); err != nil {
			t.Fatal(err)
		}
		disks[f.ID].mend()
		time.Sleep(15 * time.Second)
		c.Write(put("y", "5"))
		time.Sleep(5 * time.Second)
		if x, y := version(f.View(), "x"), version(f.View(), "y"); x != "4" || y != "5" {
			t.Errorf("%s has x=%q and y=%q instead of 4 and 5", f.ID, x, y)
		}
	})
}

// A volume may come back from a copy that lacks its last writes. One other node lags,
// so together they would elect a leader without an acknowledged change.
func TestADiskThatComesBackWithoutItsLastEntriesIsNotUsed(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		c, disks := withBrokenDisks(t, 3)
		leader, f, lagging := c.Leader(), c.Followers()[0], c.Followers()[1]
		c.Kill(lagging)
		c.Wait(lagging)
		log := disks[f.ID]
		before, _ := log.LastIndex()
		c.Write(put("x", "2"))
		log.fail(errors.New("input/output error"))
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		_ = leader.Do(ctx, put("y", "3"))
		cancel()
		time.Sleep(time.Second)
		last, _ := log.LastIndex()
		if err := log.LogStore.DeleteRange(before+1, last); err != nil {
			t.Fatal(err)
		}
		c.Kill(leader)
		c.Wait(leader)
		log.mend()
		c.Start(lagging)
		time.Sleep(30 * time.Second)
		for _, m := range []*clustertest.Member{f, lagging} {
			ctx, cancel := context.WithTimeout(context.Background(), time.Second)
			v, err := m.LinearizableView(ctx)
			cancel()
			if err == nil {
				t.Errorf("%s leads and has x=%q; 2 was acknowledged", m.ID, version(v, "x"))
			}
		}
		c.Start(leader)
		time.Sleep(30 * time.Second)
		if v, err := c.Leader().LinearizableView(context.Background()); err != nil || version(v, "x") != "2" {
			t.Errorf("with all nodes: x=%q, %v", version(v, "x"), err)
		}
		c.EnsureSame()
	})
}
