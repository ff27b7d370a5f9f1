package cluster_test

import (
	"context"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster"
	"github.com/asctl/as/internal/cluster/clustertest"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// versions has the state level that the version of each node knows. Nodes that are not named know level 1.
type versions map[string]int32

func (v versions) configure(cfg *cluster.Config) {
	cfg.StateLevel, cfg.Record.Version = max(1, v[cfg.NodeID]), "v1"
	if cfg.StateLevel > 1 {
		cfg.Record.Version = "v2"
	}
	cfg.SaveOlderState = func(fsm.View, uint64) (string, error) { return "older.snapshot", nil }
}

func level(c *clustertest.Cluster) int32 { return c.Leader().View().StateLevel().Level }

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
