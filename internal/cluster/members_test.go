package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster"
	"github.com/asctl/as/internal/cluster/clustertest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// change asks the leader for a change until it is neither refused nor without a leader.
func change(t *testing.T, c *clustertest.Cluster, asked autoscaling.NodeChange) {
	t.Helper()
	c.Eventually(fmt.Sprintf("%+v is done", asked), func() bool {
		err := c.Leader().ChangeNode(context.Background(), asked)
		if refused := new(autoscaling.Error); errors.As(err, &refused) && refused.Reason != autoscaling.NoLeader {
			t.Fatal(err)
		}
		return err == nil
	})
}

func add(m *clustertest.Member) autoscaling.NodeChange {
	return autoscaling.NodeChange{ID: m.ID, Address: m.Address, Wish: autoscaling.WishVoter}
}

func remove(m *clustertest.Member) autoscaling.NodeChange {
	return autoscaling.NodeChange{ID: m.ID, Wish: autoscaling.WishRemoved}
}

// ended waits until a removed node has ended, and checks that it says why.
func ended(t *testing.T, c *clustertest.Cluster, m *clustertest.Member) {
	t.Helper()
	var removed *cluster.RemovedError
	if err := c.Wait(m); !errors.As(err, &removed) || !strings.Contains(err.Error(), "was removed from cluster") {
		t.Errorf("%s ended with %v", m.ID, err)
	}
}

func TestAClusterGrowsFromOneNodeToFiveAndShrinksUnderLoad(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		c := clustertest.New(t, clustertest.Options{Nodes: 1})
		nodes := new(sync.Map)
		nodes.Store("n1", c.Members[0].Node)
		ctx, stop := context.WithCancel(context.Background())
		var load sync.WaitGroup
		written := 0
		load.Go(func() {
			for ctx.Err() == nil {
				nodes.Range(func(_, node any) bool {
					if node.(*cluster.Node).Do(ctx, put(fmt.Sprintf("x%d", written), "1")) == nil {
						written++
					}
					return true
				})
				time.Sleep(10 * time.Millisecond)
			}
		})
		for _, size := range []int{3, 5} {
			for len(c.Members) < size { // two at once
				m := c.Join(nil)
				nodes.Store(m.ID, m.Node)
				change(t, c, add(m))
			}
			voters(c, size)
		}
		if may := c.Leader().Status().MayLose; may != 2 {
			t.Errorf("five nodes may lose %d", may)
		}
		for range 2 {
			leader := c.Leader()
			change(t, c, remove(leader))
			ended(t, c, leader)
		}
		voters(c, 3)
		stop()
		load.Wait()
		c.EnsureSame()
		if written < 100 {
			t.Errorf("only %d writes were acknowledged", written)
		}
		for i := range written {
			if version(c.Leader().View(), fmt.Sprintf("x%d", i)) != "1" {
				t.Fatalf("acknowledged write %d of %d is lost", i, written)
			}
		}
	})
}

func TestARemovedNodeThatWasAwayLearnsIt(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		c := clustertest.New(t, clustertest.Options{})
		c.Write(put("x", "1"))
		away, other := c.Followers()[0], c.Followers()[1]
		c.Shutdown(away)
		c.Eventually("the leader misses the node", func() bool { return c.Leader().Status().MayLose == 0 })
		refused := c.Leader().ChangeNode(context.Background(), remove(other))
		if wantReason(t, refused, autoscaling.WrongState); !strings.Contains(refused.Error(), "2 of the voters") {
			t.Error(refused)
		}
		wantReason(t, c.Leader().ChangeNode(context.Background(), autoscaling.NodeChange{ID: "n9", Wish: autoscaling.WishRemoved}), autoscaling.NotFound)
		change(t, c, remove(away))
		c.Start(away)
		ended(t, c, away)

		change(t, c, add(away)) // with the data that it had
		c.Start(away)
		voters(c, 3)
		c.EnsureSame()
		c.Shutdown(away)
		change(t, c, remove(away))
		c.Wipe(away) // and without it
		change(t, c, add(away))
		c.Start(away)
		voters(c, 3)
		c.EnsureSame()
	})
}

func TestADemotedNodeStaysSo(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		c := clustertest.New(t, clustertest.Options{})
		c.Write(put("x", "1"))
		demoted := c.Leader()
		change(t, c, autoscaling.NodeChange{ID: demoted.ID, Wish: autoscaling.WishNonvoter})
		voters(c, 2)
		c.Shutdown(demoted)
		c.Wipe(demoted)
		c.Start(demoted)
		c.EnsureSame()
		time.Sleep(10 * time.Second)
		voters(c, 2)
		change(t, c, autoscaling.NodeChange{ID: demoted.ID, Wish: autoscaling.WishVoter})
		voters(c, 3)
	})
}

func TestANodeWithItsDataIsTakenBackAtANewAddress(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		c := clustertest.New(t, clustertest.Options{})
		c.Write(put("x", "1"))
		c.WaitApplied()
		addresses := func() string {
			var all []string
			for _, row := range c.Leader().Status().Nodes {
				all = append(all, row.RaftAddress)
			}
			return strings.Join(all, " ")
		}
		for n, m := range []*clustertest.Member{c.Followers()[0], c.Leader()} {
			c.Shutdown(m)
			m.Address = fmt.Sprintf("%s-new:7490", m.ID)
			c.Start(m)
			c.Eventually("all reach the node", func() bool { return strings.Count(addresses(), "-new:7490") == n+1 && c.Leader().Status().MayLose == 1 })
			voters(c, 3)
		}
		c.Write(put("x", "2"))
		c.EnsureSame()

		// Without its data it could be any node with that id.
		m := c.Followers()[0]
		c.Shutdown(m)
		c.Wipe(m)
		m.Address = "elsewhere:7490"
		c.Start(m)
		time.Sleep(10 * time.Second)
		if version(m.View(), "x") == "2" || strings.Contains(addresses(), "elsewhere") {
			t.Errorf("a node without data was taken to a new address: %s", addresses())
		}
	})
}

func TestANodeAloneTakesANewAddress(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		c := clustertest.New(t, clustertest.Options{Nodes: 1})
		c.Write(put("x", "1"))
		m := c.Members[0]
		c.Shutdown(m)
		m.Address = "n1-new:7490"
		c.Start(m)
		c.Leader()
		change(t, c, add(c.Join(nil)))
		voters(c, 2)
	})
}

func TestAnOldAddressInTheSettingsOfALeaderIsNotUsed(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		stale := map[string]bool{}
		c := clustertest.New(t, clustertest.Options{Configure: func(cfg *cluster.Config) {
			if stale[cfg.NodeID] {
				cfg.AdvertiseRaft, cfg.InitialCluster = "", map[string]string{cfg.NodeID: "old:7490"}
			}
		}})
		c.Write(put("x", "1"))
		m := c.Followers()[0]
		c.Shutdown(m)
		stale[m.ID] = true
		time.Sleep(5 * time.Second)
		c.Start(m)
		voters(c, 3)
		if err := c.Leader().TransferLeadership(context.Background(), m.ID); err != nil {
			t.Fatal(err)
		}
		time.Sleep(5 * time.Second)
		c.Kill(c.Leader())
		c.Start(m)
		c.Eventually("the others reach the node", func() bool { return c.Leader().Status().MayLose == 1 })
		c.EnsureSame()
	})
}

func TestTheLastVoterStays(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		c := clustertest.New(t, clustertest.Options{Nodes: 1})
		for _, wish := range []autoscaling.SuffrageWish{autoscaling.WishNonvoter, autoscaling.WishRemoved} {
			err := c.Leader().ChangeNode(context.Background(), autoscaling.NodeChange{ID: "n1", Wish: wish})
			wantReason(t, err, autoscaling.WrongState)
		}
	})
}

func TestANodeThatWasNotAddedWaitsUnlessNodesMayJoinByThemselves(t *testing.T) {
	tier.Long(t)
	for _, auto := range []bool{false, true} {
		bubble.Test(t, func(t *testing.T) {
			c := clustertest.New(t, clustertest.Options{Nodes: 1, Configure: func(cfg *cluster.Config) { cfg.AutoJoin = auto }})
			c.Write(put("x", "1"))
			m := c.Join(nil)
			if auto {
				voters(c, 2)
				return
			}
			says(t, m, `run "asctl cluster add-node n2 n2:7490"`)
			if text := strings.Join(c.Leader().Status().Warnings, "\n"); !strings.Contains(text, `node "n2" asks to join`) {
				t.Errorf("warnings %q", text)
			}
			change(t, c, add(m))
			voters(c, 2)
		})
	}
}

func TestANodeOfAnotherClusterDoesNotJoin(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		foreign := clustertest.New(t, clustertest.Options{Nodes: 2})
		foreign.Write(put("x", "2"))
		foreign.WaitApplied()
		foreign.Stop()
		c := clustertest.New(t, clustertest.Options{Nodes: 1})
		c.Write(put("x", "1"))
		m := c.Join(foreign.Members[1].Storage)
		change(t, c, add(m))
		c.Eventually("the leader says so", func() bool {
			return strings.Contains(strings.Join(c.Leader().Status().Warnings, "\n"), "belongs to cluster")
		})
		time.Sleep(10 * time.Second)
		if version(m.View(), "x") == "1" || c.Leader() != c.Members[0] {
			t.Error("the clusters have mixed")
		}
		c.Shutdown(m)
		c.Wipe(m)
		c.Start(m)
		voters(c, 2)
	})
}

func TestDeadNodesAreRemovedOnlyIfAsked(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		c := clustertest.New(t, clustertest.Options{Nodes: 5})
		c.Write(put("x", "1"))
		dead := c.Followers()
		c.Shutdown(dead[0])
		time.Sleep(20 * time.Second)
		voters(c, 5)
		c.Write(clustertest.Autopilot(autoscaling.Autopilot{RemoveDeadAfter: 10 * time.Second}))
		voters(c, 4)
		c.Shutdown(dead[1])
		voters(c, 3)
		c.Shutdown(dead[2])
		time.Sleep(20 * time.Second)
		voters(c, 3)
		c.Start(dead[0])
		ended(t, c, dead[0])
	})
}
