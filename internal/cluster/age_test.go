package cluster_test

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/cluster/clustertest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// A token may have been revoked while the node was down.
func TestTheStateOfARestartedNodeIsOldUntilItHasCaughtUp(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		c := clustertest.New(t, clustertest.Options{})
		c.Write(put("x", "1"))
		c.WaitApplied()
		m := c.Followers()[0]
		c.Shutdown(m)
		c.Partition(m)
		time.Sleep(10 * time.Second)
		c.Start(m)
		time.Sleep(time.Second)
		if age := m.Age(); age < 11*time.Second {
			t.Errorf("without a leader it counts as %s old", age)
		}
		c.Heal()
		c.Eventually("the state is current", func() bool { return m.Age() < time.Second })
		if got := version(m.View(), "x"); got != "1" {
			t.Errorf("x is %q when the state counts as current", got)
		}

		c.Shutdown(m)
		c.Wipe(m)
		c.Start(m)
		c.Eventually("the state is current", func() bool { return m.Age() < time.Second })
		if got := version(m.View(), "x"); got != "1" {
			t.Errorf("a node without its data has x %q when the state counts as current", got)
		}
	})
}
