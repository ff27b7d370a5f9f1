package cluster_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/bubble"
	"github.com/asctl/as/internal/cluster"
	"github.com/asctl/as/internal/cluster/clustertest"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/test/tier"
)

// versions has the state level that the version of each node knows. Nodes that are not named know level 1.
type versions map[string]int32

func (v versions) configure(cfg *cluster.Config) {
	cfg.StateLevel, cfg.Record.Version = max(1, v[cfg.NodeID]), "v1"
	if cfg.StateLevel > 1 {
		cfg.Record.Version = "v2"
	}
}

// exchange restarts a node with a version that knows the level, and waits until the state has its record.
func exchange(c *clustertest.Cluster, v versions, m *clustertest.Member, level int32) {
	c.Shutdown(m)
	v[m.ID] = level
	c.Start(m)
	c.Eventually(m.ID+" has told its version", func() bool {
		leader := c.Leader()
		return leader.View().Node(m.ID).KnownLevel() == level && leader.Status().MayLose == 1
	})
}

func finalize(c *clustertest.Cluster) error {
	return c.Leader().FinalizeUpgrade(context.Background(), false)
}

func level(c *clustertest.Cluster) int32 { return c.Leader().View().StateLevel().Level }

func TestNodesAreUpgradedOneByOneAndBackUntilTheLevelRises(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		v := versions{}
		c := clustertest.New(t, clustertest.Options{Configure: v.configure})
		c.Write(put("x", "1"))
		if err := finalize(c); err != nil || level(c) != 1 {
			t.Errorf("without an upgrade: %v, level %d", err, level(c))
		}
		leader, followers := c.Leader(), c.Followers()
		exchange(c, v, followers[0], 2)
		exchange(c, v, leader, 2)
		err := finalize(c)
		if wantReason(t, err, autoscaling.WrongState); !strings.Contains(err.Error(), followers[1].ID+" (version v1)") {
			t.Error(err)
		}
		exchange(c, v, leader, 1) // back
		exchange(c, v, leader, 2)
		exchange(c, v, followers[1], 2)
		c.Write(put("x", "2"))
		if err := c.Leader().FinalizeUpgrade(context.Background(), true); err != nil || level(c) != 1 {
			t.Errorf("dry run: %v, level %d", err, level(c))
		}
		if err := finalize(c); err != nil || level(c) != 2 {
			t.Errorf("%v, level %d", err, level(c))
		}
		c.EnsureSame()

		old := c.Followers()[0]
		c.Shutdown(old)
		v[old.ID] = 1
		c.Start(old)
		if err := c.Wait(old); err == nil || !strings.Contains(err.Error(), "start version v2 or a later one on this node") {
			t.Errorf("a node that is too old ended with %v", err)
		}
		v[old.ID] = 2
		c.Start(old)
		c.EnsureSame()
	})
}

func TestTheLevelRisesByItselfSomeTimeAfterTheLastUpgrade(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		v := versions{}
		c := clustertest.New(t, clustertest.Options{Configure: func(cfg *cluster.Config) {
			v.configure(cfg)
			cfg.AutoFinalize = time.Minute
		}})
		c.Write(put("x", "1"))
		for _, m := range append(c.Followers(), c.Leader()) {
			exchange(c, v, m, 2)
		}
		time.Sleep(30 * time.Second)
		if level(c) != 1 {
			t.Error("it rose too early")
		}
		time.Sleep(40 * time.Second)
		if level(c) != 2 {
			t.Error("it did not rise")
		}
	})
}

func TestAVoterThatIsTooOldIsRefused(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		v := versions{"n1": 2}
		c := clustertest.New(t, clustertest.Options{Nodes: 1, Configure: v.configure})
		c.Write(put("x", "1"))
		if level(c) != 2 {
			t.Errorf("a new cluster has level %d", level(c))
		}
		m := c.Join(nil)
		says(t, m, `run "asctl cluster add-node n2 n2:7490"`)
		err := c.Leader().ChangeNode(context.Background(), add(m))
		if wantReason(t, err, autoscaling.WrongState); !strings.Contains(err.Error(), "start version v2 or a later one there first") {
			t.Error(err)
		}
		c.Write(func(tx *fsm.Tx) error {
			tx.PutNode(&autoscaling.Node{ID: "n3", Version: "v1", Directory: "d", Wish: autoscaling.WishNonvoter})
			return nil
		})
		promote := autoscaling.NodeChange{ID: "n3", Wish: autoscaling.WishVoter}
		wantReason(t, c.Leader().ChangeNode(context.Background(), promote), autoscaling.WrongState)
		c.Shutdown(m)
		v[m.ID] = 2
		c.Start(m)
		says(t, m, `run "asctl cluster add-node n2 n2:7490"`) // it has told its new version
		change(t, c, add(m))
		voters(c, 2)
	})
}
