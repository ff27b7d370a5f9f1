package cluster_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/cluster/clustertest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

func asksToJoin(c *clustertest.Cluster, m *clustertest.Member) bool {
	return strings.Contains(strings.Join(c.Leader().Status().Warnings, "\n"), fmt.Sprintf("node %q asks to join", m.ID))
}

// The leader keeps a removed node as its peer for up to a second.
func TestANodeThatStartsEmptyRightAfterItsRemovalAsksToJoin(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		c := clustertest.New(t, clustertest.Options{})
		c.Write(put("x", "1"))
		m := c.Followers()[0]
		for _, pause := range []time.Duration{0, 500 * time.Millisecond, 2 * time.Second} {
			c.Shutdown(m)
			c.Wipe(m)
			change(t, c, remove(m))
			time.Sleep(pause)
			c.Start(m)
			c.Eventually(fmt.Sprintf("a node that starts after %s asks", pause), func() bool { return asksToJoin(c, m) })
			change(t, c, add(m))
			voters(c, 3)
		}
	})
}
