package cluster_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/asctl/as/internal/cluster"
	"github.com/asctl/as/internal/cluster/clustertest"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

func wantConditionOf(t *testing.T, m *clustertest.Member, other, text string) {
	t.Helper()
	var got []string
	for _, row := range m.Status().Nodes {
		for _, c := range row.Conditions {
			if row.ID == other {
				got = append(got, c.Message.String())
			}
		}
	}
	if !strings.Contains(fmt.Sprint(got), text) {
		t.Errorf("%s says %q of %s, want %q", m.ID, got, other, text)
	}
}

func TestANewNodeBehindAFirewallNamesAddressAndCause(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		c := clustertest.New(t, clustertest.Options{Configure: func(cfg *cluster.Config) {
			if cfg.NodeID == "n1" {
				cfg.Logger = hclog.New(&hclog.LoggerOptions{Output: &log})
			}
		}})
		c.Stop()
		log.Reset()
		n1, n2, n3 := c.Members[0], c.Members[1], c.Members[2]
		c.Wipe(n1)
		c.Wipe(n2)
		c.Partition(n1)
		c.Start(n2)
		c.Start(n1)
		time.Sleep(20 * time.Second)
		causes := map[*clustertest.Member]string{n2: "timed out", n3: "connection refused"}
		for m, cause := range causes {
			wantConditionOf(t, n1, m.ID, m.Address+": "+cause)
			says(t, n1, m.Address+": "+cause)
		}
		c.Stop()
		for m, cause := range causes {
			if want := fmt.Sprintf(`address=%s error="%s`, m.Address, cause); strings.Count(log.String(), want) != 1 {
				t.Errorf("want %s once in the log:\n%s", want, &log)
			}
		}
	})
}

func TestALostNodeIsNamedWithItsAddressAndTheLatestCause(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		c := clustertest.New(t, clustertest.Options{})
		leader, lost := c.Leader(), c.Followers()[0]
		c.Partition(lost)
		time.Sleep(20 * time.Second)
		wantConditionOf(t, leader, lost.ID, lost.Address+": timed out")
		says(t, lost, leader.Address+": timed out")
		c.Kill(lost)
		c.Heal()
		time.Sleep(5 * time.Second)
		wantConditionOf(t, leader, lost.ID, lost.Address+": connection refused")
	})
}
