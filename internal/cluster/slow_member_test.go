package cluster_test

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/cluster/clustertest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

// bootstrapWithLateNode returns a cluster in which n2 could not call the others for the delay. It has agreed to the
// bootstrap, but learns of its success only after the first election.
func bootstrapWithLateNode(t *testing.T, delay time.Duration) *clustertest.Cluster {
	c := clustertest.New(t, clustertest.Options{})
	c.Stop()
	c.Network.Break("n2", "n1")
	c.Network.Break("n2", "n3")
	for _, m := range c.Members {
		c.Wipe(m)
		c.Start(m)
	}
	c.Write(put("x", "1"))
	time.Sleep(delay)
	c.Heal()
	c.Eventually("n2 is ready", func() bool {
		ready, _ := c.Members[1].Ready()
		return ready
	})
	return c
}

// Without the late node's vote, the cluster would have two voters, and could not lose the data of either.
func TestANodeThatIsLateInTheBootstrapKeepsItsVote(t *testing.T) {
	tier.Long(t)
	for _, delay := range []time.Duration{100 * time.Millisecond, 5 * time.Second} {
		t.Run(delay.String(), func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				c := bootstrapWithLateNode(t, delay)
				late := c.Members[1]
				leader := c.Leader()
				c.Shutdown(late)
				wiped := c.Followers()[0]
				c.Write(put("x", "2"))
				c.Shutdown(wiped)
				c.Kill(leader)
				c.Wait(leader)
				c.Wipe(wiped)
				c.Start(wiped)
				c.Start(late)
				leaderless(t, c, 5*time.Second)
				c.Start(leader)
				c.EnsureSame()
				if got := version(late.View(), "x"); got != "2" {
					t.Errorf("the acknowledged write is %q", got)
				}
			})
		})
	}
}

func TestANodeThatDoesNotFinishTheBootstrapIsAdmitted(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		c := bootstrapWithLateNode(t, 20*time.Second)
		voters(c, 3)
		if c.Leader().View().Node("n2").Admitted == 0 {
			t.Error("n2 was not admitted")
		}
	})
}

func TestADelayedHelloIsNoSignOfAnOlderCopy(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		c := clustertest.New(t, clustertest.Options{})
		c.Write(put("x", "1"))
		leader := c.Leader()
		follower := c.Followers()[0]
		delayed := follower.Pong()
		c.Write(put("x", "2"))
		time.Sleep(2 * time.Second) // the leader notes how far the follower's log reaches
		if forgot, _ := leader.Meet(delayed); forgot != "" {
			t.Errorf("a delayed hello: %s", forgot)
		}

		shortened := follower.Pong()
		shortened.Claim.Last = delayed.Claim.Last
		if forgot, err := leader.Meet(shortened); !strings.Contains(forgot, "older copy") {
			t.Errorf("a new hello with a shorter log: %q, %v", forgot, err)
		}

		c.Kill(follower)
		time.Sleep(time.Second)
		if forgot, err := leader.Meet(delayed); !strings.Contains(forgot, "older copy") {
			t.Errorf("a machine that was rolled back with its memory: %q, %v", forgot, err)
		}
	})
}
