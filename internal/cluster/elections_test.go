package cluster_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster"
	"github.com/asctl/as/internal/cluster/clustertest"
	"github.com/asctl/as/internal/cluster/peer"
	"github.com/asctl/as/internal/sys/bubble"
	"github.com/asctl/as/test/tier"
)

func TestOnlyFrequentUnplannedElectionsAreReported(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		c := clustertest.New(t, clustertest.Options{Configure: func(cfg *cluster.Config) { cfg.Pace = 4 }})
		expect := func(when, text string) {
			t.Helper()
			time.Sleep(10 * time.Second)
			for _, m := range c.Members {
				conditions := slices.DeleteFunc(m.Status().Conditions, func(c autoscaling.Condition) bool {
					return c.Type != cluster.ConditionElections
				})
				if (len(conditions) == 0) != (text == "") || text != "" && !strings.Contains(conditions[0].Message.String(), text) {
					t.Fatalf("%s, %s has the conditions %v", when, m.ID, conditions)
				}
			}
		}
		restartLeader := func(times int, stop func(*clustertest.Member)) {
			for range times {
				leader := c.Leader()
				time.Sleep(10 * time.Second)
				stop(leader)
				c.Leader()
				c.Restart(leader)
			}
		}
		// A member in memory that is killed while it leads still tries to hand over.
		crash := func(m *clustertest.Member) {
			c.Partition(m)
			time.Sleep(20 * time.Second)
			c.Kill(m)
			c.Heal()
		}
		for range 5 {
			if err := c.Leader().TransferLeadership(t.Context(), ""); err != nil {
				t.Fatal(err)
			}
		}
		expect("after transfers", "")
		restartLeader(4, c.Shutdown)
		expect("after orderly restarts", "")
		restartLeader(3, crash)
		expect("after as many crashes as there are nodes", "")
		restartLeader(1, crash)
		expect("after one more", "lost its leader at least 4 times")
		time.Sleep(10 * time.Minute)
		expect("ten minutes later", "")
	})
}

// A member may serve a pool although it cannot be reached. A leader that never had its report must know that it lacks one.
func TestNewLeaderListsAMemberThatIsDown(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		c := clustertest.New(t, clustertest.Options{Configure: func(cfg *cluster.Config) {
			cfg.Reports = func() []peer.Report { return []peer.Report{{Pool: "web"}} }
		}})
		former := c.Leader()
		c.Kill(former)
		time.Sleep(10 * time.Second)
		reports := c.Leader().Reports("web")
		for _, r := range reports {
			if r.Reachable == (r.Node == former.ID) {
				t.Errorf("%s is reachable: %t", r.Node, r.Reachable)
			}
		}
		if len(reports) != 3 {
			t.Errorf("the reports are %+v", reports)
		}
	})
}

// A former leader keeps the reports that it had. If it leads again, they must not pass for current counts.
func TestReportsAgeOnNodesThatDoNotLead(t *testing.T) {
	tier.Long(t)
	bubble.Test(t, func(t *testing.T) {
		c := clustertest.New(t, clustertest.Options{Configure: func(cfg *cluster.Config) {
			cfg.Reports = func() []peer.Report { return []peer.Report{{Pool: "web", Requests: 7}} }
		}})
		former, next, third := c.Leader(), c.Followers()[0], c.Followers()[1]
		time.Sleep(time.Second)
		if err := former.TransferLeadership(t.Context(), next.ID); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Second)
		for _, m := range []*clustertest.Member{former, next, third} {
			reports := m.Reports("web")
			if len(reports) != 3 {
				t.Fatalf("%s has the reports %+v", m.ID, reports)
			}
			for _, r := range reports {
				if current := m == next || r.Node == m.ID; current != (r.Age < time.Second) {
					t.Errorf("on %s, the report of %s has the age %s", m.ID, r.Node, r.Age)
				}
			}
		}
	})
}
