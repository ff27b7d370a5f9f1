package server

import (
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/sys/bubble"
)

func TestPoolsFollowTheObjectiveOfAGroup(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		s := story.After("configuration web ports=80; group web min=2 max=5 configuration=web pools=edge/web; drive")
		uid := s.Group("web").UID
		r := restart(t, t.TempDir(), cluster.Start{Directory: "d", Number: 1}, s.Machine)
		r.caughtUp.Store(true)
		countsWith := func(status *autoscaling.LatencyStatus) int {
			s.MustDo(func(tx *fsm.Tx) error {
				tx.ChangeGroup(uid, func(g *autoscaling.Group) bool { g.Latency = status; return true })
				return nil
			})
			time.Sleep(time.Second)
			return len(poolReports(r.edges)[0].Responses[string(uid)].ByInstance)
		}
		status := &autoscaling.LatencyStatus{Objective: autoscaling.LatencyObjective{Objective: time.Second}, WitnessNode: "n1"}
		if got := countsWith(status); got != 3 {
			t.Errorf("%d counts, want those of two instances and of none", got)
		}
		for node, want := range map[string]bool{"n1": true, "n2": false} {
			settings := poolGroups{node: node}.settings(s.Group("web"), func(autoscaling.BalancerRef) bool { return true })
			if got := settings.Objective.SendsToWitness; got != want {
				t.Errorf("%s sends to the witness: %t", node, got)
			}
		}
		if got := countsWith(nil); got != 0 {
			t.Errorf("%d counts without an objective", got)
		}
	})
}
